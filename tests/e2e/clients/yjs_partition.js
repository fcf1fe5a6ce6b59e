// SPDX-License-Identifier: Apache-2.0
// The pages of yjs_partition.test: yjs_partition.js URL...
// It prints the URL of a node that the test must cut off, or "heal".
'use strict';

const assert = require('assert/strict');
const tap = require('./tap');
const {ROOM, editRandomly} = require('./yjs_cluster');
const {Editor, load} = require('./yjs_world');

const nodes =
    process.argv.slice(2).map((url) => ({url, key: process.env.WEIR_API_KEY}));

async function cutOff(node) {
    const view = () => new Editor([node], ROOM, {readOnly: true});
    const {provider} = view();

    await provider.flush();
    console.log(node.url);
    return async () => {
        await tap.until(() => !provider.synced, 'the end of synced');
        const late = view();
        let flushed = false;
        const flush = late.provider.flush().then(() => flushed = true);

        await tap.until(() => late.text.length > 0, 'what the node has');
        assert(provider.wsconnected && !late.provider.synced && !flushed);
        console.log('heal');
        await Promise.all([flush, provider.flush()]);
    };
}

tap.attempt('the run', async () => {
    await load();
    await editRandomly(nodes, cutOff, {steps: 400, faulty: true});
}).then((error) => {
    process.stderr.write(error ?? '');
    process.exit(error ? 1 : 0);
});
