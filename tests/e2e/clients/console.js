// SPDX-License-Identifier: Apache-2.0
// What the console does, in headless Chromium. Whatever the browser complains
// about is a failure.
'use strict';

const assert = require('assert');
const fs = require('fs');
const path = require('path');
const chromium = require('./browser');
const looks = require('./console_looks');
const tap = require('./tap');
const {Weir, stopAll} = require('./weir');

const {arrive, connect, connected, copyBy, forgive, launch, open, post, publish,
    side, subscribe, subscribed, texts} = require('./console_page');

async function isClosed(browser, node) {
    const response = await fetch(`${node.url}/console`);
    const policy = response.headers.get('content-security-policy');

    assert.strictEqual(response.status, 200);
    assert.match(policy, /default-src 'none'; script-src 'self';/);
    assert.doesNotMatch(policy, /unsafe/);
    assert.strictEqual(response.headers.get('x-content-type-options'),
        'nosniff');
    assert.strictEqual((await fetch(`${node.url}/console/`)).url, response.url);
    assert.strictEqual((await fetch(`${node.url}/console/none`)).status, 404);
    assert.strictEqual((await fetch(`${node.url}/console`,
        {method: 'POST'})).status, 405);
    const library = await (await fetch(`${node.url}/console/weir.js`)).text();

    assert.strictEqual(library, fs.readFileSync(path.join(__dirname,
        '../../../contrib/js/weir.js'), 'utf8'));
    const production = await new Weir('namespace "default" {}').start();

    assert.strictEqual((await fetch(`${production.url}/console`)).status, 404);
    await production.stop();
}

// Many requests at once, whose answers are not read, cost the node nothing.
async function outlastsGreed(browser, node) {
    const socket = require('net').connect(new URL(node.url).port, '127.0.0.1');

    socket.pause();
    socket.on('error', () => {});
    socket.write('GET /console/weir.js HTTP/1.1\r\nhost: h\r\n\r\n'
        .repeat(50000));
    await tap.pause(500);
    assert.strictEqual((await fetch(`${node.url}/healthz`)).status, 200);
    socket.destroy();
}

async function publishes(browser, node) {
    const page = await connected(browser, node);

    await subscribed(page, '/default/*');
    await publish(page, '/default/a', '{"n": 1}');
    const answer = page.locator('.answer').first();

    await answer.getByText('1 of 1 published').waitFor();
    await answer.getByText('/default/a over HTTP').waitFor();
    const identifier = answer.locator('button.copy');

    assert.match(await identifier.textContent(), /^[0-9a-f-]{36}$/);
    assert.strictEqual(await copyBy(page, identifier),
        await identifier.textContent());
    await publish(page, '/default/b/c', '["two", 3]', 'WebSocket');
    await page.getByText('/default/b/c over WebSocket').waitFor();
    await arrive(page, ['{"n":1}', '"two"', '3']);
    assert.deepStrictEqual(await page.locator('.event .channel')
        .allTextContents(), ['/default/a', '/default/b/c', '/default/b/c']);
    await publish(page, '/default/a', '{nothing}');
    await page.getByText(/^Not JSON/).waitFor();
    await publish(page, '/default/a', `[1, "${'x'.repeat(250000)}"]`);
    await answer.getByText('1 of 2 published').waitFor();
    await answer.getByText(/EventTooLargeException/).waitFor();
    return page;
}

async function replays(browser, node) {
    const page = await connected(browser, node);

    await page.evaluate(() => {
        const {send} = WebSocket.prototype;

        WebSocket.prototype.send = function(text) {
            window.observes ||= JSON.parse(text).confirm === false;
            send.call(this, text);
        };
    });
    await post(node, '/default/replay', 0, 1, 2);
    await subscribed(page, '/default/replay', 'last', '1');
    await arrive(page, ['2']);
    assert.ok(await page.evaluate(() => window.observes), 'it only observes');
    await page.locator('.event').click();
    const cursor = await copyBy(page,
        page.getByRole('button', {name: 'Copy cursor'}));

    await page.getByRole('button', {name: 'Unsubscribe from'}).click();
    await page.getByRole('button', {name: 'Clear'}).click();
    await subscribed(page, '/default/replay', 'since', '2020-01-01T00:00');
    await arrive(page, ['0', '1', '2']);
    await page.getByRole('button', {name: 'Unsubscribe from'}).click();
    await page.getByRole('button', {name: 'Clear'}).click();
    await subscribed(page, '/default/replay', 'after', cursor);
    await post(node, '/default/replay', 3);
    await arrive(page, ['3']);
    await subscribe(page, '/default/replay', 'after', 'nonsense');
    await page.getByRole('alert').getByText('The cursor is invalid').waitFor();
    return page;
}

// Of another node, which has the smallest window there is.
async function showsGaps(browser, node) {
    const small = await new Weir(`
        log { bytes_max = 16M }
        namespace "default" {}`).start();
    const page = await open(browser, node);

    await page.getByLabel('Server').fill(small.url);
    await connect(page, small);
    await subscribe(page, '/nope/gap');
    await page.getByRole('alert').getByText('There is no namespace "nope"')
        .waitFor();
    await subscribed(page, '/default/gap');
    await post(small, '/default/gap', 'first');
    await arrive(page, ['"first"']);
    await page.locator('.event').click();
    const cursor = await copyBy(page,
        page.getByRole('button', {name: 'Copy cursor'}));

    await page.getByRole('button', {name: 'Unsubscribe from'}).click();
    for (let i = 0; i < 40; i++) {
        await post(small, '/default/gap', ...Array(5).fill('x'.repeat(200000)));
    }
    await post(small, '/default/gap', 'last');
    await small.upkeep();
    await subscribed(page, '/default/gap', 'after', cursor);
    await page.locator('.note.gap', {hasText: 'no longer retained'}).waitFor();
    await page.locator('.event', {hasText: '"last"'}).waitFor();
    assert.deepStrictEqual(page.complaints, []);
    await page.context().close();
    await small.stop();
}

async function sorts(browser, node) {
    const page = await connected(browser, node);
    const tools = side(page, 'Events');

    await subscribed(page, '/default/sort/*');
    await publish(page, '/default/sort/a', '["apple", "pear"]');
    await arrive(page, ['"apple"', '"pear"']);
    await tools.getByLabel('Filter').fill('PEAR');
    await page.locator('.event', {hasText: 'apple'}).waitFor({state: 'hidden'});
    await page.locator('.event', {hasText: 'pear'}).waitFor();
    await tools.getByLabel('Filter').fill('');
    await tools.getByRole('button', {name: 'Pause'}).click();
    await publish(page, '/default/sort/a', '"plum"');
    await tools.getByRole('button', {name: 'Resume (1)'}).waitFor();
    await arrive(page, ['"apple"', '"pear"']);
    await tools.getByRole('button', {name: 'Resume (1)'}).click();
    await arrive(page, ['"apple"', '"pear"', '"plum"']);
    await tools.getByRole('button', {name: 'Clear'}).click();
    assert.deepStrictEqual(await texts(page), []);
    await page.getByRole('button', {name: 'Undo'}).click();
    await arrive(page, ['"apple"', '"pear"', '"plum"']);
    await tools.getByRole('button', {name: 'Clear'}).click();
    await page.getByRole('button', {name: 'Unsubscribe from'}).click();
    await publish(page, '/default/sort/a', '"late"');
    await page.locator('.answer').nth(2).waitFor();
    await tap.pause(100);
    assert.deepStrictEqual(await texts(page), []);
    return page;
}

// Of another node, which has a namespace of values.
async function narrows(browser, node) {
    const other = await new Weir(`namespace "default" {}
        namespace "v" { keep = latest }`).start();
    const page = await open(browser, node);
    const box = side(page, 'Subscribe');
    const copyAs = (name) =>
        copyBy(page, box.getByRole('button', {name, exact: true}));

    await page.getByLabel('Server').fill(other.url);
    await connect(page, other);
    await box.getByText('Filter or interval').click();
    await box.getByLabel('Match').fill('{"a":');
    assert.match(await box.getByLabel('Match')
        .evaluate((field) => field.validationMessage), /^Not JSON/);
    await box.getByLabel('Match').fill('{"a": 1}');
    await subscribe(page, '/default/a');
    await page.getByRole('alert').getByText('"a" must be a list').waitFor();
    await box.getByLabel('Match').fill('{"a": [1]}');
    await subscribed(page, '/default/a');
    await page.locator('#subscriptions').getByText('{"a":[1]}').waitFor();
    await post(other, '/default/a', {a: 2}, {a: 1});
    await arrive(page, ['{"a":1}']);
    assert.match(await copyAs('weir.js'), /filter: \{"a":\[1\]\},/);
    assert.strictEqual((await copyAs('Python')).match(/filter=%7B/g).length, 2);
    await box.getByLabel('Match').fill('');
    await box.getByLabel('Interval').fill('60000');
    await subscribed(page, '/v/a');
    assert.match(await copyAs('curl'), /\/v\/a&intervalMs=60000'/);
    await post(other, '/v/a', 1);
    await arrive(page, ['{"a":1}', '1']);
    await post(other, '/v/a', 2);
    await post(other, '/default/a', {a: 1});
    await arrive(page, ['{"a":1}', '1', '{"a":1}']);
    assert.deepStrictEqual(page.complaints, []);
    await page.context().close();
    await other.stop();
}

// An event is text, whatever it looks like.
async function isNotFooled(browser, node) {
    const page = await connected(browser, node);
    const evil = '<img src=x onerror="window.fooled=1"><script>window.fooled=1' +
        '</script>';

    await subscribed(page, '/default/evil');
    await publish(page, '/default/evil', JSON.stringify({[evil]: evil}));
    await page.locator('.event').click();
    assert.ok((await page.locator('.detail pre').textContent())
        .includes('<img src=x'));
    assert.strictEqual(await page.evaluate(() => window.fooled), undefined);
    assert.strictEqual(await page.locator('#events img').count(), 0);
    return page;
}

async function keepsNumbers(browser, node) {
    const page = await connected(browser, node);
    const big = '12345678901234567890';
    const events = [`{"id":${big},"2":[],"1":"a, \\"]"}`, '[1e400,0.10]'];

    await subscribed(page, '/default/big');
    await publish(page, '/default/big', `[ ${events.join(' ,\n')} ]`);
    await arrive(page, events);
    for (const name of ['curl', 'Python', 'weir.js']) {
        const program = await copyBy(page,
            side(page, 'Publish').getByRole('button', {name, exact: true}));

        assert.ok(program.includes(big) && program.includes('1e400'), program);
    }
    await page.locator('.event .text').first().click();
    assert.strictEqual(await page.locator('.detail pre').textContent(),
        `{\n  "id": ${big},\n  "2": [],\n  "1": "a, \\"]"\n}`);
    await page.locator('.event .text').last().click();
    await page.getByRole('button', {name: 'Publish again'}).last().click();
    await page.keyboard.press('Control+Enter');
    await arrive(page, [...events, events[1]]);
    return page;
}

// No mouse from here on.
async function obeysKeys(browser, node) {
    const page = await open(browser, node);
    const keys = page.keyboard;

    await keys.type(node.key); // the field has the focus
    await keys.press('Enter');
    await page.getByText('Connected', {exact: true}).first().waitFor();
    await keys.press('s');
    await keys.type('/default/keys');
    await keys.press('Enter');
    await page.locator('#subscriptions li[data-ready]').waitFor();
    await side(page, 'Publish').getByLabel('Channel').fill('/default/keys');
    await keys.press('Escape');
    await keys.press('p');
    await keys.press('Control+A');
    await keys.type('["first", "second"]');
    await keys.press('Control+Enter');
    await arrive(page, ['"first"', '"second"']);
    await keys.press('Escape');
    await keys.press('e');
    assert.match(await page.locator(':focus').textContent(), /"second"/);
    await keys.press('ArrowUp');
    assert.match(await page.locator(':focus').textContent(), /"first"/);
    await keys.press('Enter');
    await page.locator('.detail').waitFor();
    await keys.press('y');
    await page.locator('#toast', {hasText: 'Cursor copied'})
        .waitFor({state: 'attached'});
    await keys.press('r');
    await page.getByText('1 event replayed again, below').waitFor();
    await arrive(page, ['"first"', '"second"']);
    await keys.press('Space');
    await page.getByRole('button', {name: 'Resume'}).waitFor();
    await keys.press('Space');
    await keys.press('?');
    await page.getByRole('dialog').waitFor();
    await keys.press('Escape');
    await page.getByRole('dialog').waitFor({state: 'hidden'});
    await keys.press('c');
    assert.deepStrictEqual(await texts(page), []);
    await keys.press('?');
    await page.getByLabel('Enable single-key shortcuts').uncheck();
    await keys.press('Escape');
    await keys.press('s');
    await keys.press('?');
    assert.ok(!await page.getByRole('dialog').isVisible());
    return page;
}

// The console through a restart of its node: what came meanwhile is shown.
async function outlives(browser, node) {
    const page = await connected(browser, node);

    await subscribed(page, '/default/again');
    await publish(page, '/default/again', '1');
    await arrive(page, ['1']);
    await node.stop('SIGKILL');
    await page.locator('.away', {hasText: /Tried \d+ times/}).waitFor();
    await page.getByRole('button', {name: 'Try now'}).click();
    await node.start();
    await page.locator('.away', {hasText: 'was unreachable for'}).waitFor();
    assert.strictEqual(await page.locator('.note').count(), 1);
    await publish(page, '/default/again', '2', 'WebSocket');
    await arrive(page, ['1', '2']);
    forgive(page, /ERR_CONNECTION_REFUSED|ERR_CONNECTION_RESET/);
    return page;
}

// The library by itself, in a page.
async function libraryOutlives(browser, node) {
    const page = await open(browser, node);

    await page.evaluate(async ([url, apiKey]) => {
        const {Weir: Client} = await import('/console/weir.js');
        const weir = new Client({url, apiKey});

        window.got = [];
        window.wrong = [];
        await weir.subscribe('/default/page', {
            onEvent: (event) => window.got.push(event),
            onGap: (gap) => window.wrong.push(gap),
            onError: (error) => window.wrong.push(error.message),
        }).ready;
        window.weir = weir;
        window.run = async (from, to) => {
            for (let i = from; i < to; i++) {
                await weir.publish('/default/page', [i],
                    {transport: i % 2 ? 'http' : 'ws'});
            }
        };
    }, [node.url, node.key]);
    for (let i = 0; i < 3; i++) {
        const running = page.evaluate((n) => window.run(100 * n, 100 * n + 100),
            i);

        await node.restart(i % 2 ? 'SIGTERM' : 'SIGKILL');
        await running;
    }
    await page.waitForFunction(() => window.got.length >= 300);
    await tap.pause(100);
    assert.deepStrictEqual(await page.evaluate(() => window.got),
        Array.from({length: 300}, (_, i) => i));
    assert.deepStrictEqual(await page.evaluate(() => window.wrong), []);
    await page.context().close();
}

async function main() {
    const node = await new Weir().start();
    const browser = await launch();
    const bodies = {
        'only a development node has it on a client port': isClosed,
        'requests without end do not end the node': outlastsGreed,
        'it publishes both ways and shows what comes': publishes,
        'it replays from a point': replays,
        'it shows a gap, and which namespace there is not': showsGaps,
        'it filters, pauses, clears and unsubscribes': sorts,
        'it subscribes with a filter or an interval': narrows,
        'an event stays text': isNotFooled,
        'numbers keep every digit': keepsNumbers,
        'keys are enough': obeysKeys,
        'a node that is away is one row, and it goes on after that': outlives,
        ...looks,
        'the library misses nothing in a page': libraryOutlives,
    };

    for (const [name, body] of Object.entries(bodies)) {
        await tap.run(name, async () => {
            const page = await body(browser, node);

            if (page) {
                assert.deepStrictEqual(page.complaints, []);
                await page.context().close();
            }
        });
    }
    await browser.close();
    await tap.run('the node ends cleanly', stopAll);
    tap.end();
}

if (chromium.absent) {
    tap.skip(chromium.absent);
}
main().catch((error) => {
    tap.report('headless Chromium runs', error.stack);
    tap.end();
});
