// SPDX-License-Identifier: Apache-2.0
// What the console says and shows, and where: cases for console.js.
'use strict';

const assert = require('assert');
const {execFileSync} = require('child_process');
const {arrive, connect, connected, copyBy, forgive, open, post, publish, side,
    subscribe, subscribed} = require('./console_page');

const PHONE = {viewport: {width: 390, height: 844}, isMobile: true,
    hasTouch: true};

// Before it is connected there is one thing to do, and after that the next.
async function leads(browser, node) {
    const page = await open(browser, node);
    const filled = () => page.locator('button.main:enabled:visible')
        .allTextContents();

    assert.deepStrictEqual(await filled(), ['Connect']);
    await page.locator('#empty', {hasText: 'DIR/dev/api-key'}).waitFor();
    // A key that ends while it is in use, or before. What the page asks with it
    // once it is connected comes too late, as it may on a busy machine.
    const ended = page.getByRole('alert').getByText('API key').waitFor();

    await page.route('**/cluster/urls',
        (route) => ended.then(() => route.continue()), {times: 1});
    await page.getByLabel('API key').fill(
        node.issue('--subscribe', '/default/*', '--valid', '2s'));
    await page.getByRole('button', {name: 'Connect', exact: true}).click();
    await ended;
    await page.getByLabel('API key').fill('wrong');
    await page.getByRole('button', {name: 'Connect', exact: true}).click();
    await page.getByRole('alert').getByText('rejected the API key')
        .waitFor();
    await connect(page, node);
    assert.ok(!await page.getByLabel('API key').isVisible());
    assert.ok(!await page.getByRole('alert').isVisible());
    await page.getByRole('button', {name: 'Subscribe to /default/*'}).click();
    await page.locator('#empty', {hasText: 'Listening on /default/*'})
        .waitFor();
    forgive(page, /a status of 401/);
    return page;
}

// Each refusal is said once, beside its form, with what would be right.
async function explains(browser, node) {
    const page = await connected(browser, node);
    const said = page.locator('[role=alert]:visible');

    await subscribe(page, '/default/*/x');
    await side(page, 'Subscribe').getByText('A channel has 1 to 5 segments')
        .waitFor();
    assert.strictEqual(await said.count(), 1);
    await subscribed(page, '/default/fine');
    assert.strictEqual(await said.count(), 0);
    await publish(page, '/default/*', '1');
    await side(page, 'Publish').getByText('cannot publish to a wildcard')
        .waitFor();
    assert.strictEqual(await said.count(), 1);
    assert.strictEqual(await page.locator('.note').count(), 0);
    assert.match(await page.evaluate(async () =>
        (await import('/console/editor/refusals.js')).explain({
            errorType: 'UnauthorizedException', message: 'Token has expired.',
        })), /^The token has expired/);
    forgive(page, /a status of 400/);
    return page;
}

// What is past says when it was published, and ends at a line.
async function datesEvents(browser, node) {
    const page = await connected(browser, node);

    await post(node, '/default/past', 'old');
    const before = await page.evaluate(() => Date.now());

    await subscribed(page, '/default/past', 'all');
    await page.getByText('live from here').waitFor();
    await post(node, '/default/past', 'new');
    await arrive(page, ['"old"', '"new"']);
    assert.deepStrictEqual(await page.locator('#events li').evaluateAll(
        (rows) => rows.map((row) => row.classList[1] ?? row.classList[0])),
    ['replay', 'event', 'live', 'event']);
    const times = await page.locator('.event time').evaluateAll(
        (all) => all.map((time) => Date.parse(time.dateTime)));

    assert.ok(times[0] <= before && before <= times[1], String(times));
    return page;
}

// What comes again is shown where it came last.
async function foldsAway(browser, node) {
    const page = await connected(browser, node);

    await subscribed(page, '/default/fold/*');
    await post(node, '/default/fold/a', 0, 1, 2);
    await arrive(page, ['0', '1', '2']);
    await page.locator('.event').first().click();
    await page.getByRole('button', {name: 'Replay after this'}).click();
    await page.getByText('2 events replayed again, below').waitFor();
    await page.getByText('live from here').waitFor();
    await arrive(page, ['0', '1', '2']);
    await page.getByRole('button', {name: 'Show', exact: true}).click();
    await arrive(page, ['0', '1', '2', '1', '2']);
    // Another subscription that has the same event is another dot.
    await subscribed(page, '/default/fold/b');
    await post(node, '/default/fold/b', 3);
    await arrive(page, ['0', '1', '2', '1', '2', '3']);
    await page.locator('.event').last().locator('.dot').nth(1).waitFor();
    return page;
}

async function saysWhatIsHidden(browser, node) {
    const page = await connected(browser, node,
        {viewport: {width: 1024, height: 768}});
    const channel = `/default/${'long-name-of-a-region/'.repeat(3)}leaf`;

    await subscribed(page, '/default/*');
    await post(node, channel, 1);
    await arrive(page, ['1']);
    assert.deepStrictEqual(await page.locator('.channel span').evaluateAll(
        (parts) => parts.map((part) => part.scrollWidth > part.clientWidth)),
    [true, false]);
    assert.strictEqual(await page.locator('.channel').textContent(), channel);
    await page.getByRole('button', {name: 'Unsubscribe from'}).click();
    await Promise.all(Array.from({length: 202},
        () => post(node, '/default/many', 1, 2, 3, 4, 5)));
    await subscribed(page, '/default/many', 'all');
    await page.getByText(/^1\d older events are not shown/).waitFor();
    await page.getByLabel('Filter').fill('nothing');
    await page.locator('#empty', {hasText: /0 of 99\d/}).waitFor();
    await page.getByRole('button', {name: 'Clear filter'}).click();
    await page.locator('.event:visible').last().waitFor();
    return page;
}

// A finger opens a row wherever it meets it, and finds what it looks for.
async function servesFingers(browser, node) {
    const page = await connected(browser, node, PHONE);
    const tab = (name) => page.getByRole('navigation')
        .getByRole('button', {name}).tap();

    await tab('Subscribe');
    assert.ok(!await page.locator('#events').isVisible());
    await subscribe(page, '/default/phone');
    await page.locator('#empty', {hasText: 'Listening on'}).waitFor();
    for (let i = 0; i < 5; i++) {
        await post(node, '/default/phone', 1, 2, 3, 4, 5);
    }
    await arrive(page, Array(5).fill(['1', '2', '3', '4', '5']).flat());
    // The newest are still in view after a look elsewhere.
    await tab('Publish');
    await tab('Events');
    assert.ok(await page.locator('#scroll').evaluate((box) =>
        box.scrollTop > 0));
    await page.locator('#scroll').evaluate((box) => { box.scrollTop = 0; });
    const {x, y, width} = await page.locator('.event').first().boundingBox();

    await page.touchscreen.tap(x + width * 0.8, y + 12);
    await page.getByRole('button', {name: 'Copy cursor'}).tap();
    await page.locator('#toast', {hasText: 'Cursor copied'})
        .waitFor({state: 'attached'});
    const toast = await page.locator('#toast').boundingBox();
    const newest = await page.getByRole('button', {name: 'Newest events'})
        .boundingBox();

    assert.ok(toast.y + toast.height <= newest.y);
    for (const button of await page.locator('button:visible').all()) {
        const {height} = await button.boundingBox();

        assert.ok(height >= 44, `${await button.textContent()}: ${height}`);
    }
    assert.ok(await page.evaluate(
        () => document.documentElement.scrollWidth <= innerWidth));
    return page;
}

// What is copied runs, and does what the form does.
async function endsInCode(browser, node) {
    const page = await connected(browser, node);
    const copyAs = (form, name) => copyBy(page,
        side(page, form).getByRole('button', {name}));
    const run = (program, ...args) => execFileSync(program, args, {
        env: {...process.env, WEIR_API_KEY: node.key}, encoding: 'utf8'});
    const event = JSON.stringify({it: 'isn\'t "$HOME"', b: [true, null, 1.5]});

    await subscribed(page, '/default/code');
    await side(page, 'Publish').getByLabel('Channel').fill('/default/code');
    await side(page, 'Publish').getByLabel('Events').fill(event);
    run('sh', '-c', await copyAs('Publish', 'curl'));
    run('python3', '-c', await copyAs('Publish', 'Python'));
    await arrive(page, [event, event.replaceAll(/([:,])(?=["[tn1])/g, '$1 ')]);
    for (const form of ['Publish', 'Subscribe']) {
        for (const name of ['weir.js', 'amplify']) {
            const program = await copyAs(form, name);

            assert.match(program, /\/default\/code/);
            execFileSync(process.execPath, ['--input-type=module', '--check'],
                {input: program});
        }
    }
    assert.match(await copyAs('Publish', 'amplify'),
        new RegExp(`'${node.tlsUrl}/event'`));
    assert.match(await copyAs('Subscribe', 'curl'),
        /\/event\/stream\?channel=\/default\/code'/);
    return page;
}

// The editor's key is also the key of the other pages.
async function needsNoLogin(browser, node) {
    const page = await open(browser, node);
    const follow = (name) => page.getByRole('navigation', {name: 'Pages'})
        .getByRole('link', {name}).click();

    await follow('Sources');
    await page.locator('#login', {hasText: 'DIR/dev/api-key'}).waitFor();
    await follow('Pub/Sub');
    await connect(page, node);
    await page.getByLabel('API', {exact: true}).waitFor();
    await follow('Sources');
    await page.getByText('No sources').waitFor();

    await page.evaluate(() => sessionStorage.clear());
    await page.goto('about:blank');
    await page.goto(`${node.url}/console#key=${node.key}`);
    await page.locator('#state', {hasText: /^Connected$/}).waitFor();
    assert.strictEqual(page.url(), `${node.url}/console`);
    await follow('Cluster');
    await page.getByText('1 of 1').waitFor();
    assert.ok(!await page.getByRole('button', {name: 'Sign out'}).isVisible());
    return page;
}

// How much lighter one colour is than another (WCAG 2, 1.4.3), 1 to 21.
function contrast(one, other) {
    const [a, b] = [one, other].map((color) => {
        const [red, green, blue] = color.match(/[\d.]+/g).map((part) => {
            const share = part / 255;

            return share <= 0.04045 ? share / 12.92
                : ((share + 0.055) / 1.055) ** 2.4;
        });

        return 0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05;
    });

    return Math.max(a, b) / Math.min(a, b);
}

// What it takes to be read and seen, in the page.
function colorsOf() {
    const of = (selector, name, pseudo) =>
        getComputedStyle(document.querySelector(selector), pseudo)[name];
    const dots = Array.from({length: 8}, (_, i) => {
        const dot = document.createElement('span');

        dot.className = `dot hue${i}`;
        document.body.append(dot);
        return getComputedStyle(dot).backgroundColor;
    });

    return {
        card: of('section', 'backgroundColor'),
        button: of('#connect-button', 'backgroundColor'),
        label: of('#connect-button', 'color'),
        texts: [of('html', 'color'), of('label', 'color'),
            of('#key', 'color', '::placeholder')],
        edges: [of('#key', 'borderTopColor'), of('#clear', 'borderTopColor'),
            ...dots],
    };
}

async function isReadable(browser, node) {
    const page = await open(browser, node);
    const cards = [];

    for (const colorScheme of ['light', 'dark']) {
        await page.emulateMedia({colorScheme});
        const {card, button, label, texts, edges} =
            await page.evaluate(colorsOf);

        cards.push(card);
        assert.ok(contrast(label, button) >= 4.5, `${label} on ${button}`);
        for (const text of texts) {
            assert.ok(contrast(text, card) >= 4.5, `${text} on ${card}`);
        }
        for (const edge of edges) {
            assert.ok(contrast(edge, card) >= 3, `${edge} on ${card}`);
        }
    }
    assert.notStrictEqual(cards[0], cards[1]);
    return page;
}

module.exports = {
    'it leads from one step to the next': leads,
    'a refusal says why, once': explains,
    'an event says when it was published': datesEvents,
    'an event has one row, whoever had it and how often': foldsAway,
    'what is not shown is told, and a channel keeps its end': saysWhatIsHidden,
    'a finger is enough on a phone': servesFingers,
    'a form can be had as a program': endsInCode,
    'a development node has every page without a login': needsNoLogin,
    'it can be read in light and dark': isReadable,
};
