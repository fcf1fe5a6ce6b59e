// SPDX-License-Identifier: Apache-2.0
// Erasing in the console: cases for console_cluster.js.
'use strict';

const assert = require('assert');
const {arrive, subscribed} = require('./console_page');
const {row} = require('./console_reading');

const CHANNEL = '/orders/erase/me';

function press(scope, name) {
    return scope.getByRole('button', {name, exact: true}).click();
}

async function erase(page, name) {
    await press(page, name);
    await press(page.getByRole('dialog'), 'Erase');
    await page.getByRole('dialog').waitFor({state: 'detached'});
}

function go(page, hash) {
    return page.evaluate((to) => location.assign(to), hash);
}

exports.healthy = {
    async 'erasing an event or a channel removes it from every page and tab'(
        {world, asAdmin, audit, signIn}) {
        const page = await asAdmin('#/pubsub');
        const send = (event) => world.call('publish', CHANNEL, event);

        await page.getByRole('button', {name: 'Create a key'}).click();
        await press(page, 'Create and connect');
        await page.locator('#state', {hasText: /^Connected$/}).waitFor();
        await subscribed(page, CHANNEL);
        await send('alpha');
        const parked = await send('DOUBLOON secret');

        await send('omega');
        await arrive(page, ['"alpha"', '"DOUBLOON secret"', '"omega"']);

        // Another tab shows the event as parked, and does not update itself.
        const tab = await page.context().newPage();

        tab.on('pageerror', (error) => page.complaints.push(error.stack));
        await tab.goto(page.url().replace(/#.*/, '#/sinks?name=billing'));
        await signIn(tab, world.adminKey);
        await row(tab, parked, 'secret').waitFor();
        await tab.getByText('Failed', {exact: true}).click();
        await press(tab, 'Pause updates');

        await page.bringToFront();
        await page.locator('.event', {hasText: 'secret'}).click();
        await press(page, 'Publish again');
        await press(page, 'Erase this event');
        await audit(page, 'erase');
        await press(page.getByRole('dialog'), 'Cancel');
        await arrive(page, ['"alpha"', '"DOUBLOON secret"', '"omega"']);
        await erase(page, 'Erase this event');
        await arrive(page, ['"alpha"', '"omega"']);
        assert.strictEqual(
            await page.locator('#publish-events').inputValue(), '');
        await row(tab, 'Erased with its event').first().waitFor();
        for (const one of [page, tab]) {
            assert.doesNotMatch(await one.content(), /DOUBLOON secret/);
        }

        await page.locator('.event', {hasText: 'alpha'}).click();
        await press(page, 'Replay after this');
        await page.locator('.gap', {hasText: 'erased'}).waitFor();
        await press(page, 'Clear');
        await tab.bringToFront();
        await go(tab, `#/explain?identifier=${parked}`);
        await tab.locator('.story li li', {hasText: /3 nodes\s*Erased/})
            .waitFor();

        await go(tab, `#/channels?pattern=${CHANNEL}`);
        await erase(tab, `Erase ${CHANNEL}`);
        await tab.getByRole('status').getByText('all events so far').waitFor();
        await go(tab, `#/channels?api=${world.api.id}`);
        await erase(tab, 'Erase /chat/a');
        const history = await fetch(
            `${world.nodes[1].url}/apis/${world.api.id}/event?channel=/chat/a`,
            {headers: {'x-api-key': world.api.key}});

        assert.deepStrictEqual((await history.json()).events, []);
        await tab.close();
        await press(page, 'Undo');
        await page.locator('.gap').waitFor();
        await arrive(page, []);
        assert.doesNotMatch(await page.content(), /alpha|omega/);
    },
};
