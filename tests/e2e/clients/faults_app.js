// SPDX-License-Identifier: Apache-2.0
// An application on aws-amplify, for Node and for a page. It subscribes once in
// each of `modes` and records what arrives. It has no recovery code of its own.
'use strict';

async function listen({url, tokenUrl, apiKey, modes, channel}) {
    const load = globalThis.load ?? require;
    const {Amplify} = load('aws-amplify');
    const {events} = load('aws-amplify/data');
    const {decodeJWT} = load('aws-amplify/auth');
    const getTokens = async () =>
        ({accessToken: decodeJWT(await (await fetch(tokenUrl)).text())});

    Amplify.configure({API: {Events: {endpoint: `${url}/event`,
        region: 'us-east-1', defaultAuthMode: modes[0], apiKey}}},
    {Auth: {tokenProvider: {getTokens}}});
    globalThis.records = [];
    for (const authMode of modes) {
        const record = {authMode, deliveries: [], errors: []};

        globalThis.records.push(record);
        await (await events.connect(channel, {authMode})).subscribe({
            next: ({event}) =>
                record.deliveries.push({number: event.number, at: Date.now()}),
            error: (error) => record.errors.push(JSON.stringify(error)),
        }).ready;
    }
}

module.exports = {listen};

if (require.main === module) {
    globalThis.load = require('module').createRequire(
        `${process.env.clients}/x.js`);
    globalThis.WebSocket = globalThis.load('ws');
    process.on('disconnect', () => process.exit(0));
    process.on('message', () => process.send(globalThis.records));
    listen(JSON.parse(process.argv[2])).then(() => process.send('ready'));
}
