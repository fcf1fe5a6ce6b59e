// SPDX-License-Identifier: Apache-2.0
// guest.mjs URL KEY CHANNEL: a member by weir.js, which prints who is there.
import {createRequire} from 'node:module';
import {Weir} from '../../../contrib/js/weir.js';

const {WebSocket} = createRequire(`${process.env.clients}/`)('ws');
const [url, apiKey, channel] = process.argv.slice(2);

new Weir({url, apiKey, WebSocket}).subscribe(channel, {
    presence: {id: 'js', info: 7},
    onPresence: ({count, members}) =>
        console.log(`${count} ${members?.map(({id}) => id).sort() ?? 'many'}`),
    onError: () => process.exit(1),
});
