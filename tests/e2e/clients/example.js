// SPDX-License-Identifier: Apache-2.0
// Projects outside the source tree that have weir-client and some of the
// packages that the tests pin, and the examples of contrib/examples in them.
'use strict';

const fs = require('fs');
const os = require('os');
const path = require('path');
const readline = require('readline');
const {spawn} = require('child_process');
const {once} = require('events');
const {program} = require('./weir');

const CONTRIB = path.join(__dirname, '../../../contrib');

// Returns a directory that is removed when the test ends. `aliases` has the names
// under which other versions of the packages are installed.
function project(packages, aliases = {}) {
    const dir = fs.mkdtempSync(path.join(os.tmpdir(), 'weir-e2e-'));

    process.on('exit',
        () => fs.rmSync(dir, {recursive: true, force: true, maxRetries: 5}));
    for (const name of packages) {
        const to = path.join(dir, 'node_modules', name);

        fs.mkdirSync(path.dirname(to), {recursive: true});
        if (name === 'weir-client') {
            copyFiles(path.join(CONTRIB, 'js'), to);
        } else {
            fs.symlinkSync(fs.realpathSync(path.join(process.env.clients,
                'node_modules', aliases[name] ?? name)), to);
        }
    }
    return dir;
}

function copyFiles(from, to) {
    fs.mkdirSync(to, {recursive: true});
    for (const it of fs.readdirSync(from, {withFileTypes: true})) {
        if (it.isFile()) {
            fs.copyFileSync(path.join(from, it.name), path.join(to, it.name));
        }
    }
}

// Runs an example's start script, with the packages that it declares.
async function startExample(name, env = {}) {
    const source = path.join(CONTRIB, 'examples', name);
    const {dependencies, scripts} = require(path.join(source, 'package.json'));
    const cwd = path.join(project(Object.keys(dependencies)), name);

    copyFiles(path.dirname(source), path.dirname(cwd));
    copyFiles(source, cwd);
    const child = spawn(process.execPath, scripts.start.split(' ').slice(1), {
        cwd,
        env: {...process.env, WEIR: path.resolve(program), PORT: 0, ...env},
    });
    const ended = once(child, 'exit');
    let errors = '';

    process.prependListener('exit', () => child.kill());
    child.stderr.on('data', (text) => errors += text);
    const [line] = await Promise.race([
        once(readline.createInterface(child.stdout), 'line'),
        ended.then(() => Promise.reject(new Error(`${name} ended: ${errors}`))),
    ]);

    return {url: line.match(/http:\S+/)[0], async stop() {
        child.kill();
        return (await ended)[0];
    }};
}

module.exports = {project, startExample};
