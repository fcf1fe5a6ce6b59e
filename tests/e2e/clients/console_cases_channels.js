// SPDX-License-Identifier: Apache-2.0
// The console's page for channels: cases for console_cluster.js.
'use strict';

const {forgive} = require('./console_page');
const {expectColumn, expectUsers, filter, follow, row} =
    require('./console_reading');

const channels = (page, expected) =>
    expectColumn(page, 'Channels', '.noted > div', expected);

exports.healthy = {
    async 'channels match a pattern, and lead to their subscribers'(
        {world, asMonitor, audit}) {
        const page = await asMonitor('#/channels');

        await row(page, '/stock/berlin')
            .getByRole('cell', {name: '9', exact: true}).waitFor();
        await row(page, '/chat/a', world.api.id).waitFor();
        await audit(page, 'channels');
        await filter(page, {'Channel or wildcard': '/orders/*'});
        await channels(page,
            ['/orders/*', '/orders/eu/paid', '/orders/us/paid']);
        await row(page, '/orders/eu/paid')
            .getByRole('link', {name: 'subscribers of'}).click();
        await expectUsers(page, ['ada', 'grace']);
        await follow(row(page, 'grace'), '/orders/eu/paid');
        await row(page, '/orders/eu/paid', 'by wildcard').waitFor();
        await filter(page, {'Channel or wildcard': '/stock/none/*'});
        await page.getByText('No channel matches').waitFor();
        await filter(page, {'Channel or wildcard': world.markup});
        await page.getByRole('alert').getByText('channel').waitFor();
        forgive(page, /status of 400/);
        await follow(page, 'Reset');
        await page.getByRole('combobox', {name: 'API'})
            .selectOption('Mobile app');
        await channels(page, ['/chat/a']);
    },

    async 'channels are ordered by their rate'({asMonitor, audit}) {
        const page = await asMonitor('#/channels?pattern=/orders/*');

        await page.getByLabel('Order', {exact: true})
            .selectOption('Busiest first');
        await channels(page, ['/orders/eu/paid', '/orders/us/paid']);
        await filter(page, {'Channel or wildcard': ''});
        await row(page, '/chat/lobby', 'B/s').waitFor();
        await audit(page, 'channels-busiest');
    },
};

exports.degraded = {
    async 'channels name the node that is missing'({world, asMonitor}) {
        const page = await asMonitor('#/channels');

        await page.locator('.banner', {hasText: 'did not respond'})
            .getByText(world.nodes[2].id.slice(0, 8)).waitFor();
        await row(page, '/orders/eu/paid').waitFor();
    },
};
