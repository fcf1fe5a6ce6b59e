// SPDX-License-Identifier: Apache-2.0
// A reader for isolation.test, which prints like `weir sub --raw --all`:
// isolation_reader.js URL,... CHANNEL
// It publishes each line of its input.
'use strict';

const path = require('path');
const readline = require('readline');
const {createRequire} = require('module');

const installed = createRequire(path.join(process.env.clients, 'package.json'));
const [urls, channel] = process.argv.slice(2);

import('../../../contrib/js/weir.js').then(async ({Weir}) => {
    const weir = new Weir({urls: urls.split(','), urlOrder: 'listed',
        apiKey: process.env.WEIR_API_KEY, WebSocket: installed('ws'),
        onState: (state) => console.error(`state ${state}`),
        onIsolated: () => console.error(
            weir.isolated ? 'may be delayed' : 'no longer delayed')});

    weir.subscribe(channel,
        {replay: {all: true}, onEvent: (event) => console.log(event)});
    for await (const line of readline.createInterface(process.stdin)) {
        await weir.publish(channel, JSON.parse(line));
    }
});
