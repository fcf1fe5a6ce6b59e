// SPDX-License-Identifier: Apache-2.0
// A reader for gaps.test: quiet_reader.js URL CHANNEL. It prints each event and
// gap.
'use strict';

const path = require('path');
const {createRequire} = require('module');

const installed = createRequire(path.join(process.env.clients, 'package.json'));
const [url, channel] = process.argv.slice(2);

import('../../../contrib/js/weir.js').then(async ({Weir}) => {
    const weir = new Weir({url, apiKey: process.env.WEIR_API_KEY,
        WebSocket: installed('ws')});

    for await (const item of weir.subscribe(channel)) {
        console.log(JSON.stringify(item));
    }
});
