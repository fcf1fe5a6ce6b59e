// SPDX-License-Identifier: Apache-2.0
// outage_reader.mjs URL TOKEN CHANNEL: prints events and retries. An event that
// is a string becomes its token.
import {createRequire} from 'node:module';
import {Weir} from '../../../contrib/js/weir.js';

const {WebSocket} = createRequire(`${process.env.clients}/`)('ws');
const [url, first, channel] = process.argv.slice(2);
let token = first;
const weir = new Weir({url, apiKey: () => token, WebSocket, random: () => 0.05,
    onRetry: () => console.log('retry')});

weir.subscribe(channel, {
    onEvent(event) {
        console.log(event);
        if (typeof event === 'string') {
            token = event;
            weir.renew();
        }
    },
    onError: () => process.exit(1),
});
