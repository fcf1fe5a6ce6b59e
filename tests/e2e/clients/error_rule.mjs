// SPDX-License-Identifier: Apache-2.0
// The JavaScript clients, for error_rule.test. Each line of input names a call,
// and gets a line with null or the error's message. `start` makes a new client.
import {createRequire} from 'node:module';
import {createInterface} from 'node:readline';

import {WeirEventSource} from '../../../contrib/js/stream.js';
import {Weir} from '../../../contrib/js/weir.js';

const {clients, WEIR_URL: url, WEIR_API_KEY: apiKey} = process.env;
const WebSocket = createRequire(`${clients}/package.json`)('ws');
const SOCKET_TRIES = 3; // it would never give up
let weir;
let reader;
let wanted;

function arrival(event) {
    return new Promise((resolve, reject) => wanted = {event, resolve, reject});
}

function got(event) {
    if (event === wanted.event) {
        wanted.resolve();
    }
}

const calls = {
    start() {
        weir?.close();
        reader?.close?.();
        reader = undefined;
        weir = new Weir({urls: url.split(','), urlOrder: 'listed', apiKey,
            WebSocket,
            onRetry(error, {operation, attempt}) {
                if (operation === 'connect' && attempt === SOCKET_TRIES) {
                    weir.close();
                    wanted.reject(error);
                }
            }});
    },
    publish: ({channel, event}) =>
        weir.publish(channel, event, {transport: 'http'}),
    read: ({channel}) => weir.history(channel),
    subscribe({channel, event}) {
        reader ??= weir.subscribe(channel,
            {replay: {all: true}, onEvent: got, onError() {}});
        return arrival(event);
    },
    stream({channel, event, token}) {
        if (reader?.readyState === WeirEventSource.CLOSED) {
            throw reader.error;
        }
        reader ??= new WeirEventSource(
            `${url}/event/stream?channel=${channel}&all=true&token=${token}`);
        reader.onmessage = ({data}) => got(JSON.parse(data).event);
        reader.onerror = (error) => {
            reader.error = error;
            if (reader.readyState === WeirEventSource.CLOSED) {
                wanted.reject(error);
            }
        };
        return arrival(event);
    },
};

for await (const line of createInterface(process.stdin)) {
    const request = JSON.parse(line);

    try {
        await calls[request.call](request);
        console.log('null');
    } catch (error) {
        console.log(JSON.stringify(error.message));
    }
}
