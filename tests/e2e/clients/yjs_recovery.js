// SPDX-License-Identifier: Apache-2.0
// More cases of yjs.js: uploads that a quota or a partition interrupts.
'use strict';

const assert = require('assert/strict');
const tap = require('./tap');
const {Editor, lib} = require('./yjs_world');

// Skips the minute for which the client retries a refused publish.
function publishOnce(editor, node) {
    editor.weir.publish = async (channel, value) => {
        editor.sent.push(value);
        const response = await fetch(`${node.url}/event`, {method: 'POST',
            headers: {'x-api-key': node.key},
            body: JSON.stringify({channel, events: [JSON.stringify(value)]})});
        const text = await response.text();

        if (!response.ok) {
            throw new lib.WeirError('PublishTimeout', '',
                {cause: new lib.WeirError('Refused', text)});
        }
    };
}

module.exports = (node) => ({
    async 'a provider waits for a Retry-After that outlasts its call'() {
        let requests = 0;

        new Editor([node], '/docs/retry-after', {client: {fetch() {
            requests++;
            return new Response('{}',
                {status: 429, headers: {'retry-after': '3600'}});
        }}});
        await tap.until(() => requests > 0, 'a request');
        await tap.pause(1000); // longer than the first backoff
        assert.equal(requests, 1);
    },

    async 'a snapshot that does not fit gives its space back'() {
        // The quota ends in the first part, or just before the last.
        for (const [room, length] of [['/small/a', 72e4], ['/tight/a', 60e4]]) {
            const ann = new Editor([node], room);
            const parts = Math.ceil(length / 2 ** 17);
            let read = 0;

            publishOnce(ann, node);
            ann.age = () => (read++, 0);
            await ann.type('x'.repeat(length));
            await tap.until(() => read === parts, 'the stored parts');
            ann.text.delete(300000, length - 300000);
            await ann.reports(/LimitExceeded.*log_bytes_max/);
            assert.equal((await ann.stored()).count, parts + 1);
            const sent = ann.sent.length;
            const {now} = Date;

            Date.now = () => now() + 31000; // small merges may start again
            await ann.type('a', 3).finally(() => Date.now = now);
            assert.equal(ann.sent.length, sent + 3);
            await new Editor([node], room, {readOnly: true})
                .shows(`${'x'.repeat(300000)}aaa`);
        }
    },

    async 'a record that a long partition broke is reported and repaired'() {
        const room = '/docs/partition';
        const join = (options) => Object.assign(
            new Editor([node], room, options), {age: (value, channel) =>
                old.has(channel) ? 9 * 24 * 3600000 : 0});
        const old = new Set();
        const [ann, bob] = [join(), join({connect: false})];
        const {subscribe} = bob.weir;

        ann.gate = (value, channel) => void old.add(channel);
        await ann.type('x'.repeat(300000));
        const repair = ann.hold(() => true);

        // Bob's side lacks the last part, so he removes the other two.
        bob.weir.subscribe = (channel, rest) => subscribe(channel, {...rest,
            onEvent: (value, meta) =>
                meta.channel.endsWith('-2') || rest.onEvent(value, meta)});
        bob.provider.connect();
        await bob.type('x');
        await tap.until(async () => (await bob.stored()).count === 2, 'loss');
        const late = join({readOnly: true});

        await late.reports(/Gap.*lost parts/);
        repair.release();
        await late.shows('x'.repeat(300001));
        assert.deepEqual([ann.errors.length, late.errors.length], [1, 1]);
    },
});
