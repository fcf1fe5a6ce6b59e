// SPDX-License-Identifier: Apache-2.0
// The pages for the cluster, the sources and the APIs: cases for
// console_cluster.js.
'use strict';

const assert = require('assert');
const tap = require('./tap');
const {forgive} = require('./console_page');
const {follow} = require('./console_reading');

const STATS = '**/cluster/stats';

function rows(page, name) {
    return page.getByRole('table', {name}).locator('tbody tr');
}

// Lets `change` edit the node's responses, for states that are slow to set up.
function alter(page, pattern, change) {
    return page.route(pattern, async (route) => {
        // The page may have left or closed meanwhile.
        const json = await route.fetch().then((got) => got.json())
            .catch(() => null);

        if (json) {
            change(json);
            await route.fulfill({json}).catch(() => {});
        }
    });
}

// Runs in the page. Node a handles 30 events in 2 s, and node b restarts.
async function arithmetic() {
    // The query makes it a second instance, without the page's samples.
    const {between, percentile, record, steps} =
        await import('/console/overview/samples.js?empty');
    const {axisTop} = await import('/console/overview/plot.js');
    const node = (id, started, uptime, events, counts) => ({
        node: id, responded: true, started_ms: started, uptime_ms: uptime,
        counters: {events}, latency: {publish: {counts}}, peers: []});
    const stats = (...nodes) => ({nodes, latency_bounds_ms: [10, 20]});
    const step = between(
        stats(node('a', 1, 1000, 10, [9, 0, 0]), node('b', 1, 9, 99, [9, 0, 0])),
        stats(node('a', 1, 3000, 40, [9, 4, 0]), node('b', 2, 50, 1, [1, 0, 0])),
        null);

    const realNow = Date.now;

    for (const now of [10000, 12000, 12100]) {
        Date.now = () => now;
        record(stats());
    }
    Date.now = realNow;
    return [steps(null).map(({at}) => at),
        step.rate('events'), step.percentile('publish', 0.5),
        percentile([0, 0, 0], [10, 20], 0.5),
        percentile([0, 0, 1], [10, 20], 0.99), [0, 7, 10, 11].map(axisTop)];
}

exports.healthy = {
    async 'the cluster page shows nodes, links and live plots'(
        {world, asMonitor, audit}) {
        const page = await asMonitor('');

        await page.getByText('3 of 3').waitFor();
        await page.getByRole('img',
            {name: /^Publishes per second.*received: between \S+ and [1-9]/})
            .waitFor();
        assert.strictEqual(await rows(page, 'Nodes').count(), 3);
        await rows(page, 'Links').getByText('open', {exact: true}).nth(5)
            .waitFor();
        await rows(page, 'Nodes').filter({hasText: 'this node'})
            .locator('[data-title="Publish p99"]', {hasText: /\d m?s/})
            .waitFor();
        await page.getByText('Latest values as a table').click();
        const newest = () => rows(page, 'Latest values').first()
            .locator('time').getAttribute('datetime');
        const before = await newest();

        // A poll keeps the table open and the focus where it is.
        await tap.until(async () => await newest() !== before, 'a poll');
        assert.strictEqual(await page.locator('summary:focus').count(), 1);
        await audit(page, 'cluster');
        await rows(page, 'Nodes').getByTitle(world.nodes[1].id).click();
        await page.getByRole('button', {name: world.nodes[1].id}).waitFor();
        await rows(page, 'Capacity').filter({hasText: 'Members'})
            .getByText('3 of 32').waitFor();
        await audit(page, 'node');
        assert.deepStrictEqual(await page.evaluate(arithmetic),
            [[10000, 12100], 15, 15, null, 20, [2, 8, 10, 20]]);
    },

    async 'a page reports a failed request, recovers, and can stop polling'(
        {asMonitor}) {
        const page = await asMonitor('#/apis');
        let requests = 0;

        await page.clock.install();
        await page.route(STATS, (route) => route.abort());
        await page.getByRole('link', {name: 'Cluster', exact: true}).click();
        await page.getByText('This page could not be loaded').waitFor();
        await page.getByRole('button', {name: 'Pause'}).click();
        await page.getByRole('button', {name: 'Try again'}).waitFor();
        await page.unroute(STATS);
        await page.getByRole('button', {name: 'Resume'}).click();
        await page.getByText('3 of 3').waitFor();
        await page.route(STATS, (route) => route.abort());
        await page.getByText('This page shows the state at').waitFor();
        await page.getByText('3 of 3').waitFor();

        const hide = (value) => page.evaluate((hidden) => {
            Object.defineProperty(document, 'hidden',
                {value: hidden, configurable: true});
            document.dispatchEvent(new Event('visibilitychange'));
        }, value);

        await hide(true);
        await page.unroute(STATS);
        await page.exposeFunction('counted', () => requests++);
        await page.evaluate(() => {
            const real = window.fetch;

            window.fetch = (...args) =>
                window.counted().then(() => real(...args));
        });
        await page.clock.runFor(10000);
        assert.strictEqual(requests, 0);
        await hide(false);
        await tap.until(() => requests > 0, 'a poll');
        await page.getByText('This page shows the state at')
            .waitFor({state: 'hidden'});
        forgive(page, /ERR_FAILED/);
    },

    async 'a node that does not report is marked'({world, asMonitor}) {
        const page = await asMonitor('#/apis');
        const {id} = world.nodes[1];

        await alter(page, STATS, (stats) => {
            stats.nodes.find(({node}) => node === id).responded = false;
            stats.missing = [{node: id, reason: 'unlinked'}];
        });
        await follow(page.locator('#pages'), 'Cluster');
        await rows(page, 'Nodes').getByText('no response').waitFor();
        await follow(page.locator('#pages'), 'Sources');
        await page.getByText(`${id.slice(0, 8)} (no link)`).waitFor();
    },

    async 'APIs are sorted by name, and equal names are told apart'(
        {world, asMonitor, audit}) {
        const page = await asMonitor('#/sources');
        const long = 'W'.repeat(50);

        await alter(page, '**/catalog', ({items}) => {
            items.push(...['v10', 'v9', 'v9', 'a'].map((name, i) =>
                ({...items[1], id: `id${i}`, name})));
            items[1].name = long;
        });
        await page.goto(page.url().replace('sources', 'pubsub?api=') +
            world.api.id);
        await page.locator('#empty', {hasText: long}).waitFor();
        assert.deepStrictEqual(
            await page.locator('#api option').allTextContents(),
            ['default', 'a', 'v9 (id1)', 'v9 (id2)', 'v10', long]);
        await audit(page, 'editor-long-names');
    },

    async 'the sources page shows a source on each node'({asMonitor, audit}) {
        const page = await asMonitor('#/sources');

        await rows(page, 'Source stock').getByText('up', {exact: true}).nth(2)
            .waitFor();
        await page.getByRole('link', {name: '/stock/*'}).waitFor();
        await audit(page, 'sources');
    },

    async 'the Namespaces page includes the limits of the log'(
        {asMonitor, audit}) {
        const page = await asMonitor('#/namespaces');

        await rows(page, 'API Mobile app')
            .getByText(/1,000,000 events, (24\sh|1\sd)/).waitFor();
        await page.getByText(/share a log of \d/).first().waitFor();
        await page.getByText(/update interval 2\ss/).waitFor();
        await audit(page, 'namespaces');
    },

    async 'the APIs page shows namespaces and keys, but no secret'(
        {world, asMonitor, audit}) {
        const page = await asMonitor('#/apis');

        await rows(page, 'APIs').nth(1).waitFor();
        await audit(page, 'apis');
        await page.getByRole('link', {name: 'Mobile app'}).click();
        await rows(page, 'Namespaces').getByText('chat').waitFor();
        await rows(page, 'API keys').getByText(world.markup).waitFor();
        assert.ok(!(await page.content()).includes(world.api.key));
        await audit(page, 'api');
        await page.goto(
            page.url().replace(world.api.id, `weir${'a'.repeat(22)}`));
        await page.getByText('The cluster has no such API').waitFor();
    },
};

exports.degraded = {
    async 'the cluster page names a dead node and its lag'(
        {world, asMonitor, audit}) {
        const page = await asMonitor('#/cluster');
        const dead = rows(page, 'Nodes')
            .filter({has: page.getByTitle(world.nodes[2].id)});

        await page.getByText('The cluster is unhealthy').waitFor();
        await page.getByText('2 of 3').waitFor();
        await page.getByText('leave out 1 node that did not respond').waitFor();
        await dead.getByText('dead').waitFor();
        await dead.getByText(/\d \w+ behind$/).waitFor();
        await audit(page, 'cluster-degraded');
    },
};
