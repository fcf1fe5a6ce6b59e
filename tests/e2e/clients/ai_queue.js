// SPDX-License-Identifier: Apache-2.0
// More cases of ai_sdk.js: the queue of version 7 of the SDK.
'use strict';

const {deepStrictEqual: equal} = require('assert');
const {hold, lib, shows, transcript} = require('./ai_world');
const tap = require('./tap');

const PAY = {type: 'tool-call', toolCallId: 'c', toolName: 'pay', input: '{}'};

const approve = (page) => page.addToolApprovalResponse({approved: true,
    id: page.lastMessage.parts.find((it) => it.approval).approval.id});

// `approving` returns the model's call that continues after the payment.
async function queueBehindApproval(world, approving) {
    const options = {experimental_queue: true, sendAutomaticallyWhen:
        lib.sdk.lastAssistantMessageIsCompleteWithApprovalResponses};
    const pages = [world.page(options), world.page(options)];

    (await world.ask(pages[0], 'q')).say('a').end(PAY);
    await shows(pages, 'ready', 'q|a');
    await pages[0].sendMessage({text: 'r'});
    const call = await approving(...pages);
    const next = await world.called(() => call.say('b').end());

    equal(transcript(world.saved), 'q|a$1b|r');
    next.say('c').end();
    await shows(pages, 'ready', 'q|a$1b|r|c');
}

module.exports = {
    'a queued question follows an approval in another window': (world) =>
        queueBehindApproval(world,
            (_, other) => world.called(() => approve(other))),

    'a queued question follows an approval in both windows': (world) =>
        queueBehindApproval(world, async (asker, other) => {
            const release = hold(world);

            approve(asker);
            await tap.until(() => world.requests[1], 'the slower approval');
            world.gate = null;
            return world.called(() => approve(other)).finally(release);
        }),
};
