// SPDX-License-Identifier: Apache-2.0
// The console of a production cluster, in headless Chromium.
//
// Each file console_cases_*.js exports `healthy`, `degraded` or both: objects
// that map a sentence to a case. The third node is killed between the two.
// Arguments select the cases whose sentence contains one of them. With --keep,
// no case runs, and the cluster stays up until standard input ends.
'use strict';

const assert = require('assert');
const fs = require('fs');
const readline = require('readline');
const chromium = require('./browser');
const tap = require('./tap');
const {audit, openPage} = require('./console_audit');
const {launch} = require('./console_page');
const {startWorld} = require('./console_world');

const words = process.argv.slice(2);

function casesOf(phase) {
    return fs.readdirSync(__dirname).sort()
        .filter((name) => /^console_cases_.*\.js$/.test(name))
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

// Gives the case its tools, and fails it if one of its pages complained.
async function runCase(browser, world, body) {
    const pages = [];
    const open = async (hash) => {
        pages.push(await openPage(browser, world, hash));
        return pages.at(-1);
    };
    const signedIn = (key) => async (hash) => {
        const page = await open(hash);

        await signIn(page, key);
        return page;
    };

    try {
        await body({world, audit, open, signIn,
            asAdmin: signedIn(world.adminKey),
            asMonitor: signedIn(world.monitorKey)});
    } catch (error) {
        for (const text of pages.flatMap((page) => page.complaints)) {
            console.log(`# ${text.replace(/\s+/g, ' ').slice(0, 500)}`);
        }
        throw error;
    } finally {
        await Promise.all(pages.map((page) => page.context().close()));
    }
    assert.deepStrictEqual(pages.flatMap((page) => page.complaints), []);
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

if (!fs.existsSync(chromium.program)) {
    tap.skip(`${chromium.program} is not installed`);
}
main().catch((error) => {
    tap.report('the cluster and Chromium run', error.stack);
    tap.end();
});
