// SPDX-License-Identifier: Apache-2.0
// The users of drill.test: drill_users.js SETTINGS, a JSON object with `proxy`,
// `nodes`, `key`, `readKey` and `jwt`. The readers connect at once. The first
// line of input starts the publishers, and the second one stops them.
//
// Each line of output is [SECONDS, USER, WHAT, EVENT, DETAIL], with the time of
// the monotonic clock. A publisher reports "sent", and then "acknowledged" or
// "failed". A reader reports "ready", "received" and "broken", and "moved"
// when the connection that has its subscription ends.
'use strict';

const https = require('https');
const readline = require('readline');
const load = require('module').createRequire(`${process.env.clients}/x.js`);

const {proxy, nodes, key, readKey, jwt} = JSON.parse(process.argv[2]);
const WebSocket = load('ws');
const agent = new https.Agent({keepAlive: true});
const CHANNELS = '/default/*';
const REOPEN_MS = 3000;

function report(user, what, event = null, detail = '') {
    console.log(JSON.stringify([Number(process.hrtime.bigint()) / 1e9, user,
        what, event, String(detail).slice(0, 200)]));
}

// A WebSocket class that reports the user's moves. A connection that never had
// a subscription, such as a refused one, does not count.
function watchedSocket(user) {
    return class extends WebSocket {
        #subscribed = false;

        constructor(...parameters) {
            super(...parameters);
            this.on('message', (data) => {
                this.#subscribed ||= this.readyState === WebSocket.OPEN &&
                    data.includes('"subscribe_success"');
            });
            this.on('close', () => this.#end());
        }

        // The event "close" waits for the node, which may not respond.
        close(...parameters) {
            this.#end();
            super.close(...parameters);
        }

        #end() {
            if (this.#subscribed) {
                report(user, 'moved');
            }
            this.#subscribed = false;
        }
    };
}

// weir.js connects to the nodes themselves, and prefers the first.
function connect(Weir, apiKey, Socket = WebSocket) {
    return new Weir({urls: nodes, urlOrder: 'listed', apiKey, WebSocket: Socket,
        onIsolated() {}, onRetry() {}});
}

async function readWithWeir(user, client, channel) {
    await client.subscribe(channel, {
        onEvent: (event) => report(user, 'received', event),
        onGap: (gap) => report(user, 'broken', null, `gap: ${gap.reason}`),
        onError: (error) => report(user, 'broken', null, error),
    }).ready;
    report(user, 'ready');
}

async function readWithAmplify(user) {
    globalThis.WebSocket = watchedSocket(user);
    load('aws-amplify').Amplify.configure({API: {Events: {
        endpoint: `${proxy}/event`, region: 'us-east-1',
        defaultAuthMode: 'apiKey', apiKey: key}}});
    const channel = await load('aws-amplify/data').events.connect(CHANNELS);

    await channel.subscribe({
        next: ({event}) => report(user, 'received', event),
        error: (error) => report(user, 'broken', null, JSON.stringify(error)),
    }).ready;
    report(user, 'ready');
}

// An error status ends an EventSource, so the manual tells a page to open
// another one with the last cursor.
function readStream(user, after = '') {
    const {EventSource} = load('undici');
    const source = new EventSource(`${proxy}/event/stream?channel=${CHANNELS}` +
        `&token=${readKey}${after && `&after=${after}`}`);
    let cursor = after;
    let open = false;

    source.onopen = () => {
        open = true;
        report(user, 'ready');
    };
    source.onmessage = ({data, lastEventId}) => {
        cursor = lastEventId;
        report(user, 'received', JSON.parse(data).event);
    };
    source.addEventListener('gap',
        ({data}) => report(user, 'broken', null, `gap: ${data}`));
    source.onerror = () => {
        if (open) {
            report(user, 'moved');
        }
        open = false;
        if (source.readyState === EventSource.CLOSED) {
            source.onerror = null;
            setTimeout(() => readStream(user, cursor), REOPEN_MS);
        }
    };
}

// One request through the proxy, with no retry and no timeout.
function post(channel, event, headers = {'x-api-key': key}) {
    return new Promise((resolve, reject) => {
        const options = {method: 'POST', agent, headers};
        const request = https.request(`${proxy}/event`, options, (response) => {
            let body = '';

            response.on('data', (part) => body += part);
            response.on('error', reject);
            response.on('end', () => {
                if (response.statusCode === 200 &&
                    JSON.parse(body).successful.length === 1) {
                    resolve();
                } else {
                    reject(new Error(`${response.statusCode} ${body}`));
                }
            });
        });

        request.on('error', reject);
        request.end(JSON.stringify({channel, events: [JSON.stringify(event)]}));
    });
}

// A publish does not wait for the one before it. Returns the timer.
function publishEvery(ms, user, publish) {
    let number = 0;

    return setInterval(() => {
        const event = `${user} ${number++}`;

        report(user, 'sent', event);
        publish(event).then(() => report(user, 'acknowledged', event),
            (error) => report(user, 'failed', event, error));
    }, ms);
}

// The periods differ, so that no user meets the same node every time.
function startPublishers(Weir, client) {
    return [
        publishEvery(530, 'http', (event) => post('/default/http', event)),
        publishEvery(1000, 'weir.js',
            (event) => client.publish('/default/socket', event)),
        publishEvery(930, 'handler', (event) => post('/handled/a', event)),
        publishEvery(1070, 'engine', (event) => post('/orders/a', event)),
        // Each token is new, so no node has a decision for it.
        publishEvery(1130, 'authorizer', (event) => post('/default/token',
            event, {authorization: `t-${event.replace(' ', '-')}`})),
        publishEvery(2000, 'login', (event) => {
            const visitor = connect(Weir, jwt);

            return visitor.publish('/default/login', event)
                .finally(() => visitor.close());
        }),
    ];
}

async function main() {
    const {Weir} = await import('../../../contrib/js/weir.js');
    const client = connect(Weir, key, watchedSocket('source'));
    let timers = null;

    readWithWeir('source', client, '/orders/*');
    readWithWeir('listener', connect(Weir, key, watchedSocket('listener')),
        CHANNELS);
    readWithAmplify('amplify');
    readStream('stream');
    readline.createInterface(process.stdin).on('line', () => {
        timers?.forEach(clearInterval);
        timers ??= startPublishers(Weir, client);
    }).on('close', () => process.exit(0));
}

main();
