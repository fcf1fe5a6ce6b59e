// SPDX-License-Identifier: Apache-2.0
// A copy of weir.js whose timers, sockets, requests and page listeners are
// real, but recorded. Many copies can then run in one process, and each can be
// asked what it still holds.
'use strict';

const fs = require('fs');
const path = require('path');
const vm = require('vm');
const {createRequire} = require('module');

const WebSocket = createRequire(path.join(process.env.clients, 'x.js'))('ws');

function timers(held, on) {
    const starter = (start) => (callback, ms, ...rest) => {
        const timer = start(() => {
            on.use(held.get(timer));
            if (start === setTimeout) {
                held.delete(timer);
            }
            callback(...rest);
        }, ms);

        held.set(timer, `a timer of ${ms} ms for ${
            String(callback).replace(/\s+/g, ' ').slice(0, 60)}`);
        return timer;
    };
    const clear = (timer) => {
        held.delete(timer);
        clearTimeout(timer);
    };

    return {
        setTimeout: starter(setTimeout),
        setInterval: starter(setInterval),
        clearTimeout: clear,
        clearInterval: clear,
    };
}

function network(held, on) {
    return {
        WebSocket: class extends WebSocket {
            #sent = new Map();

            constructor(url, protocols) {
                super(url, protocols, {perMessageDeflate: false});
                held.set(this, 'a socket');
                on.use('a socket');
                this.on('close', () => held.delete(this));
                this.on('message', (data) => {
                    const message = JSON.parse(data);

                    if (message.errors) {
                        on.refusal(message, this.#sent.get(message.id));
                    }
                });
            }

            send(text) {
                const message = JSON.parse(text);

                this.#sent.set(message.id, message);
                on.send(message);
                super.send(JSON.stringify(message));
            }

            close(...words) {
                held.delete(this);
                super.close(...words);
            }

            terminate() {
                held.delete(this);
                super.terminate();
            }
        },
        fetch(url, options) {
            const release = () => held.delete(options);

            held.set(options, 'a request');
            on.use('a request');
            options.signal?.addEventListener('abort', release);
            return fetch(url, options).finally(release);
        },
    };
}

function page(listeners) {
    const target = {
        addEventListener(name, listener) {
            (listeners[name] ??= new Set()).add(listener);
        },
        removeEventListener: (name, it) => listeners[name]?.delete(it),
    };

    return {...target, document: {...target, visibilityState: 'visible'}};
}

// `on` has use(what), send(message), refusal(response, request) and log(text).
// send() may change the message.
function load(contrib, filename, on) {
    const held = new Map();
    const listeners = {};
    const log = (...words) => on.log(words.join(' '));
    const scope = {...timers(held, on), ...network(held, on),
        ...page(listeners), console: {warn: log, error: log}};
    const source = fs.readFileSync(path.join(contrib, 'js/weir.js'), 'utf8')
        .replace(/^export (default )?/gm, '');

    scope.globalThis = {...scope, process, performance};
    return {
        ...vm.compileFunction(
            `'use strict';${source}\nreturn {Weir, WeirError};`,
            Object.keys(scope), {filename})(...Object.values(scope)),
        dispatch(type) {
            [...listeners[type] ?? []].forEach((listener) => listener({type}));
        },
        held: () => [...held.values(), ...Object.keys(listeners)
            .filter((name) => listeners[name].size > 0)
            .map((name) => `a listener for ${name}`)],
    };
}

module.exports = {load};
