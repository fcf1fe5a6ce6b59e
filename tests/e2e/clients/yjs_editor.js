// SPDX-License-Identifier: Apache-2.0
// contrib/examples/editor in two pages. SCREENSHOTS=DIR saves one of Chromium.
'use strict';

const assert = require('assert/strict');
const browsers = require('./browser');
const {startExample} = require('./example');
const tap = require('./tap');

const WAIT = {timeout: tap.SETTLE_MS};
const errors = [];

const status = (page, text) => page.waitForFunction((expected) =>
    [...document.querySelectorAll('body *')]
        .some((it) => it.textContent === expected), text, WAIT);
const click = (page) =>
    page.evaluate(() => document.querySelector('button').click());

// The editor's text, with [NAME] at each cursor of another user.
const shows = (page, text) => page.waitForFunction((expected) => {
    const copy = document.querySelector('.cm-content').cloneNode(true);

    copy.querySelectorAll('.cm-ySelectionCaret').forEach((it) => it.replaceWith(
        `[${it.querySelector('.cm-ySelectionInfo').textContent}]`));
    return copy.textContent === expected;
}, text, WAIT);

// Only Chromium's driver also reports the errors of a page that is loading.
const watchErrors = (page) => page.evaluate(() => {
    window.errors = [];
    addEventListener('error', ({message}) => window.errors.push(message));
    addEventListener('unhandledrejection',
        ({reason}) => window.errors.push(String(reason)));
});

async function collectErrors(page) {
    errors.push(...await page.evaluate('window.errors'));
}

async function reload(page) {
    await collectErrors(page);
    await page.reload();
    await watchErrors(page);
}

async function open(browser, url) {
    const page = await browser.newPage({viewport: {width: 800, height: 420}});

    page.on?.('pageerror', (error) => errors.push(error));
    await page.goto(url);
    await watchErrors(page);
    await status(page, 'Saved');
    return page;
}

async function shareCursors(ann, bob) {
    await ann.keyboard.type('Hello');
    await shows(bob, 'Hello[Ann]');
    await bob.keyboard.press('End');
    await bob.keyboard.type(' world');
    await shows(ann, 'Hello world[Bob]');
    await ann.keyboard.press('Home');
    await ann.keyboard.press('Control+Shift+ArrowRight');
    await shows(bob, 'Hello[Ann] world');
    await bob.waitForFunction(() => document.querySelector('.cm-ySelection')
        ?.textContent.includes('Hello'), null, WAIT);
    assert.equal(await bob.evaluate(() => getComputedStyle(
        document.querySelector('.cm-ySelectionInfo')).opacity), '1');
    if (process.env.SCREENSHOTS) {
        await bob.screenshot?.({path: `${process.env.SCREENSHOTS}/editor.png`});
    }
}

async function mergeOffline(ann, bob) {
    await click(bob);
    await shows(ann, 'Hello world');
    await bob.keyboard.type('!');
    await status(bob, 'Offline, not saved');
    await ann.keyboard.type('Hi');
    await click(bob);
    await shows(ann, 'Hi world![Bob]');
    await shows(bob, 'Hi[Ann] world!');
}

async function pastesLarge(page) {
    await page.evaluate(() => {
        const clipboardData = new DataTransfer();

        clipboardData.setData('text/plain',
            `Pasted\n${`${'é'.repeat(50)}\n`.repeat(10400)}`);
        // Firefox's ClipboardEvent would not carry the data.
        document.querySelector('.cm-content').dispatchEvent(
            Object.assign(new Event('paste'), {clipboardData}));
    });
    await status(page, 'Saved');
    await reload(page);
    await page.waitForFunction(() => document.querySelector('.cm-content')
        ?.textContent.includes('Pasted'), null, WAIT);
}

async function test(engine) {
    const run = (sentence, body) => tap.run(`${engine}: ${sentence}`, body);
    const {url, stop} = await startExample('editor');
    const first = await browsers.launch(engine);
    // An editor shares its cursor only with the focus, which just one window
    // of a Firefox has.
    const second = engine === 'firefox' ? await browsers.launch(engine) : first;
    const ann = await open(first, `${url}?user=Ann`);
    const bob = await open(second, `${url}?user=Bob`);

    await run('two pages share text, cursors and selections',
        () => shareCursors(ann, bob));
    await run('offline edits merge', () => mergeOffline(ann, bob));
    await run('the text outlives both pages', async () => {
        await collectErrors(bob);
        await bob.close();
        await reload(ann);
        await status(ann, 'Saved');
        await shows(ann, 'Hi world!');
    });
    await run('a paste of 1 MB survives a reload', () => pastesLarge(ann));
    await collectErrors(ann);
    await first.close();
    await second.close();
    await run('the example ends without errors', async () =>
        assert.deepEqual([await stop(), errors.splice(0)], [0, []]));
}

async function main() {
    for (const engine of browsers.engines) {
        await test(engine);
    }
}

if (browsers.absent) {
    tap.skip(browsers.absent);
}
main().catch((error) => tap.report('the example starts', error.stack))
    .then(tap.end);
