// SPDX-License-Identifier: Apache-2.0
// The console's event lookup: cases for console_cluster.js.
'use strict';

const assert = require('assert');
const {forgive} = require('./console_page');
const {fact, filter, follow} = require('./console_reading');

function conclusion(page, level, hasText) {
    return page.getByRole('region', {name: 'Conclusion'}).filter({hasText})
        .getByRole('img', {name: level}).waitFor();
}

function step(page, name) {
    return page.locator('.story > li',
        {has: page.getByRole('heading', {name})});
}

exports.healthy = {
    async 'event lookup follows an event to its copies, sinks and user'(
        {world, asMonitor, audit}) {
        const page = await asMonitor('#/explain');

        await page.getByText('Enter an event’s identifier').waitFor();
        await filter(page, {'Event identifier': world.events.delivered,
            'User': 'grace'});
        await conclusion(page, 'Good', 'grace');
        await fact(page, 'Channel', '/orders/eu/paid').waitFor();
        await step(page, 'Copies').locator('li', {hasText: /3 nodes\s*Held/})
            .waitFor();
        await step(page, 'Sinks').locator('li', {hasText: 'billing'})
            .getByText('Delivered', {exact: true}).waitFor();
        await audit(page, 'explain');
        await follow(step(page, 'User grace'), 'Open connection');
        await fact(page, 'User', 'grace').waitFor();
    },

    async 'event lookup says why an event did not arrive'(
        {world, asMonitor, audit}) {
        // A node remembers only the latest outcomes of its handlers.
        const spam = await world.call('publish', '/chat/lobby', {spam: true});
        const page = await asMonitor(`#/explain?identifier=${spam}`);

        await conclusion(page, 'Problem', 'dropped');
        await audit(page, 'explain-dropped');
        await filter(page, {'Event identifier': world.events.parked[0],
            'User': world.markup});
        await conclusion(page, 'Problem', world.markup);
        await step(page, 'Sinks').getByText('Parked', {exact: true}).waitFor();
        await audit(page, 'explain-missed');
        await filter(page, {'Event identifier': world.markup});
        await page.getByRole('alert').getByText('identifier').waitFor();
        assert.strictEqual(await page.locator('.story, #planted').count(), 0);
        forgive(page, /status of 400/);
    },
};

exports.degraded = {
    async 'event lookup does not guess about a user of the dead node'(
        {world, asMonitor}) {
        const identifier = await world.call('event_before_kill');
        const page = await asMonitor(
            `#/explain?identifier=${identifier}&user=linus`);

        await conclusion(page, 'Unknown', 'linus');
        await page.locator('.banner', {hasText: 'did not respond'})
            .getByText(world.nodes[2].id.slice(0, 8)).waitFor();
    },
};
