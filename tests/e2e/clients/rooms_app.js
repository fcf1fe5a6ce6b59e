// SPDX-License-Identifier: Apache-2.0
// A user of aws-amplify without recovery code: rooms_app.js URL. A line
// "CHANNEL TOKEN" on standard input makes that the session's token, and opens
// the channel. After each line, it prints what each channel has received.
'use strict';

const readline = require('readline');

const load = require('module').createRequire(`${process.env.clients}/x.js`);

globalThis.WebSocket = load('ws');
const {Amplify} = load('aws-amplify');
const {decodeJWT} = load('aws-amplify/auth');
const {events} = load('aws-amplify/data');
const received = new Map();
let token;

Amplify.configure(
    {API: {Events: {endpoint: `${process.argv[2]}/event`, region: 'us-east-1',
        defaultAuthMode: 'oidc'}}},
    {Auth: {tokenProvider: {
        getTokens: async () => ({accessToken: decodeJWT(token)})}}});

async function follow(channel) {
    const got = new Set(); // a resume may repeat events

    received.set(channel, got);
    await (await events.connect(channel)).subscribe({
        next: ({event}) => got.add(event),
        error: () => got.add('ended'),
    }).ready;
}

(async () => {
    for await (const line of readline.createInterface(process.stdin)) {
        if (line !== '') {
            token = line.split(' ')[1];
            await follow(line.split(' ')[0]);
        }
        console.log(JSON.stringify(Object.fromEntries(
            [...received].map(([channel, got]) => [channel, [...got]]))));
    }
    process.exit(0);
})();
