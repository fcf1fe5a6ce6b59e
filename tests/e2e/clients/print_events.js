// SPDX-License-Identifier: Apache-2.0
// Usage: print_events.js URL KEY CHANNEL
// Subscribes with weir.js, and prints a line for each thing that it reports.
'use strict';

const path = require('path');
const {createRequire} = require('module');

const WebSocket = createRequire(path.join(process.env.clients, 'x.js'))('ws');

async function main(url, apiKey, channel) {
    const {Weir} = await import('../../../contrib/js/weir.js');

    await new Weir({url, apiKey, WebSocket}).subscribe(channel, {
        onEvent: (event) => console.log('event', event),
        onGap: ({reason}) => console.log('gap', reason),
        onError: ({message}) => console.log('error', message),
    }).ready;
    console.log('ready');
}

main(...process.argv.slice(2));
