// SPDX-License-Identifier: Apache-2.0
// A user who reads channels with both aws-amplify and weir.js, and has no
// recovery code: member_app.js URL TOKEN CHANNEL... For each line of standard
// input, it prints what each library has received on each channel.
'use strict';

const readline = require('readline');

const load = require('module').createRequire(`${process.env.clients}/x.js`);

globalThis.WebSocket = load('ws');
const {Amplify} = load('aws-amplify');
const {events} = load('aws-amplify/data');
const [url, authToken, ...channels] = process.argv.slice(2);
const state = {};

async function follow(weir, channel) {
    const [theirs, ours] = state[channel] = [[], []];

    await (await events.connect(channel, {authToken})).subscribe({
        next: ({event}) => theirs.push(event),
        error: () => theirs.push('ended'),
    }, {authToken}).ready;
    (async () => {
        for await (const item of weir.subscribe(channel)) {
            ours.push(item.event);
        }
    })().catch(() => ours.push('ended'));
}

import('../../../contrib/js/weir.js').then(async ({Weir}) => {
    const weir = new Weir({url, apiKey: authToken});

    Amplify.configure({API: {Events: {endpoint: `${url}/event`,
        region: 'us-east-1', defaultAuthMode: 'lambda'}}});
    for (const channel of channels) {
        await follow(weir, channel);
    }
    readline.createInterface(process.stdin)
        .on('line', () => console.log(JSON.stringify(state)))
        .on('close', () => process.exit(0));
});
