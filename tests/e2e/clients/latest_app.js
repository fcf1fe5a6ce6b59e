// SPDX-License-Identifier: Apache-2.0
// A dashboard on aws-amplify, which folds its events into maps and has no
// recovery code: latest_app.js URL KEY. Each line of standard input is a JSON
// list of channels that feed one more map, or is empty. The response to either
// is a line with all maps, the errors and the highest serial number so far.
'use strict';

const readline = require('readline');

const load = require('module').createRequire(`${process.env.clients}/x.js`);

globalThis.WebSocket = load('ws');
const {Amplify} = load('aws-amplify');
const {events} = load('aws-amplify/data');
const [url, apiKey] = process.argv.slice(2);
const state = {maps: [], errors: [], serial: 0};

// aws-amplify does not pass on an event's channel. Under a wildcard, the value
// must name it, and so must a removal. A node that catches up may send null for
// a removed value. The removal follows, so the map is right without a new
// snapshot, which could hide a lost update.
async function follow(channel, map) {
    await (await events.connect(channel)).subscribe({
        next({event}) {
            const key = channel.endsWith('*') ? event?.channel : channel;

            state.serial = Math.max(state.serial, event?.serial ?? 0);
            if (event === null || event.removed) {
                delete map[key];
            } else {
                map[key] = event.serial;
            }
        },
        error: (error) => state.errors.push(JSON.stringify(error)),
    }).ready;
}

(async () => {
    Amplify.configure({API: {Events: {endpoint: `${url}/event`,
        region: 'us-east-1', defaultAuthMode: 'apiKey', apiKey}}});
    for await (const line of readline.createInterface(process.stdin)) {
        if (line) {
            const map = {};

            state.maps.push(map);
            for (const channel of JSON.parse(line)) {
                await follow(channel, map);
            }
        }
        console.log(JSON.stringify(state));
    }
    process.exit(0);
})();
