// SPDX-License-Identifier: Apache-2.0
// weir-client/yjs against real nodes. An argument selects cases by their names.
'use strict';

const assert = require('assert/strict');
const fs = require('fs');
const tap = require('./tap');
const {Weir: Node, stopAll} = require('./weir');
const {Editor, SETTINGS, backUp, closeAll, damage, dataBytes, issuer, lib,
    load} = require('./yjs_world');

const HOUR_MS = 3600000;
const DAY_MS = 24 * HOUR_MS;
const LARGE = 'x'.repeat(300000); // three parts
const node = new Node(`${SETTINGS}
    namespace "plain" { presence = true }
    namespace "alone" { keep = latest }
    namespace "full" { keep = latest; presence = true; channels_max = 1 }
    namespace "small" { keep = latest; presence = true; log_bytes_max = 1M }
    namespace "tight" { keep = latest; presence = true; log_bytes_max = 1M }
    namespace "crowd" { keep = latest; presence = true
        presence_members_max = 1 }`);
const sign = issuer(node);
const cases = [];
const test = (name, body) => cases.push([name, body]);
const isLastPart = (value, channel) => value && channel.endsWith('-2');
const sees = (editor, other, name) => tap.until(() => name ===
    editor.provider.awareness.getStates().get(other.doc.clientID)?.name,
`the name ${name?.slice(0, 20)}`);
const rename = ({provider}, name) =>
    provider.awareness.setLocalStateField('name', name);
const reader = (pattern) => node.issue('--valid', '1d', '--subscribe', pattern);
let room;

async function join(options) {
    const editor = new Editor([node], room, options);

    await editor.provider.flush();
    return editor;
}

// The text that a joiner has at the moment when it is synced.
async function assertStored(text) {
    const editor = await join({readOnly: true});

    assert(editor.text.toString() === text, 'a joiner has another text');
    editor.die();
}

test('the events and properties are those of y-websocket', async () => {
    const ann = new Editor([node], room, {connect: false});
    const provider = new Proxy(ann.provider, {});
    const seen = [];

    provider.on('status', ({status}) => seen.push(status));
    provider.once('synced', () => seen.push('once'));
    ['sync', 'saved', 'connection-close'].forEach((name) =>
        provider.on(name, (value) => seen.push(`${name} ${value}`)));
    assert.equal(ann.weir.state, 'closed');
    provider.connect();
    await provider.flush();
    assert(provider.wsconnected && !provider.wsconnecting && provider.synced);
    await ann.type('a');
    provider.disconnect();
    assert.deepEqual(seen, ['connecting', 'connected', 'once', 'sync true',
        'saved false', 'saved true', 'disconnected', 'connection-close null',
        'sync false']);
    assert.equal(ann.weir.state, 'open');
    await assert.rejects(provider.flush(), {errorType: 'Closed'});
    for (const name of ['notes', '/docs', '/docs/a b', '/a/b/c/d/e', null]) {
        assert.throws(() => new lib.WeirProvider(ann.weir, name, ann.doc),
            /channelSegment/);
    }
});

test('flush() in an observer waits for the observed edit', async () => {
    const ann = await join();
    let saved;

    ann.text.observe(
        () => saved = ann.provider.flush().then(() => ann.provider.saved));
    ann.text.insert(0, 'a');
    assert(await saved);
});

test('format 1 is read, and what is not understood stays', async () => {
    const ann = await join();
    const foreign = {'y-new-0': {v: 2, data: 'AAA='}, 'title': 'Notes',
        'y-bad-0': {v: 1, data: '/w=='}, 'sub/y-a-0': {v: 1, data: 'AAA='}};

    for (const [name, value] of Object.entries({...foreign,
        'y-a-1': {v: 1, parts: 2, data: 'AAJoaQA=', replaces: ['new']},
        'y-a-0': {v: 1, parts: 2, data: 'AQEBAAQB'}})) {
        await ann.weir.publish(`${room}/${name}`, value);
    }
    await ann.shows('hi');
    await ann.reports(/UnreadableUpdate: record new/);
    await ann.reports(/UnreadableUpdate: record bad/);
    await ann.type('.', 64);
    await tap.until(async () => (await ann.stored()).count < 45, 'compaction');
    const {values} = await ann.stored();

    Object.keys(foreign).forEach((name) =>
        assert.deepEqual(values.get(`${room}/${name}`), foreign[name]));
    await assertStored(`hi${'.'.repeat(64)}`);
});

test('a local copy uploads only what is new, also a deletion', async () => {
    const ann = await join();
    const reopen = async () => {
        const editor = new Editor([node], room);

        lib.Y.applyUpdate(editor.doc, lib.Y.encodeStateAsUpdate(ann.doc), 'db');
        await editor.provider.flush();
        return dataBytes(editor.sent);
    };

    await ann.type(`a${LARGE}`);
    ann.provider.disconnect();
    assert.equal(await reopen(), 0);
    ann.text.delete(0, 1);
    assert(!ann.provider.saved);
    assert(await reopen() < 50);
    await assertStored(LARGE);
});

test('an update that lacks a dependency is not lost', async () => {
    const [ann, bob] = [await join(), await join()];
    const other = new lib.Y.Doc();
    const updates = [];
    const put = (i) => ann.weir.publish(`${room}/y-u${i}-0`,
        {v: 1, data: Buffer.from(updates[i]).toString('base64')});

    other.on('update', (update) => updates.push(update));
    [...'abc'].forEach((it, i) => other.getText('other').insert(i, it));
    await put(1);
    lib.Y.applyUpdate(bob.doc, updates[2]);
    await ann.type('.', 64);
    await tap.until(async () =>
        !(await ann.stored()).values.has(`${room}/y-u1-0`), 'compaction');
    bob.gate = () => tap.until(() => late.length === 2, 'the stored updates');
    const late = (await join()).doc.getText('other');

    await put(0);
    await tap.until(() => late.toString() === 'abc', 'all three updates');
});

test('an edit outlasts publishTimeoutMs and a killed node', async () => {
    const ann = await join({client: {publishTimeoutMs: 1000}});
    const threads = `/proc/${node.process.pid}/task`;

    node.process.kill('SIGSTOP');
    // On a busy machine, some threads run on for a while after the signal.
    await tap.until(() => fs.readdirSync(threads).every((id) =>
        /\) T /.test(fs.readFileSync(`${threads}/${id}/stat`, 'utf8'))),
    'the stop');
    await assert.rejects(ann.type('a'), {errorType: 'PublishTimeout'});
    await node.restart('SIGKILL');
    ann.text.insert(1, 'b');
    await tap.until(() => ann.provider.saved, 'saved');
    await assertStored('ab');
});

test('a queued edit is not stored as the next user', async () => {
    let user = 'ann';
    const ann = await join({client: {apiKey: () => sign(user)}});
    const hold = ann.hold(() => true);

    ann.text.insert(0, 'a');
    await hold.reached();
    await node.stop();
    hold.release();
    await tap.until(() => ann.sent.length > 0, 'the queued edit');
    user = 'bob';
    await node.start();
    await ann.reports(/UserChanged/);
    assert(!ann.provider.shouldConnect && !ann.provider.saved);
    await assertStored('');
});

test('an offline edit waits for its own user', async () => {
    let user = 'ann';
    const ann = await join({client: {apiKey: () => sign(user)}});
    const login = (name) => {
        ann.weir.close();
        user = name;
        ann.provider.connect();
        return ann.provider.flush();
    };

    ann.provider.disconnect();
    ann.text.insert(0, 'a');
    for (const name of ['bob', 'bob', 'cy']) {
        await assert.rejects(login(name), {errorType: 'UserChanged'});
    }
    await assertStored('');
    await login('ann');
    await login('bob'); // who may edit a saved document
    await ann.type('b');
    await assertStored('ab');
});

test('an edit during an outage is not stored as the next user', async () => {
    let user = 'ann';
    const ann = await join({client: {apiKey: () => sign(user)}});

    await node.stop();
    await tap.until(() => !ann.provider.synced, 'the disconnect');
    ann.text.insert(0, 'a');
    user = 'bob';
    await node.start();
    await ann.reports(/UserChanged/);
    await assertStored('');
});

test('damage is reported, and a copy repairs the document', async () => {
    const ann = await join();

    await ann.type(`${LARGE} and the damaged end`);
    ann.provider.disconnect();
    await damage(node, ann.sent[2].data.slice(-24));
    const bob = new Editor([node], room);

    bob.age = (value) => value?.parts ? 9 * DAY_MS : 0;
    await bob.reports(/Gap.*corrupt/);
    await bob.type('b', 3);
    assert(!bob.sent.includes(null));
    ann.provider.connect();
    await tap.until(() => bob.text.length > LARGE.length, 'the copy');
});

test('an open editor restores what a node has lost', async () => {
    const ann = await join();

    await ann.type('a');
    await node.stop('SIGKILL');
    fs.rmSync(`${node.dir}/data`, {recursive: true});
    await node.start();
    await (await join({readOnly: true})).shows('a');
});

test('half an upload on an outdated node is not removed', async () => {
    const ann = await join();
    const hold = ann.hold(isLastPart);

    ann.text.insert(0, LARGE);
    await hold.reached();
    const restore = await backUp(node);

    hold.release();
    await ann.provider.flush();
    const bob = await join();

    await bob.type('b');
    await ann.shows(`${LARGE}b`);
    ann.die();
    bob.age = () => 9 * DAY_MS;
    await restore(bob);
    assert(!bob.sent.includes(null));
});

test('a removal that arrives after a restore loses nothing', async () => {
    const ann = await join();

    await ann.type(LARGE);
    const restore = await backUp(node);
    const removal = ann.hold((value) => value === null);

    ann.text.delete(1, LARGE.length - 1);
    await removal.reached();
    await restore(ann);
    removal.release();
    await tap.until(async () => ![...(await ann.stored()).values]
        .some(([channel, value]) => isLastPart(value, channel)), 'the removal');
    await (await join({readOnly: true})).shows('x');
});

test('typing does not rewrite 5 MB, and deleting frees them', async () => {
    const ann = await join();

    for (const letter of 'abcde') {
        await ann.type(letter.repeat(1 << 20));
    }
    for (let i = 0; i < 200; i++) {
        ann.text.insert(0, '.');
        await ann.provider.flush();
    }
    const map = ann.weir.latest(`${room}/*`);
    const stored = () => dataBytes([...map.values.values()]);

    await map.ready;
    assert(dataBytes(ann.sent) < 10.1 * 2 ** 20);
    await tap.until(() => stored() < 5.1 * 2 ** 20, 'one copy');
    await assertStored(ann.text.toString());
    ann.text.delete(200, 5 << 20);
    await ann.provider.flush();
    await tap.until(() => stored() < 9000, 'snapshot');
    await assertStored('.'.repeat(200));
});

test('many short visits leave few values', async () => {
    for (let i = 0; i < 120; i++) {
        const visitor = await join();

        await visitor.type('v');
        visitor.die();
    }
    assert((await (await join({readOnly: true})).stored()).count < 75);
    await assertStored('v'.repeat(120));
});

test('two clients compact at once, and one dies halfway', async () => {
    const [ann, bob] = [await join(), await join()];
    const merges = [ann, bob].map((it) => it.hold((value) => value?.replaces));
    let removals = 0;

    await Promise.all([ann.type('a', 64), bob.type('a', 64)]);
    await Promise.all(merges.map((it) => it.reached()));
    const rest = ann.hold((value) => value === null && ++removals > 3);
    const others = bob.hold((value) => value === null);

    merges.forEach((it) => it.release());
    await Promise.all([rest.reached(), others.reached()]);
    ann.die();
    await assertStored('a'.repeat(128));
    others.release();
    await tap.until(async () => (await bob.stored()).count < 64, 'compaction');
    await assertStored('a'.repeat(128));
});

test('a merge that is acknowledged but dropped removes nothing', async () => {
    const ann = await join();

    ann.gate = (value) => !value?.replaces;
    await ann.type('a', 70);
    await assertStored('a'.repeat(70));
});

test('half a snapshot is harmless, and goes after eight days', async () => {
    const ann = await join();

    await ann.type(LARGE + LARGE);
    ann.text.delete(0, LARGE.length);
    await ann.hold(isLastPart).reached();
    ann.die();
    for (const [days, left] of [[7.9, 2], [8.1, 0]]) {
        const eve = new Editor([node], room);

        eve.age = () => eve.provider.synced ? 0 : days * DAY_MS;
        await eve.provider.flush();
        await eve.type('x');
        await tap.until(async () => [...(await eve.stored()).values.values()]
            .filter(({parts}) => parts).length === 4 + left, `${left} orphans`);
        eve.die();
    }
    await assertStored(`${LARGE}xx`);
});

test('each abandoned upload delays the next snapshot more', async () => {
    const ann = await join();

    ann.age = (value) => value?.parts === 9 ? HOUR_MS : 0;
    for (const id of 'abcd') {
        await ann.weir.publish(`${room}/y-${id}-0`, {v: 1, parts: 9, data: ''});
    }
    await ann.type(LARGE);
    ann.text.delete(0, LARGE.length);
    await ann.type('a', 3);
    assert(!ann.sent.some((value) => value?.replaces));
});

test('a writer that sleeps through an upload repeats it', async () => {
    const [ann, bob] = [await join(), await join()];
    const hold = ann.hold(isLastPart);
    const {now} = Date;

    bob.age = (value) => value?.parts ? 9 * DAY_MS : 0;
    const typed = ann.type(LARGE);

    await hold.reached();
    await bob.type('x');
    await tap.until(async () => (await bob.stored()).count === 1, 'removals');
    bob.die();
    Date.now = () => now() + 3 * HOUR_MS;
    hold.release();
    await typed.finally(() => Date.now = now);
    await assertStored(`${LARGE}x`);
});

test('a user who may only read follows, and shows a cursor', async () => {
    const ann = await join();

    ann.hold((value) => value?.replaces); // so compaction is due for Bob
    await ann.type('a', 64);
    const bob =
        await join({client: {apiKey: reader(`${room}/*`)}});

    rename(bob, 'Bob');
    await sees(ann, bob, 'Bob');
    await ann.type('a');
    await bob.shows('a'.repeat(65));
    assert.deepEqual(bob.errors, []);
    await assert.rejects(bob.type('b'), {errorType: 'UnauthorizedException'});
    assert(!bob.provider.saved && bob.provider.synced);
    await assert.rejects(
        join({client: {apiKey: reader('/docs/other/*')}}),
        {errorType: 'UnauthorizedException'});
});

test('awareness of any size reaches joiners, and leaves', async () => {
    for (const name of ['Ann', 'é'.repeat(600)]) {
        const ann = await join();

        clearInterval(ann.provider.awareness._checkInterval); // no heartbeat
        rename(ann, name);
        const bob = await join();

        await sees(bob, ann, name);
        bob.provider.disconnect();
        await sees(bob, ann, undefined);
        bob.provider.connect();
        await sees(bob, ann, name);
        rename(ann, 'Anna');
        await sees(bob, ann, 'Anna');
        ann.provider.destroy();
        await sees(bob, ann, undefined);
        assert.deepEqual([...ann.errors, ...bob.errors], []);
    }
});

test('a new provider for the same document shows its cursor', async () => {
    const [ann, bob] = [await join(), await join()];

    ann.provider.awareness.meta.get(ann.doc.clientID).clock = 1000;
    rename(ann, 'Ann');
    await sees(bob, ann, 'Ann');
    ann.provider.destroy();
    ann.provider = new lib.WeirProvider(ann.weir, room, ann.doc);
    rename(ann, 'Anna');
    await sees(bob, ann, 'Anna');
});

test('awareness works with more users than presence lists', async () => {
    room = '/crowd/a';
    const [ann, bob] = [await join(), await join()];

    rename(ann, 'Ann');
    await sees(bob, ann, 'Ann');
});

test('an error names a setting that the namespace lacks', async () => {
    const ann = new Editor([node], '/plain/a');

    await ann.weir.publish('/plain/b/title', 'Notes');
    await assert.rejects(ann.type('a'));
    await ann.reports(/WrongNamespace.*keep = latest/);
    assert.deepEqual(ann.sent, ['Notes']);
    room = '/plain/b';
    await assert.rejects(join(), {errorType: 'WrongNamespace'});
    room = '/alone/a';
    const bob = await join();

    await bob.reports(/presence = true/);
    rename(bob, 'Bob');
    await bob.type('b');
});

test('a full quota is reported, and the edit is saved later', async () => {
    room = '/full/a';
    const ann = await join({client: {publishTimeoutMs: 1000}});
    const {weir} = await join();

    await weir.publish('/full/other', 1);
    await assert.rejects(ann.type('a'));
    await ann.reports(/LimitExceeded.*channels_max/);
    assert(!ann.provider.saved);
    await weir.publish('/full/other', null);
    await tap.until(() => ann.provider.saved, 'saved');
    await assertStored('a');
});

test('an erasure disconnects the editors', async () => {
    const ann = await join();
    const closed = new Promise((resolve) => ann.provider.on('closed', resolve));

    await ann.type('secret');
    await ann.weir.erase(`${room}/*`);
    assert.match((await closed).reason, /was erased/);
    assert(!ann.provider.shouldConnect && !ann.provider.saved);
    await assertStored('');
});

test('destroy() sends the batch, and close() stops everything', async () => {
    const [ann, bob] = [await join({batchMs: Infinity}), await join()];

    await ann.type('a');
    ann.text.insert(1, LARGE);
    ann.provider.destroy();
    await bob.shows(`a${LARGE}`);
    const typed = bob.type('x');

    bob.weir.close();
    await assert.rejects(typed, {errorType: 'Closed'});
    bob.text.insert(1, 'x');
    rename(bob, LARGE);
    await tap.pause(600); // longer than a batch and a retry
    assert.deepEqual([bob.sent.length, bob.weir.state], [1, 'closed']);
    rename(bob, 'Bob');
    bob.provider.connect();
    await bob.provider.flush();
    await assertStored(`a${LARGE}xx`);
});

cases.push(...Object.entries(require('./yjs_recovery')(node)));
test('five editors on three failing nodes end with every edit',
    require('./yjs_cluster').run);

(async () => {
    await Promise.all([load(), node.start()]);
    for (const [i, [name, body]] of cases.entries()) {
        if (name.match(process.argv[2] ?? '')) {
            room = `/docs/room-${i}`;
            await tap.run(name, body);
            closeAll();
        }
    }
    await tap.run('the nodes end cleanly', stopAll);
    tap.end();
})();
