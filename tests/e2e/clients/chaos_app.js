// SPDX-License-Identifier: Apache-2.0
// An application of weir.js for chaos.js. It writes the trace that
// lib/chaos_check.py reads, and checks what only the application can see.
'use strict';

const crypto = require('crypto');
const {setImmediate: turn, setTimeout: sleep} = require('timers/promises');
const {load} = require('./chaos_platform');

const EXPIRY_RETRIES = 5; // of a subscribe, in weir.js
// Of a bad network, and of nodes on an overloaded machine.
const TEMPORARY_ERRORS = ['ConnectionLost', 'ConnectionTimeout',
    'PublishTimeout', 'ServiceUnavailable', 'ServiceUnavailableException',
    'HandlerExecutionError'];

function sign(secret, user, lifeS) {
    const iat = Math.floor(Date.now() / 1000);
    // By the node's clock, such a token can expire within the second of `iat`.
    const jti = lifeS === 1 ? crypto.randomUUID() : '';
    const claims = {iss: 'app', sub: `${user}`, iat, exp: iat + lifeS, jti};
    const text = [{alg: 'HS256'}, claims].map((it) =>
        Buffer.from(JSON.stringify(it)).toString('base64url')).join('.');

    return `${text}.${
        crypto.createHmac('sha256', secret).update(text).digest('base64url')}`;
}

function eventId(message) {
    return message?.events && JSON.parse(message.events[0])?.id;
}

class TokenError extends Error {}

class App {
    count = 0;
    calls = new Set(); // the names of promises that have not settled
    readers = new Set(); // that are open
    hooks = {}; // what the next call of each callback does besides
    mood = 'good'; // of the token function
    lifeS = 3; // of a token
    user = 1;
    firstUser = 1; // at the last close() or renew()
    userKnown = false; // the client has connected since the last close()
    subscribeErrors = 0;
    toRefuse = new Set(); // events whose next message gets an expired token
    closes = 0;
    closed = false; // and not opened again
    idle = false; // closed, and no call made since
    healed = false;
    faulty = false;

    constructor(contrib, plan, options) {
        this.plan = plan;
        this.has = plan.has;
        this.platform = load(contrib, `seed-${plan.seed}/weir.js`, {
            use: (what) => this.use(what),
            log: (text) => this.note('log', {text}),
            send: (message) => this.sent(message),
            refusal: ({type, id, errors: [error]}, request) => {
                this.subscribeErrors += type === 'subscribe_error';
                this.note('refusal', {kind: error.errorType, of: type, id,
                    event: eventId(request), text: error.message});
            },
        });
        this.weir = new this.platform.Weir({
            ...options,
            urls: plan.urls,
            apiKey: () => this.token(),
            onState: (state, {error}) => {
                this.note('state', {kind: state, why: error?.message});
                this.check(!this.closed || state === 'closed',
                    `the state became ${state} after close()`);
                this.userKnown ||= state === 'open';
                this.hook(state);
            },
            onRetry: () => {
                this.use('onRetry');
                this.hook('onRetry');
            },
        });
    }

    note(type, members) {
        console.log(JSON.stringify({seed: this.plan.seed, type, ...members}));
    }

    check(condition, text) {
        if (!condition) {
            this.faulty = true;
            this.note('wrong', {text});
        }
    }

    use(what) {
        this.check(!this.idle, `after close(), it used ${what}`);
    }

    sent(message) {
        const {type, id} = message;

        this.use(`its socket for ${type}`);
        this.check(!this.closed || type !== 'subscribe',
            'it subscribed after close()');
        this.note('send', {of: type, id, event: eventId(message)});
        if (this.toRefuse.delete(eventId(message))) {
            message.authorization.authorization =
                sign(this.plan.secret, this.user, -3600);
        }
    }

    hook(name) {
        const action = this.hooks[name];

        if (action && !this.healed) {
            delete this.hooks[name];
            this.note('inside', {callback: name});
            action();
        }
    }

    token() {
        const {mood, user} = this;
        const brief = this.has.expiry && !this.healed;
        const token = sign(this.plan.secret, user, brief ? this.lifeS : 3600);

        this.use('the token function');
        this.note('token', {kind: mood, user});
        this.hook('apiKey');
        if (mood === 'throws') {
            throw new TokenError('no token');
        }
        return mood === 'hangs' ? new Promise(() => {})
            : mood === 'slow' ? sleep(1200, token)
                : mood === 'empty' ? undefined : token;
    }

    // Reads from a node, without the client and the proxies.
    async direct(path) {
        const response = await fetch(this.plan.direct + path, {headers:
            {authorization: sign(this.plan.secret, 0, 3600)}});

        return response.json();
    }

    // An error is permitted only if this run has given a reason for it.
    failed(name, error, permitted) {
        const kind = error?.errorType ?? error?.name ?? error;
        const reasons = {
            ApiKeyError: this.has.tokenFaults,
            // `refused` marks a failure of the first connection.
            UnauthorizedException: this.has.expiry && (this.calls.has(name) ||
                error?.refused || this.subscribeErrors > EXPIRY_RETRIES),
            UserChanged: this.has.users,
        };

        this.note('error', {call: name, kind, text: error?.message});
        this.check(permitted || reasons[kind] || error instanceof TokenError,
            `${name} failed with ${kind}: ${error?.stack}`);
    }

    // Resolves to the call's result, or to undefined if it fails.
    async call(name, action, mayClose = () => false) {
        const {closes} = this;

        this.idle = false;
        this.calls.add(name);
        try {
            return await action();
        } catch (error) {
            const type = error?.errorType;

            this.failed(name, error, TEMPORARY_ERRORS.includes(type) ||
                error?.status >= 500 || error === 'cancelled' ||
                type === 'Closed' && (closes !== this.closes || mayClose()));
            return undefined;
        } finally {
            this.calls.delete(name);
        }
    }

    simply(method, ...words) {
        const name = `c${++this.count}`;

        this.note('call', {kind: method, name});
        this.closed &&= method !== 'connect';
        return this.call(name, () => this.weir[method](...words));
    }

    renew() {
        const {user} = this;
        const name = `c${++this.count}`;

        this.note('call', {kind: 'renew', name});
        this.call(name, async () => {
            await this.weir.renew();
            this.firstUser = Math.max(this.firstUser, user);
        });
    }

    // Until the client asks for a token, it cannot know of a new user. So an
    // event may be an earlier user's, but never a later one's.
    publish(channel, options, size = 0) {
        const id = `e${++this.count}`;

        // The node refuses this one, but would accept those behind it.
        if (this.has.expiry && !this.healed && this.count % 7 === 0) {
            this.toRefuse.add(id);
        }
        this.note('publish', {id, channel, ...options,
            queue: options.transport === 'http' ? undefined : this.closes});
        this.note('owner', {id, users: Array.from(
            {length: this.user - this.firstUser + 1},
            (_, i) => this.firstUser + i)});
        return this.call(id, async () => {
            const {successful, dropped} = await this.weir.publish(channel,
                {id, last: this.healed, pad: '\u00e9'.repeat(size)}, options);

            this.check(dropped ? options.replace : successful.length === 1,
                `${id} resolved without an acknowledgement`);
            this.note(dropped ? 'dropped' : 'acked',
                {id, identifiers: successful.map((it) => it.identifier)});
            return true;
        });
    }

    history(channel, signal) {
        const reader = `r${++this.count}`;

        this.note('subscribe', {reader, channels: [channel], all: true});
        this.call(reader, async () => {
            const page = await this.weir.history(channel, {limit: 10, signal});

            for (const {event: {id}, identifier} of page.events) {
                this.note('event', {reader, channel, id, identifier});
            }
        });
    }

    // `start` gets a function that wraps the reader's callbacks.
    open(reader, start) {
        const listen = (name, body) => ({[name]: (...words) => {
            this.check(!reader.stopped,
                `${name} of ${reader.name} ran after ${reader.stopped}`);
            body?.(...words);
            this.hook(name);
        }});

        this.closed = false;
        this.readers.add(reader);
        this.call(reader.name, async () => {
            reader.handle = start(listen, {
                ...listen('onState'),
                ...listen('onLive'),
                ...listen('onGap', ({reason}) =>
                    this.check(false, `${reader.name} has a gap: ${reason}`)),
                ...listen('onError', (error) => {
                    this.failed(reader.name, error, false);
                    if (reader.handle.closed) {
                        this.readers.delete(reader);
                    }
                }),
            });
            await reader.handle.ready;
            this.note('ready', {reader: reader.name});
        }, () => reader.stopped);
    }

    subscribe(pattern, {all, batch, present, iterateMs}) {
        const name = `r${++this.count}`;
        const channels = this.plan.channels
            .filter((it) => it.startsWith(pattern.replace('*', '')));
        const reader = {name, present, info: 0, awaited: new Set(channels)};
        const take = (events, {channel, identifier = null}) => {
            for (const {id, last} of [events].flat()) {
                this.note('event', {reader: name, channel, id, identifier});
                if (last) {
                    reader.awaited.delete(channel);
                }
            }
        };

        this.note('subscribe', {reader: name, channels, all, batch, present});
        this.open(reader, (listen, common) => this.weir.subscribe(pattern, {
            ...common,
            batch,
            replay: all ? {all} : undefined,
            ...iterateMs === undefined && listen('onEvent', take),
            ...present && {presence: {id: name, info: {n: 0}},
                ...listen('onPresence', (it) => reader.members = it.members)},
        }));
        if (iterateMs !== undefined) {
            this.iterate(reader, take, iterateMs);
        }
    }

    async iterate(reader, take, pauseMs) {
        const name = `the loop of ${reader.name}`;

        this.calls.add(name);
        try {
            for await (const item of reader.handle) {
                take(item.event ?? [], item);
                this.calls.delete(name);
                await sleep(this.healed ? 0 : pauseMs);
                this.calls.add(name);
            }
            this.check(reader.stopped, `${name} ended without a reason`);
        } catch (error) {
            this.failed(name, error, false);
        }
        this.calls.delete(name);
    }

    latest() {
        const reader = {name: `r${++this.count}`};

        this.note('latest', {reader: reader.name});
        this.open(reader, (listen, common) => this.weir.latest(
            `${this.plan.values}/*`, {...common, ...listen('onChange')}));
    }

    unsubscribe(reader) {
        this.readers.delete(reader);
        reader.handle.unsubscribe();
        reader.stopped = 'unsubscribe()';
    }

    // A callback may use the client again before close() has returned.
    async close(logsOut) {
        const [readers, calls] = [[...this.readers], [...this.calls]];
        const {count} = this;

        this.firstUser = this.user += logsOut ? 1 : 0;
        this.note('close', {user: this.user});
        this.closes++;
        this.closed = true;
        this.userKnown = false;
        this.readers.clear();
        this.weir.close();
        readers.forEach((reader) => reader.stopped = 'close()');
        this.idle ||= count === this.count;
        await turn();
        const left = [...calls.filter((name) => this.calls.has(name)),
            ...this.idle ? this.platform.held() : []];

        this.check(left.length === 0, `close() has left ${left.join(', ')}`);
    }
}

module.exports = {App};
