// SPDX-License-Identifier: Apache-2.0
// The program of tests/compat/make_yjs_fixture.
'use strict';

const assert = require('assert/strict');
const {Weir: Node, stopAll} = require('./weir');
const {Editor, SETTINGS, closeAll, load} = require('./yjs_world');

const ROOM = '/docs/room';
const node = new Node(SETTINGS);

async function join(options) {
    const editor = new Editor([node], ROOM, options);

    await editor.provider.flush();
    return editor;
}

(async () => {
    await Promise.all([load(), node.start()]);
    const ann = await join();

    await ann.type('Grüße aus einem Satz. ');
    ann.provider.destroy();
    const bob = await join();

    for (let i = 0; i < 120; i++) {
        await bob.type(`${i} `);
    }
    bob.text.delete(0, 6);
    await bob.type('end');
    const reader = await join({readOnly: true});
    const values = Object.fromEntries([...(await reader.stored()).values]
        .map(([channel, value]) => [channel.split('/').at(-1), value]));

    assert(bob.sent.at(-1).draft, 'the last edit is not in a draft');
    console.log(JSON.stringify({text: String(bob.text), values}, null, 1));
    closeAll();
    await stopAll();
})();
