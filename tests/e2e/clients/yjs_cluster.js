// SPDX-License-Identifier: Apache-2.0
// Five editors make random edits on three nodes with a window of one second,
// while nodes are killed and editors go offline or crash. STEPS sets the length
// of the run. With `faulty`, listeners throw, and a page's local database is
// outdated or another tab's. With `mixed`, a provider of 0.21.0 comes and goes.
'use strict';

const assert = require('assert');
const fs = require('fs');
const path = require('path');
const {execFileSync} = require('child_process');
const {freePort} = require('./ports');
const tap = require('./tap');
const {Weir: Node, program} = require('./weir');
const {Editor, SETTINGS, closeAll, fail, lib, tolerate} =
    require('./yjs_world');

const KILL_EVERY = 300;
const ROOM = '/docs/random';

let state = Number(process.env.WEIR_TEST_SEED || 1);

function below(bound) {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor(state / 2 ** 32 * bound);
}

async function startCluster() {
    const nodes = [new Node(), new Node(), new Node()];
    const [secret, config] =
        ['secret', 'docs.conf'].map((name) => path.join(nodes[0].dir, name));
    const peers = await Promise.all(
        nodes.map(async () => `127.0.0.1:${await freePort()}`));

    fs.writeFileSync(secret, execFileSync(program, ['key', 'secret']),
        {mode: 0o600});
    fs.writeFileSync(config, `shards = 1\nlog { age_max = 1s }\n${SETTINGS}`);
    return Promise.all(nodes.map((node, i) => {
        node.options = ['--config', config, '--cluster-listen', peers[i],
            '--cluster-secret-file', secret, '--join', peers.join()];
        return node.start();
    }));
}

// Each insertion is a character of its own, so `expected` needs no CRDT.
function edit({text, doc}, step, expected) {
    const [kind, at] = [below(200), below(text.length)];

    if (kind === 0) {
        doc.getMap('files').set('large', new Uint8Array(200000).fill(step));
    } else if (kind < 50 && text.length > 0) {
        const before = [...text.toString()];

        // After a listener has thrown, Yjs can take `at` for another position.
        tolerate(() => text.delete(at, 1));
        const after = text.toString();

        expected.delete(before.find((it) => !after.includes(it)));
    } else {
        expected.add(String.fromCharCode(0x100 + step));
        text.insert(at, String.fromCharCode(0x100 + step));
    }
}

function loadCopy({doc}, copy) {
    tolerate(() => lib.Y.applyUpdate(doc, copy, 'database'));
}

// A document with a listener that runs before the provider's, and may throw.
function faultyDoc() {
    const doc = new lib.Y.Doc();
    let calls = below(150);

    doc.on(['update', 'afterTransaction', 'afterTransactionCleanup'][below(3)],
        () => calls-- === 0 && fail());
    return doc;
}

// Returns the editor, or its successor after a crash. That has a local copy of
// the document only if `saved` was false, so a wrong `saved` loses edits.
function disturb(editor, open) {
    const {provider} = editor;
    const kind = below(100);

    if (kind < 2) {
        provider.disconnect();
    } else if (kind < 8) {
        provider.connect();
    } else if (kind < 10) {
        const next = open();

        if (!provider.saved) {
            loadCopy(next, lib.Y.encodeStateAsUpdate(editor.doc));
        }
        editor.die();
        return next;
    }
    return editor;
}

function contains(doc, {sv, ds}) {
    const {equalDeleteSets, mergeDeleteSets, snapshot} = lib.Y;
    const own = snapshot(doc);

    return [...sv].every(([client, clock]) => own.sv.get(client) >= clock) &&
        equalDeleteSets(own.ds, mergeDeleteSets([own.ds, ds]));
}

// An editor that reconnects uploads whatever the nodes have lost. So a loss
// shows only to a reader that joins before that.
async function audit(editors, open) {
    const online = editors.filter(({provider}) => provider.shouldConnect);

    await Promise.all(online.map(({provider}) => provider.flush()));
    const saved = online.map(({doc}) => lib.Y.snapshot(doc));
    const reader = open({readOnly: true});

    await reader.provider.flush();
    await tap.until(() => saved.every((it) => contains(reader.doc, it)),
        'every saved edit at a joiner');
    reader.die();
}

// `disable` makes a node fail, and returns the function that repairs it.
async function editRandomly(nodes, disable, {steps = 600, faulty, mixed}) {
    const all = [];
    const copies = [];
    const open = (options) => {
        const first = below(3);

        all.push(new Editor([...nodes.slice(first), ...nodes.slice(0, first)],
            ROOM, {batchMs: 0, client: {urlOrder: 'listed'}, ...options}));
        return all.at(-1);
    };
    const openPage = !faulty ? open : () => {
        const page = open(below(2) ? {doc: faultyDoc()} : {});

        page.provider.on(['saved', 'sync', 'status'][below(3)], fail);
        if (copies.length > 0 && below(2)) {
            loadCopy(page, copies[below(copies.length)]);
        }
        return page;
    };
    const editors = Array.from({length: 5}, () => openPage());
    const expected = new Set();
    let repair;

    for (let step = 0; step < (process.env.STEPS ?? steps); step++) {
        if (mixed && step % 200 === 130) {
            editors.push(open({old: true}));
        } else if (mixed && step % 200 === 0 && step > 0) {
            await editors[5].provider.flush();
            editors.pop().provider.destroy();
        }
        const who = below(editors.length);

        if (who < 5) {
            editors[who] = disturb(editors[who], openPage);
        }
        tolerate(() => edit(editors[who], step, expected));
        if (faulty && step % 10 === 0) {
            copies.push(lib.Y.encodeStateAsUpdate(editors[who].doc));
        }
        if (step % KILL_EVERY === 110) {
            repair = await disable(nodes[below(3)]);
        } else if (step % KILL_EVERY === 250) {
            await repair();
        }
        await (step % 20 === 0 ? audit(editors, open) : tap.pause(below(8)));
    }
    editors.forEach(({provider}) => provider.connect());
    await audit(editors, open);
    await tap.until(() => editors.every(({text}) =>
        [...text.toString()].sort().join() === [...expected].sort().join()),
    'every edit in every editor');
    const text = editors[0].text.toString();

    editors.forEach((it) => assert.strictEqual(it.text.toString(), text));
    assert(all.some(({sent}) => sent.includes(null)), 'no compaction ran');
    assert(all.some(({sent}) => sent.some((it) => it?.draft)), 'no drafts');
    closeAll();
    await tap.pause(1500); // the window passes
    for (const node of nodes.filter((it) => it.process !== null)) {
        await new Editor([node], ROOM, {readOnly: true}).shows(text);
    }
    assert.deepStrictEqual(all.flatMap(({errors}) => errors), []);
}

async function run(options = {}) {
    await editRandomly(await startCluster(), async (node) => {
        await node.stop('SIGKILL');
        return () => node.start();
    }, options);
}

module.exports = {ROOM, editRandomly, run};
