// SPDX-License-Identifier: Apache-2.0
// inbox_reader.js URL KEY: for each line "amplify|weir CHANNEL" of its input,
// it subscribes with that library and prints "ready". It prints each event too.
// The other first words are uses of weir.js that must not confirm.
'use strict';

const load = require('module').createRequire(`${process.env.clients}/x.js`);
const readline = require('readline');

globalThis.WebSocket = load('ws');

async function main(url, apiKey) {
    const {Weir} = await import('../../../contrib/js/weir.js');
    const {events} = load('aws-amplify/data');
    const weir = new Weir({url, apiKey});
    const next = ({event}) => console.log(event);

    async function read(items) {
        for await (const item of items) {
            next(item);
        }
    }
    load('aws-amplify').Amplify.configure({API: {Events: {
        endpoint: `${url}/event`, region: 'us-east-1',
        defaultAuthMode: 'apiKey', apiKey,
    }}});
    for await (const line of readline.createInterface({input: process.stdin})) {
        const [library, channel] = line.split(' ');

        if (library === 'amplify') {
            await (await events.connect(channel)).subscribe({next}).ready;
        } else if (library === 'presence') {
            await weir.subscribe(channel, {onPresence() {}}).ready;
        } else if (library === 'observer') {
            await weir.subscribe(channel,
                {confirm: false, onEvent: (event) => next({event})}).ready;
        } else if (library === 'pauses') {
            const items = weir.subscribe(channel, {
                replay: {all: true},
                onEvent: () => items.pause(),
            });

            await items.ready;
        } else {
            const items =
                weir.subscribe(channel, {replay: {all: true}, until: 'end'});

            read(items);
            await items.ready;
        }
        console.log('ready');
    }
    process.exit(0);
}

main(...process.argv.slice(2));
