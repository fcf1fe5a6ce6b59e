// SPDX-License-Identifier: Apache-2.0
// The login, the navigation and the editor in production: cases for
// console_cluster.js.
'use strict';

const assert = require('assert');
const {DESKTOP, PHONE} = require('./console_audit');
const {arrive, copyBy, forgive, publish, side, subscribed, texts} =
    require('./console_page');

const stored = (page) => page.evaluate(
    () => JSON.stringify([{...sessionStorage}, {...localStorage}]));
const focused = (page) => page.evaluate(() => document.activeElement.id);
const title = (page, name) =>
    page.locator('#page-title').getByText(name, {exact: true}).waitFor();
const alert = (page, text) => page.getByRole('alert').getByText(text).waitFor();
const isConnected = (page) =>
    page.locator('#state', {hasText: /^Connected$/}).waitFor();

function follow(page, name) {
    return page.getByRole('navigation', {name: 'Pages'})
        .getByRole('link', {name}).click();
}

async function enter(page, label, key) {
    await page.getByLabel(label).fill(key);
    await page.getByLabel(label).press('Enter');
}

exports.healthy = {
    async 'the login says why it refuses, and keeps no key after sign-out'(
        {world, open, signIn, audit}) {
        const page = await open('#/apis');
        const label = 'Admin or monitor key';

        await enter(page, label, 'weir1_…AbCd');
        await alert(page, 'This is not a key');
        await enter(page, label, await world.call('issue', '--publish', '/*'));
        await alert(page, 'not an admin or monitor key');
        await enter(page, label, 'weir1_wrong');
        await alert(page, 'The node rejected the key');
        await audit(page, 'login');
        await signIn(page, world.monitorKey);
        await title(page, 'APIs');
        await page.reload();
        await page.getByText('Monitor', {exact: true}).waitFor();
        await page.getByRole('button', {name: 'Sign out'}).click();
        await page.getByLabel(label).waitFor();
        assert.ok(!(await stored(page)).includes('weir1_'));
        forgive(page, /status of 401/);
    },

    async 'a key in the address is dropped, and a revocation ends the session'(
        {world, open, signIn}) {
        const key = await world.call('issue', '--monitor');
        const page = await open(`#key=${key}`);

        await page.getByRole('button', {name: 'Sign in'}).waitFor();
        assert.ok(!(page.url() + await stored(page)).includes('weir1_'));
        await signIn(page, key);
        const response = await fetch(`${world.nodes[0].admin}/revocations`, {
            method: 'POST', headers: {'x-api-key': world.adminKey},
            body: JSON.stringify({credential: key})});

        assert.strictEqual(response.status, 200, await response.text());
        await alert(page, 'You were signed out. The key was revoked');
        assert.ok(!(await stored(page)).includes(key));

        // The browser's clock passes the expiry, and the node rejects the key.
        await signIn(page, await world.call('issue', '--monitor', '--valid=1d'));
        await page.clock.setSystemTime(Date.now() + 2 * 86400000);
        await page.route('**/cluster/stats', (route) =>
            route.continue({headers: {'x-api-key': key}}));
        await alert(page, 'You were signed out. The key has expired.');
        forgive(page, /status of 401/);
    },

    async 'the title and the focus follow links and Back, also on a phone'(
        {asMonitor}) {
        const page = await asMonitor('#/nothing');

        await title(page, 'Page not found');
        await follow(page, 'Sources');
        await title(page, 'Sources');
        await page.setViewportSize(PHONE);
        await page.getByRole('button', {name: 'Menu'}).click();
        await follow(page, 'APIs');
        await title(page, 'APIs');
        assert.ok(!await page.locator('#pages').isVisible());
        assert.strictEqual(await focused(page), 'page-title');
        await page.setViewportSize(DESKTOP);
        await page.goBack();
        await title(page, 'Sources');
        assert.strictEqual(await page.title(), 'Sources · weir console');
        assert.strictEqual(await page.locator('#pages [aria-current=page]')
            .textContent(), 'Sources');
    },

    async 'the editor keeps the keys and events of two APIs apart'(
        {world, asAdmin, audit}) {
        const page = await asAdmin(`#/pubsub?api=${world.api.id}`);

        await page.locator('#empty', {hasText: 'of Mobile app'}).waitFor();
        await enter(page, 'API key', world.adminKey);
        await alert(page, 'this is "Mobile app"');
        assert.doesNotMatch(await page.locator('#editor').innerText(), /dev/i);
        await audit(page, 'editor-connect');
        await page.getByRole('button', {name: /^Use key/}).first().click();
        await isConnected(page);
        assert.strictEqual(await side(page, 'Subscribe').getByLabel('Channel')
            .inputValue(), '/chat/*');
        await subscribed(page, '/chat/editor');
        await publish(page, '/nope/a', '1');
        await alert(page, 'This API has no namespace "nope".');
        await publish(page, '/chat/editor', '"mobile"');
        await arrive(page, ['"mobile"']);
        // The admin listener is no address for an application.
        assert.ok(!(await copyBy(page, side(page, 'Publish').getByRole(
            'button', {name: 'curl'}))).includes(world.nodes[0].admin));

        await page.getByLabel('API', {exact: true}).selectOption('default');
        await page.locator('#empty', {hasText: 'of the default API'}).waitFor();
        assert.deepStrictEqual(await texts(page), []);
        assert.strictEqual(
            await page.locator('#subscriptions li, .answer').count(), 0);
        assert.strictEqual(await page.getByLabel('API key').inputValue(), '');
        await page.getByLabel('Namespace').selectOption('orders');
        assert.strictEqual(await side(page, 'Publish').getByLabel('Channel')
            .inputValue(), '/orders/room');
        await page.goBack();
        await page.locator('#empty', {hasText: 'of Mobile app'}).waitFor();
        forgive(page, /status of 40[134]/);
    },

    async 'the editor finds an event by its identifier and links to the lookup'(
        {world, asAdmin, audit}) {
        const page = await asAdmin('#/pubsub');

        await page.getByRole('button', {name: 'Create a key'}).click();
        await page.getByRole('button', {name: 'Create and connect'}).click();
        await isConnected(page);
        await subscribed(page, '/default/editor');
        const identifier = await world.call('publish', '/default/editor', 1);

        await world.call('publish', '/default/editor', 2);
        await arrive(page, ['1', '2']);
        await page.getByLabel('Filter').fill(identifier.toUpperCase());
        await arrive(page, ['1']);
        await page.locator('.event:visible').click();
        await page.locator('.detail').getByText(identifier).waitFor();
        await audit(page, 'editor');
        await page.getByRole('link', {name: 'Look up this event'}).click();
        await page.waitForURL(new RegExp(`explain\\?identifier=${identifier}$`));
        await page.locator('#editor').waitFor({state: 'hidden'});
        await page.keyboard.press('c'); // clears, but only in the editor
        await page.goBack();
        await isConnected(page);
        await arrive(page, ['1']);
    },

    async 'the editor offers a monitor no keys but its own'(
        {world, open, signIn}) {
        const page = await open(`#/pubsub?api=${world.api.id}`);

        await signIn(page,
            await world.call('issue', '--monitor', '--subscribe', '*'));
        await page.locator('#empty', {hasText: 'of Mobile app'}).waitFor();
        assert.strictEqual(await page.locator('#empty button').count(), 0);
        await page.getByLabel('API', {exact: true}).selectOption('default');
        await page.getByRole('button', {name: 'Use the key I signed'}).click();
        await isConnected(page);
    },
};
