// SPDX-License-Identifier: Apache-2.0
// The console of a production cluster, in headless Chromium.
//
// Each file console_cases_*.js exports `healthy`, `degraded` or both: objects
// that map a sentence to a case. The third node is killed between the two.
// The first argument, `inspect` or `others`, chooses the files. More arguments
// select the cases whose sentence contains one of them. With --keep, no case
// runs, and the cluster stays up until standard input ends.
'use strict';

const assert = require('assert');
const fs = require('fs');
const readline = require('readline');
const chromium = require('./browser');
const tap = require('./tap');
const {audit, openPage} = require('./console_audit');
const {launch} = require('./console_page');
const {leave} = require('./console_reading');
const {startWorld} = require('./console_world');

const INSPECT = /_(channels|connections|erase|explain|sinks)\.js$/;

const [part, ...words] = process.argv.slice(2);

function casesOf(phase) {
    return fs.readdirSync(__dirname).sort()
        .filter((name) => /^console_cases_.*\.js$/.test(name))
        .filter((name) => INSPECT.test(name) === (part === 'inspect'))
        .flatMap((name) => Object.entries(require(`./${name}`)[phase] ?? {}))
        .filter(([sentence]) => words.length === 0 ||
            words.some((word) => sentence.includes(word)));
}

async function signIn(page, key) {
    const field = page.locator('input[type=password]:visible');

    await field.fill(key);
    await field.press('Enter');
    await page.getByRole('button', {name: 'Sign out'}).waitFor();
}

// Loading the console costs more than most cases do, so a signed-in tab waits
// here, by its key, for the next case.
const idle = new Map();

function visit(page, hash) {
    return leave(page, () => page.evaluate((to) => location.assign(to), hash));
}

// Keeps the tab, unless it has used the editor or expects errors.
async function release(page) {
    if (page.key && !idle.has(page.key) && page.forgiven.length === 0 &&
        await page.locator('#picker').evaluate((picker) => picker.hidden)) {
        await visit(page, '#/idle');
        await page.unrouteAll({behavior: 'ignoreErrors'});
        idle.set(page.key, page);
    } else {
        await page.context().close();
    }
}

function complaintsOf(pages) {
    return pages.flatMap(({complaints, forgiven}) => complaints.splice(0)
        .filter((text) => !forgiven.some((words) => words.test(text))));
}

// Gives the case its tools, and fails it if one of its pages complained.
async function runCase(browser, world, body) {
    const pages = [];
    const open = async (hash, origin) => {
        pages.push(await openPage(browser, world, hash, origin));
        return pages.at(-1);
    };
    const signedIn = (key) => async (hash) => {
        const page = idle.get(key) ?? await open(hash);

        if (idle.delete(key)) {
            pages.push(page);
            await visit(page, hash || '#');
        } else {
            await signIn(page, key);
        }
        return Object.assign(page, {key});
    };

    try {
        await body({world, audit, open, signIn,
            asAdmin: signedIn(world.adminKey),
            asMonitor: signedIn(world.monitorKey)});
    } catch (error) {
        for (const text of complaintsOf(pages)) {
            console.log(`# ${text.replace(/\s+/g, ' ').slice(0, 500)}`);
        }
        await Promise.all(pages.map((page) => page.context().close()));
        throw error;
    }
    for (const page of pages) {
        await release(page);
    }
    assert.deepStrictEqual(complaintsOf(pages), []);
}

async function runCases(world) {
    const browser = await launch();
    const [healthy, degraded] = ['healthy', 'degraded'].map(casesOf);

    assert.ok(healthy.length + degraded.length > 0, 'no case has these words');
    for (const [sentence, body] of healthy) {
        await tap.run(sentence, () => runCase(browser, world, body));
    }
    if (degraded.length > 0) {
        await world.call('kill');
    }
    for (const [sentence, body] of degraded) {
        await tap.run(sentence, () => runCase(browser, world, body));
    }
    await browser.close();
}

// Each line of standard input names a method of the world, such as "kill".
async function keep(world) {
    console.log(JSON.stringify(world, null, 2));
    console.log(`Open ${world.nodes[0].admin}/console`);
    for await (const line of readline.createInterface(process.stdin)) {
        console.log(await world.call(...line.split(' ')).catch(String));
    }
}

async function main() {
    const world = await startWorld();

    if (process.env.SCREENSHOTS) {
        fs.mkdirSync(process.env.SCREENSHOTS, {recursive: true});
    }
    await (words.includes('--keep') ? keep(world) : runCases(world));
    await tap.run('every node ends cleanly', () => world.end());
    tap.end();
}

if (chromium.absent) {
    tap.skip(chromium.absent);
}
main().catch((error) => {
    tap.report('the cluster and Chromium run', error.stack);
    tap.end();
});
