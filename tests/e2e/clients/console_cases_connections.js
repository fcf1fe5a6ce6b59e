// SPDX-License-Identifier: Apache-2.0
// The console's pages for connections: cases for console_cluster.js.
'use strict';

const assert = require('assert');
const tap = require('./tap');
const {forgive} = require('./console_page');
const {expectUsers, fact, filter, follow, leave, row} =
    require('./console_reading');

exports.healthy = {
    async 'connections of all nodes are listed and filtered'(
        {world, asAdmin, audit}) {
        const page = await asAdmin('#/connections');

        await row(page, 'barbara', 'Event stream', '/orders/us/paid').waitFor();
        await row(page, 'linus', world.nodes[2].id.slice(0, 8)).waitFor();
        await row(page, world.markup).waitFor();
        assert.strictEqual(await row(page, 'edsger').count(), 0);
        await audit(page, 'connections');
        await filter(page, {Channel: '/chat/lobby'});
        await expectUsers(page, [world.markup, 'linus', 'ada']);
        await follow(row(page, 'linus'), world.nodes[2].id.slice(0, 8));
        await expectUsers(page, ['linus']);
        await follow(page, 'Reset');
        await filter(page, {User: world.markup});
        await expectUsers(page, [world.markup]);
        await page.keyboard.type('!');
        assert.strictEqual(await page.getByLabel('User').inputValue(),
            `${world.markup}!`);
        await follow(row(page, world.markup), world.markup);
        await row(page, 'w'.repeat(128), 'Live').waitFor();
        await audit(page, 'connection-long-names');
    },

    async 'connections that were closed or refused say why'(
        {asMonitor, audit}) {
        const page = await asMonitor('#/connections?user=edsger');

        await page.getByText('No open connection matches').waitFor();
        await follow(page, 'Include closed and refused connections');
        await follow(row(page, 'Closed', 'Client closed'), 'edsger');
        await fact(page, 'Close code', '1000').waitFor();
        await row(page, '/orders/*', 'Was live').waitFor();
        await leave(page, () => page.goBack());
        await follow(page, 'Reset');
        await page.getByLabel('State').selectOption('Refused');
        await row(page, 'Unidentified', 'Connect: unauthorized').waitFor();
        await page.getByLabel('State').selectOption('All');
        await row(page, 'edsger').waitFor();
        await audit(page, 'connections-all');
        await filter(page, {Address: 'nowhere'});
        await page.getByRole('alert').getByText('address').waitFor();
        forgive(page, /status of 400/);
    },

    async 'a paced client is shown with its limit'({world, asMonitor, audit}) {
        await world.call('connect_paced', 'hasty');
        const page = await asMonitor('#/connections');

        await row(page, 'hasty', 'Paced', 'key_bytes_per_second').waitFor();
        await audit(page, 'connections-paced');
        await world.call('disconnect', 'hasty');
        await page.getByLabel('State').selectOption('Paced');
        await row(page, 'hasty', '/default/*', 'key_bytes_per_second')
            .waitFor();
    },

    async 'a filter is shown as text, and only to an admin'(
        {world, asAdmin, asMonitor, audit}) {
        await world.call('connect_filtered', 'picky',
            {tag: ['<b>bold</b>', 'x'.repeat(300)]});
        const page = await asAdmin('#/connections?user=picky');

        await follow(row(page, 'picky'), 'picky');
        await row(page, '/default/filtered', '"<b>bold</b>"').waitFor();
        await row(page, '/prices/none', 'Interval 2 s').waitFor();
        await audit(page, 'connection-filter');
        const monitor = await asMonitor(new URL(page.url()).hash);

        await row(monitor, '/default/filtered', 'Filter (hidden)').waitFor();
        await world.call('disconnect', 'picky');
    },

    async 'connections come in pages, and Back keeps the position'(
        {world, asMonitor}) {
        const names = Array.from({length: 42}, (_, n) => `crowd${n}`);

        for (const [n, name] of names.entries()) {
            await world.call('connect', name, n % 3, {s: '/default/crowd'});
        }
        const page = await asMonitor('#/connections?user=nobody');
        const seen = [];
        const showing = (range) =>
            page.getByText(`${range} of 42 connections`).waitFor();
        const scrollTop = () =>
            page.locator('#page').evaluate((node) => node.scrollTop);

        await page.route(/\/connections\?/, (route) => route.continue(
            {url: route.request().url().replace('limit=50', 'limit=20')}));
        await filter(page, {User: '', Channel: '/default/crowd'});
        await page.getByRole('button', {name: 'Next'}).focus();
        for (const range of ['1–20', '21–40', '41–42']) {
            await showing(range);
            assert.strictEqual(await scrollTop(), 0);
            seen.push(...await page.locator('td a', {hasText: /^crowd/})
                .allTextContents());
            await page.keyboard.press('Enter'); // Next has kept the focus
        }
        assert.deepStrictEqual([...seen].sort(), [...names].sort());
        await page.getByRole('button', {name: 'Previous'}).click();
        await showing('21–40');
        await follow(page, seen[39]);
        await page.goBack();
        await showing('21–40');
        assert.ok(await scrollTop() > 0);
        for (const name of names) {
            await world.call('disconnect', name);
        }
    },

    async 'an admin closes a connection of another node, a monitor cannot'(
        {world, asAdmin, asMonitor, audit}) {
        await world.call('connect', 'dennis', 1,
            {orders: '/orders/*', support: '/chat/support'});
        await world.call('send_subscribe', 'dennis', '/invoices/7');
        const page = await asAdmin('#/connections?user=dennis');
        const close = {name: 'Close connection'};

        await follow(row(page, 'dennis'), 'dennis');
        await row(page, '/chat/support', 'Live').waitFor();
        await row(page, '/invoices/7', 'Subscribe: unknown namespace')
            .waitFor();
        await audit(page, 'connection');
        const monitor = await asMonitor(new URL(page.url()).hash);

        await row(monitor, '/chat/support', 'Live').waitFor();
        assert.strictEqual(await monitor.getByRole('button', close).count(), 0);
        await page.getByRole('button', close).press('Enter');
        await page.getByRole('dialog').press('Escape');
        assert.ok(await world.call('is_connected', 'dennis'));
        await page.getByRole('button', close).click();
        await page.getByRole('dialog').getByRole('button', close).click();
        await tap.until(async () => !await world.call('is_connected', 'dennis'),
            'the end of the connection');
        await fact(page, 'Status', /Closed\s+Operator/).waitFor();
        await page.goto(page.url().replace(/id=.{8}/, 'id=00000000'));
        await page.getByText('No node knows this connection').waitFor();
    },
};

exports.degraded = {
    async 'connections name the node that is missing'({world, asMonitor}) {
        const page = await asMonitor('#/connections');

        await page.locator('.banner', {hasText: 'did not respond'})
            .getByText(world.nodes[2].id.slice(0, 8)).waitFor();
        await row(page, 'grace').waitFor();
        assert.strictEqual(await row(page, 'linus').count(), 0);
    },
};
