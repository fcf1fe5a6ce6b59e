// SPDX-License-Identifier: Apache-2.0
// Finds and operates the parts that the console's pages are made of.
'use strict';

const assert = require('assert');
const {isDeepStrictEqual} = require('util');
const tap = require('./tap');

// The table rows that contain all of the texts.
function row(scope, ...texts) {
    return texts.reduce((rows, hasText) => rows.filter({hasText}),
        scope.locator('tbody tr'));
}

// The entry of a definition list or the tile with this name and value.
function fact(page, name, hasText) {
    return page.locator(`dl > div:has(> dt:text-is("${name}")) > dd`,
        {hasText});
}

// Waits until `act` has replaced the page's content. Otherwise the next step
// could still find the old form.
async function leave(page, act) {
    await page.evaluate(() => {
        window.oldContent = document.querySelector('#page-body > :last-child');
    });
    await act();
    await tap.until(() => page.evaluate(() => !window.oldContent.isConnected),
        'the next page');
}

function follow(scope, name) {
    const link = scope.getByRole('link', {name, exact: true});

    return leave(link.page(), () => link.click());
}

// Fills fields of the page's form by their labels, and submits it.
async function filter(page, values) {
    for (const [label, value] of Object.entries(values)) {
        await page.getByRole('search').getByLabel(label).fill(value);
    }
    await leave(page, () => page.keyboard.press('Enter'));
}

async function eventually(read, expected) {
    let seen;

    await tap.until(async () => isDeepStrictEqual(seen = await read(),
        expected), 'the texts')
        .catch(() => assert.deepStrictEqual(seen, expected));
}

function firstColumn(page, name, selector) {
    return page.getByRole('table', {name})
        .locator(`td:first-child ${selector}`).allTextContents();
}

// Waits until the elements `selector` of a table's first column have the texts.
function expectColumn(page, name, selector, expected) {
    return eventually(() => firstColumn(page, name, selector), expected);
}

// In any order, because two clients can connect in the same millisecond.
function expectUsers(page, expected) {
    return eventually(
        async () => (await firstColumn(page, 'Connections', 'a')).sort(),
        [...expected].sort());
}

module.exports = {expectColumn, expectUsers, fact, filter, follow, leave, row};
