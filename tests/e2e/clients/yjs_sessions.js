// SPDX-License-Identifier: Apache-2.0
// More cases like those of yjs.js: drafts, the provider of 0.21.0, listeners
// that throw, and users who claim another's cursor.
'use strict';

const assert = require('assert/strict');
const fs = require('fs');
const tap = require('./tap');
const {Weir: Node, stopAll} = require('./weir');
const cluster = require('./yjs_cluster');
const {Editor, SETTINGS, backUp, closeAll, fail, issuer, lib, load, loadOld,
    tolerate} = require('./yjs_world');

const DAY_MS = 24 * 3600000;
const FIXTURES = `${__dirname}/../../compat/fixtures/yjs`;
const LONG = 'é'.repeat(600);
const node = new Node(`${SETTINGS}
    namespace "crowd" { keep = latest; presence = true
        presence_members_max = 1 }`);
const sign = issuer(node);
const cases = [];
const test = (name, body) => cases.push([name, body]);
const as = (user) => ({client: {apiKey: sign(user)}});
const states = ({provider}) => provider.awareness.getStates();
const sees = (editor, name) => tap.until(() =>
    [...states(editor).values()].some((it) => it.name === name), 'the name');
const drafts = async (editor) =>
    [...(await editor.stored()).values.values()].filter((it) => it.draft);
let room;

async function join(options) {
    const editor = new Editor([node], room, options);

    await editor.provider.flush();
    return editor;
}

async function assertStored({text}, options) {
    const reader = await join({readOnly: true, ...options});

    assert(String(reader.text) === String(text), 'a joiner has another text');
    reader.die();
}

// An editor whose latest edit is only in a draft.
async function typist(options) {
    const editor = await join(options);

    for (let i = 0; !editor.sent.at(-1)?.draft; i++) {
        assert(i < 500, 'no draft was written');
        await editor.type('a');
    }
    return editor;
}

test('edits are stored whichever listener throws', async () => {
    for (const event of ['update', 'updateV2', 'afterTransactionCleanup',
        'beforeObserverCalls', 'beforeTransaction']) {
        const ann = await join();

        await ann.type('abc');
        ann.provider.destroy();
        ann.doc.once(event, fail);
        ann.provider = new lib.WeirProvider(ann.weir, room, ann.doc);
        await ann.provider.flush();
        for (const change of [() => ann.text.delete(0, 1),
            () => ann.text.insert(0, 'x'), () => ann.text.delete(1, 1)]) {
            tolerate(change);
            await ann.provider.flush();
            await assertStored(ann);
        }
        ann.text.insert(0, 'without flush()');
        await (await join()).shows(String(ann.text));
        await ann.provider.flush();
        ann.text.insert(0, 'last');
        ann.provider.destroy();
        await (await join()).shows(String(ann.text));
        closeAll();
    }
});

test('saved turns false without an update event, also offline', async () => {
    const doc = new lib.Y.Doc();

    doc.on('update', fail);
    const ann = await join({doc});

    ann.provider.disconnect();
    await tolerate(() => ann.text.insert(0, 'a'));
    assert(!ann.provider.saved);
});

test('remote changes do not count as unsaved edits', async () => {
    const ann = new Editor([node], room, {connect: false});
    const bob = await join();
    const seen = [];

    bob.provider.on('saved', (saved) => seen.push(saved));
    ann.doc.getMap('map').set('key', new lib.Y.Text('collected'));
    ann.doc.getMap('map').delete('key');
    ann.provider.connect();
    await ann.type('ab');
    ann.text.delete(0, 1);
    await bob.shows('b');
    await bob.provider.flush();
    assert.deepEqual(seen, []);
});

test('long typing reuses its channels, and leaves no draft', async () => {
    const [ann, bob] = [await typist(), await join({readOnly: true})];
    const channels = new Set();

    ann.gate = (value, channel) => void (value && channels.add(channel));
    for (let i = 0; i < 10; i++) {
        await ann.type('x'.repeat(50 * i + 1), 20);
        await assertStored(ann);
    }
    assert.equal(channels.size, 4); // three drafts and a record
    await bob.shows(String(ann.text));
    ann.provider.destroy();
    await tap.until(async () => (await drafts(await join())).length === 0,
        'the removal of the drafts');
    await assertStored(ann);
});

test('a writer uses drafts in a crowd too', async () => {
    room = '/crowd/drafts';
    const [bob, ann] = [await join(), await typist()];

    await ann.type('b', 20);
    assert(ann.sent.at(-1).draft);
    await bob.shows(String(ann.text));
    await assertStored(ann);
});

test('long typing frees the space of a deleted file', async () => {
    const ann = await typist();

    ann.doc.getMap('files').set('large', new Uint8Array(200000));
    await ann.type('a', 3);
    ann.doc.getMap('files').clear();
    await ann.type('a', 256);
    await tap.until(async () => ![...(await ann.stored()).values.values()]
        .some(({parts}) => parts), 'the snapshot');
});

test('compaction takes a draft only after eight days', async () => {
    const ann = await typist();

    ann.die();
    for (const [days, left] of [[7.9, 1], [8.1, 0]]) {
        const bob = new Editor([node], room);

        bob.age = (value) => value?.draft ? days * DAY_MS : 0;
        await bob.provider.flush();
        await bob.type('x'.repeat(200000));
        bob.text.delete(ann.text.length, 200000);
        await tap.until(async () =>
            (await bob.stored()).count === 1 + left, 'the snapshot');
        assert.equal((await drafts(bob)).length, left);
        await assertStored(ann);
        bob.die();
    }
});

test('a writer does not overwrite a draft after a day', async () => {
    const ann = await typist();
    const {now} = Date;

    Date.now = () => now() + 1.1 * DAY_MS;
    await ann.type('b').finally(() => Date.now = now);
    await tap.until(async () => (await drafts(ann)).length === 0, 'the seal');
    await assertStored(ann);
});

test('a repeated write that arrives late overwrites no edit', async () => {
    for (const interrupt of [fail, () => node.restart('SIGKILL')]) {
        const ann = await typist();
        let late;

        ann.gate = (value, channel) => value?.draft && !late
            ? (late = {channel, value}, interrupt()) : undefined;
        ann.text.insert(0, 'b');
        await tap.until(() => ann.provider.saved, 'saved');
        await ann.type('c', 10);
        await ann.weir.publish(late.channel, late.value);
        await assertStored(ann);
    }
});

test('a restore of older drafts loses nothing', async () => {
    const ann = await typist();
    const restore = await backUp(node);

    await ann.provider.flush();
    await ann.type('b'.repeat(40000));
    await ann.type('c');
    await restore(ann);
    await ann.type('d', 10);
    await assertStored(ann);
});

test('a parent loads a subdocument only when it is opened', async () => {
    const open = (name, doc) => new Editor([node], `${room}/${name}`, {doc});
    const ann = await join();
    const chapter = ann.doc.getMap('chapters').set('1', new lib.Y.Doc());
    const writer = open(chapter.guid, chapter);

    await writer.type('x'.repeat(9000));
    await ann.provider.flush();
    const bob = new Editor([node], room);
    let bytes = 0;

    bob.age = (value) => (bytes += value.data.length, 0);
    await bob.provider.flush();
    chapter.getText('more').insert(0, 'y'.repeat(9000));
    await writer.provider.flush();
    await ann.type('a');
    await bob.shows('a');
    assert(bytes < 200);
    await open(chapter.guid, bob.doc.getMap('chapters').get('1'))
        .shows('x'.repeat(9000));
});

test('an erasure during a disconnect is not undone', async () => {
    const ann = await typist();

    ann.weir.close();
    await (await join({readOnly: true})).weir.erase(`${room}/*`);
    ann.provider.connect();
    await assert.rejects(ann.provider.flush(), {errorType: 'DocumentErased'});
    await assertStored({text: ''});
    ann.provider.connect();
    await ann.provider.flush();
    await assertStored(ann);
});

test('a user cannot set or hide the state of another', async () => {
    for (const name of ['Ann', LONG]) {
        const [ann, bob] = [await join(as('ann')), await join(as('bob'))];
        const {weir} = new Editor([node], room, {...as('eve'), connect: false});
        const client = ann.doc.clientID;
        const info = {v: 2, client, visit: 1, clock: 999, state: {name: 'Eve'}};

        ann.provider.awareness.setLocalState({name});
        await sees(bob, name);
        await weir.publish(`${room}/peers`, {...info, user: 'ann'});
        const claim = weir.subscribe(`${room}/peers`,
            {presence: {id: String(client), info}});

        await sees(bob, 'Eve');
        assert.equal(states(bob).get(client).name, name);
        const late = await join();

        await sees(late, name);
        assert.notEqual(states(late).get(client)?.name, 'Eve');
        claim.unsubscribe();
        await tap.until(() => [ann, bob, late].every((it) =>
            states(it).get(client)?.name === name), 'the own ID');
        closeAll();
        room += 'x';
    }
});

test('in a crowd, the user that a handler has set owns a state', async () => {
    room = '/crowd/a';
    const [ann, bob] = [await join(), await join()];

    for (const [clock, user] of [[1, 'ann'], [2, 'eve']]) {
        await ann.weir.publish(`${room}/peers`,
            {client: 7, clock, user, state: {name: user}});
        await sees(bob, user);
    }
    assert.equal(states(bob).get(7).name, 'ann');
});

test('a large state is not stored', async () => {
    const [ann, bob] = [await join(), await join()];

    ann.provider.awareness.setLocalState({name: LONG});
    await sees(bob, LONG);
    assert.equal((await ann.stored()).count, 0);
});

test('a listener of the awareness cannot break a disconnect', async () => {
    const [ann, bob] = [await join(), await join()];

    ann.provider.awareness.setLocalState({name: 'Ann'});
    await sees(bob, 'Ann');
    bob.provider.awareness.once('change', fail);
    bob.provider.disconnect();
    assert(!bob.provider.synced);
});

// tests/compat/make_yjs_fixture says what a fixture holds.
for (const file of fs.readdirSync(FIXTURES)) {
    const {values, text} = require(`${FIXTURES}/${file}`);

    test(`the drafts and copies in ${file} are read and kept`, async () => {
        const names = Object.keys(values);
        const isCopy = (name) => name.replace(/-0$/, '-d-0') in values;
        const {weir} = new Editor([node], room, {connect: false});
        const store = (some) => Promise.all(
            some.map((name) => weir.publish(`${room}/${name}`, values[name])));
        const first = room;

        for (const [i, some] of [names.filter((it) => !isCopy(it)),
            names.filter((it) => !it.endsWith('-d-0')), names].entries()) {
            room = `${first}-${i}`;
            await store(some);
            await assertStored({text});
        }
        const ann = await join();

        await ann.type('z', 80);
        ann.provider.destroy();
        await assertStored({text: text + 'z'.repeat(80)});
        assert.deepEqual(ann.errors, []);
    });

    test(`the drafts and copies in ${file} are replaced later`, async () => {
        const ann = new Editor([node], room, {connect: false});

        await Promise.all(Object.entries(values).map(
            ([name, value]) => ann.weir.publish(`${room}/${name}`, value)));
        ann.age = (value) => value?.draft ? 8.1 * DAY_MS : 0;
        ann.provider.connect();
        await ann.provider.flush();
        await ann.type('x'.repeat(200000));
        ann.text.delete(text.length, 200000);
        await tap.until(async () => (await ann.stored()).count === 1,
            'the snapshot');
        await assertStored({text});
    });
}

test('0.21.0: each provider opens what the other has stored', async () => {
    const old = await join({old: true});

    await old.type('o'.repeat(300000));
    await old.type('o', 70);
    old.provider.destroy();
    await assertStored(old);
    const ann = await typist();

    await ann.type('a'.repeat(100), 60);
    ann.die();
    await assertStored(ann, {old: true});
});

test('0.21.0: both edit and compact at once, and share cursors', async () => {
    for (const old of [false, true]) {
        const both = [await join({old}), await join({old: !old})];
        const [editor, other] = both;
        const merge = editor.hold((value) => value?.replaces?.length > 6);

        while (merge.count === 0) {
            await editor.type('a');
        }
        const text = 'a'.repeat(editor.text.length + 90);

        await other.type('a', 70);
        merge.release();
        await Promise.all(both.map((it) => it.type('a', 10)));
        await Promise.all(both.map((it) => it.shows(text)));
        for (const name of ['short', LONG]) {
            editor.provider.awareness.setLocalState({name});
            await sees(other, name);
        }
        await assertStored({text});
        await assertStored({text}, {old: true});
        assert.deepEqual([...editor.errors, ...other.errors], []);
        closeAll();
        room += 'x';
    }
});

test('0.21.0: each provider follows the drafts of the other', async () => {
    const both = [await typist(), await typist({old: true})];

    for (const [writer, reader] of [both, both.toReversed()]) {
        await writer.type('b', 20);
        assert(writer.sent.at(-1).draft);
        await reader.shows(String(writer.text));
    }
    both.forEach(({provider}) => provider.destroy());
    await tap.until(async () => (await drafts(await join())).length === 0,
        'the removal of the drafts and copies');
    await assertStored(both[0]);
    await assertStored(both[0], {old: true});
});

test('0.21.0: both providers and faulty pages on three failing nodes',
    () => cluster.run({steps: 400, faulty: true, mixed: true}));

(async () => {
    await Promise.all([load(), node.start()]);
    const hasOld = await loadOld();

    for (const [i, [name, body]] of cases.entries()) {
        if (name.startsWith('0.21.0') && !hasOld) {
            tap.report(`${name} # SKIP the git history is missing`);
        } else if (name.match(process.argv[2] ?? '')) {
            room = `/docs/room-${i}`;
            await tap.run(name, body);
            closeAll();
        }
    }
    await tap.run('the nodes end cleanly', stopAll);
    tap.end();
})();
