// SPDX-License-Identifier: Apache-2.0
// many_rooms.js URL TOKEN COUNT CA: a tab of aws-amplify that opens so many
// rooms at once, and prints each event.
'use strict';

const load = require('module').createRequire(`${process.env.clients}/x.js`);

const [url, token, count, caFile] = process.argv.slice(2);
const ca = require('fs').readFileSync(caFile);

globalThis.WebSocket = class extends load('ws') {
    constructor(address, protocols) {
        super(address, protocols, {ca});
    }
};
const {Amplify} = load('aws-amplify');
const {decodeJWT} = load('aws-amplify/auth');
const {events} = load('aws-amplify/data');

Amplify.configure(
    {API: {Events: {endpoint: `${url}/event`, region: 'us-east-1',
        defaultAuthMode: 'oidc'}}},
    {Auth: {tokenProvider: {
        getTokens: async () => ({accessToken: decodeJWT(token)})}}});

for (let room = 0; room < Number(count); room++) {
    events.connect(`/default/r${room}`).then((channel) => channel.subscribe({
        next: ({event}) => console.log(event),
        error: () => console.log('ended'),
    }));
}
