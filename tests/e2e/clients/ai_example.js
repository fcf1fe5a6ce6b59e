// SPDX-License-Identifier: Apache-2.0
// The cases of ai_sdk_example.test. SCREENSHOTS=DIR saves a picture.
'use strict';

const {deepStrictEqual: equal} = require('assert');
const fs = require('fs');
const path = require('path');
const {execFileSync, spawn} = require('child_process');
const {nodes, start, token} = require('./ai_world');
const chromium = require('./browser');
const {project, startExample} = require('./example');
const {freePort} = require('./ports');
const tap = require('./tap');
const {program, stopAll} = require('./weir');

const TOP = path.join(__dirname, '../../..');
const ENDLESS = 'Count to 1000000'; // only Stop ends it
const pages = [];
const complaints = [];

const texts = (page) => page.locator('p').allTextContents();
const all = (action) => Promise.all(pages.map(action));
const idle = (page) => page.locator('button:text("Send"):enabled').waitFor();

async function ask(page, question) {
    await page.fill('input', question);
    await page.click('button:text("Send")');
}

// How far the only answer has counted, with no number missing or repeated.
async function count(page) {
    const [question = ENDLESS, answer = '', ...rest] = await texts(page);
    const numbers = answer.split(' ').slice(0, -1);

    equal([question, rest], [ENDLESS, []]);
    equal(numbers, numbers.map((_, i) => `${i + 1}`));
    return numbers.length;
}

async function continues() {
    const before = Math.max(...await all(count));

    await all((page) =>
        tap.until(async () => await count(page) > before + 8, 'more text'));
}

async function begins(url) {
    await all((page) => page.goto(url));
    await ask(pages[0], ENDLESS);
    await continues();
}

// The other page can learn of the stop only from the backend.
async function stops() {
    await pages[1].click('button:text("Stop")');
    await all(idle);
    await all(count);
}

async function completes() {
    await ask(pages[1], 'Count to 3');
    await all(async (page) => {
        await tap.until(async () => (await texts(page)).slice(2).join() ===
            'Count to 3,1 2 3 ', 'the answer');
        await idle(page);
    });
}

async function testExample() {
    await tap.run('the example runs with a node of its own', async () => {
        const example = await startExample('chat');

        await begins(example.url);
        await stops();
        equal(await example.stop(), 0);
    });
    await start();
    const example = await startExample('chat', {
        WEIR_URLS: nodes.map(({url}) => url).join(),
        WEIR_API_KEY: nodes[0].key, WEIR_PAGE_KEY: token('guest')});

    await tap.run('a second device shows the question and the answer',
        () => begins(example.url));
    await tap.run('the answer continues through a reload of both',
        () => all((page) => page.reload()).then(continues));
    await tap.run('it continues when the node of backend and pages is killed',
        () => nodes[0].stop('SIGKILL').then(continues));
    await tap.run('Stop on the second device reaches the backend', stops);
    await tap.run('the next answer runs to its end', completes);
    if (process.env.SCREENSHOTS) {
        await pages[0].screenshot(
            {path: `${process.env.SCREENSHOTS}/chat.png`});
    }
    await example.stop();
}

// The named blocks of a guide. Of two with one name, the first counts.
function blocks(guide, site, port) {
    const text = fs.readFileSync(`${TOP}/doc/build/${guide}.md`, 'utf8')
        .replace(/8000|8080/g, (it) => it === '8000' ? site : port)
        .replaceAll('/tmp/weir', 'data');

    return Object.fromEntries([...text.matchAll(/^```\w+ (\S+)\n(.*?)^```$/gms)]
        .map((match) => match.slice(1)).reverse());
}

function patched(text, diff) {
    const [before, after] = [/^\+.*\n|^./gm, /^-.*\n|^./gm]
        .map((marks) => diff.replace(marks, ''));

    equal(text.split(before).length, 2, 'the diff applies in one place');
    return text.replace(before, () => after);
}

// Follows the guide, with the pinned packages and free ports. Returns its URL.
async function startGuide() {
    const [site, port] = [await freePort(), await freePort()];
    const tokens = blocks('tokens', site, port);
    const {prepare, backend, ...files} = blocks('ai-sdk', site, port);
    const packages = (script) => script.match(/install ([^\\\n]*)/)[1]
        .replace(/@\d+/g, '').trim().split(' ');
    const cwd = project(
        ['weir-client', ...[tokens.prepare, prepare].flatMap(packages)]);
    const options = {cwd, env: {...process.env, WEIR_DOC: TOP}};
    const shell = (script) => ['-ec', `npm() { :; }
        npx() { "$clients/node_modules/.bin/$@" --log-level=error; }
        node() { exec '${process.execPath}' "$@"; }
        weir() { exec '${path.resolve(program)}' "$@" 2>/dev/null \
            --listen 127.0.0.1:${port} --tls-listen 127.0.0.1:0; }
        ${script}`];

    equal(Object.keys(files), ['page.jsx', 'ai.mjs', 'weir.conf']);
    files['weir.conf'] = patched(tokens['weir.conf'], files['weir.conf']);
    files['token.mjs'] = tokens['token.mjs'];
    files['server.mjs'] = tokens['server.mjs'];
    files['page.jsx'] +=
        'window.remount = () => root.render(<Chat key="new" id="first" />);';
    Object.entries(files).forEach(
        ([name, content]) => fs.writeFileSync(path.join(cwd, name), content));
    execFileSync('bash', shell(tokens.prepare + prepare), options);
    for (const [script, at] of [
        [tokens.serve, port], [tokens.variables + backend, site]]) {
        const child = spawn('bash', shell(script),
            {...options, stdio: ['ignore', 'ignore', 'inherit']});

        process.prependListener('exit', () => child.kill('SIGKILL'));
        await tap.until(
            () => fetch(`http://127.0.0.1:${at}/`).catch(() => false), script);
    }
    return `http://127.0.0.1:${site}/ai.html`;
}

async function main() {
    const browser = await require(
        `${process.env.clients}/node_modules/playwright-core`)
        .chromium.launch(chromium.pageOptions());

    pages.push(await browser.newPage(), await browser.newPage());
    for (const page of pages) {
        page.setDefaultTimeout(tap.SETTLE_MS);
        page.on('pageerror', (error) => complaints.push(error.message));
    }
    await testExample();
    await tap.run('the guide works, and an unmount is no stop', async () => {
        await begins(await startGuide());
        await pages[0].evaluate('remount()');
        await pages[1].reload();
        await continues();
        await stops();
        await completes();
    });
    await browser.close();
    await tap.run('no page threw an error', async () => equal(complaints, []));
    await tap.run('the nodes end cleanly', stopAll);
}

if (chromium.absent) {
    tap.skip(chromium.absent);
}
main().catch((error) => tap.report('the example starts', error.stack))
    .then(tap.end);
