// SPDX-License-Identifier: Apache-2.0
// contrib/examples/editor in two Chromium pages. SCREENSHOTS=DIR saves one.
'use strict';

const assert = require('assert/strict');
const path = require('path');
const {createRequire} = require('module');
const chromium = require('./browser');
const {startExample} = require('./example');
const tap = require('./tap');

const client = createRequire(path.join(process.env.clients, 'x.js'));
const errors = [];

const status = (page, text) => page.getByText(text, {exact: true}).waitFor();

// The editor's text, with [NAME] at each cursor of another user.
const shows = (page, text) => page.waitForFunction((expected) => {
    const copy = document.querySelector('.cm-content').cloneNode(true);

    copy.querySelectorAll('.cm-ySelectionCaret').forEach((it) => it.replaceWith(
        `[${it.querySelector('.cm-ySelectionInfo').textContent}]`));
    return copy.textContent === expected;
}, text);

async function open(browser, url) {
    const page = await browser.newPage({viewport: {width: 800, height: 420}});

    page.setDefaultTimeout(tap.SETTLE_MS);
    page.on('pageerror', (error) => errors.push(error));
    await page.goto(url);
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
    await bob.locator('.cm-ySelection', {hasText: 'Hello'}).waitFor();
    assert.equal(await bob.locator('.cm-ySelectionInfo')
        .evaluate((label) => getComputedStyle(label).opacity), '1');
    if (process.env.SCREENSHOTS) {
        await bob.screenshot({path: `${process.env.SCREENSHOTS}/editor.png`});
    }
}

async function mergeOffline(ann, bob) {
    await bob.getByRole('button').dispatchEvent('click');
    await shows(ann, 'Hello world');
    await bob.keyboard.type('!');
    await status(bob, 'Offline, not saved');
    await ann.keyboard.type('Hi');
    await bob.getByRole('button').dispatchEvent('click');
    await shows(ann, 'Hi world![Bob]');
    await shows(bob, 'Hi[Ann] world!');
}

async function main() {
    const {url, stop} = await startExample('editor');
    const browser =
        await client('playwright-core').chromium.launch(chromium.pageOptions());
    const ann = await open(browser, `${url}?user=Ann`);
    const bob = await open(browser, `${url}?user=Bob`);

    await tap.run('two pages share text, cursors and selections',
        () => shareCursors(ann, bob));
    await tap.run('offline edits merge', () => mergeOffline(ann, bob));
    await tap.run('the text outlives both pages', async () => {
        await bob.close();
        await ann.reload();
        await status(ann, 'Saved');
        await shows(ann, 'Hi world!');
    });
    await tap.run('a paste of 1 MB survives a reload', async () => {
        await ann.locator('.cm-content').evaluate((editor) => {
            const clipboardData = new DataTransfer();

            clipboardData.setData('text/plain',
                `Pasted\n${`${'é'.repeat(50)}\n`.repeat(10400)}`);
            editor.dispatchEvent(new ClipboardEvent('paste', {clipboardData}));
        });
        await status(ann, 'Saved');
        await ann.reload();
        await ann.getByText('Pasted').waitFor();
    });
    await browser.close();
    await tap.run('the example ends without errors',
        async () => assert.deepEqual([await stop(), errors], [0, []]));
}

if (chromium.absent) {
    tap.skip(chromium.absent);
}
main().catch((error) => tap.report('the example starts', error.stack))
    .then(tap.end);
