// SPDX-License-Identifier: Apache-2.0
// The operations that use HTTP, and their retries.
/** @import * as api from '../weir.js' */
/** @import {Context} from './client.js' */
/** @import {PublishBody} from './publisher.js' */
/** @import {Timer} from './time.js' */
import {checkOptions} from '../options.js';
import {explainSize, readToken, shown} from './credentials.js';
import {SMALL_BYTES, position} from './encoding.js';
import {WeirError, explain, userChanged, wrap} from './errors.js';
import {Filter} from './filter.js';
import {OPTIONS} from './option_names.js';
import {Holds, readRetryAfter} from './retry_after.js';
import {HOPS_MAX, Route, isReferral} from './routing.js';
import {FIRST_RETRY_MS, PROBE_TIMEOUT_MS, RETRY_MS_MAX, TICK_MS,
    WAITING_PROBE_MS, abortable, later, pause} from './time.js';

const REQUEST_TIMEOUT_MS = 15000;
const FIRST_TRY_MS = 10000 - FIRST_RETRY_MS; // the second starts within 10 s
const BROWSER_SOCKETS = 6; // to one host; further requests wait
const ERASE_TIMEOUT_MS = 30000; // a frozen node delays each of its steps
const ERASE_IDENTIFIERS_MAX = 100;
// A proxy refuses the user or the request's size, and would do so again.
const REFUSALS = [401, 403, 413, 414, 431];
/** @type {Record<string, string>} A list that weir's result always has. */
const RESULT_LISTS = {publish: 'failed', history: 'events'};

/**
 * @typedef {object} HttpRequest
 * @property {'publish' | 'history' | 'erase' | 'recheck'} operation
 * @property {string} channel
 * @property {string} path
 * @property {string} method
 * @property {Partial<PublishBody>} [body]
 * @property {number} timeoutMs For one try.
 * @property {number} [firstMs] For the first, to leave a dead node soon.
 * @property {boolean} [probe] The first ends early if the node ignores a probe.
 *     A timer alone would run a slow handler twice.
 * @property {number} [allMs] For all tries.
 *
 * @typedef {HttpRequest & {signal: AbortSignal, user: string | null,
 *     retries: number, lateKey: Promise<string> | null,
 *     hasOtherUrl?: boolean}} RunningRequest
 */

/**
 * Returns null for a text that is not JSON, unless it is the beginning of an
 * object: then the connection has ended early.
 * @param {string} text
 */
function parseResult(text) {
    try {
        return JSON.parse(text);
    } catch (error) {
        if (text.startsWith('{')) {
            throw error;
        }
        return null;
    }
}

// Sends HTTP requests to each node in turn, and again when that does no harm.
export class Http {
    #client;
    /** @type {Set<AbortController>} */
    #requests = new Set();
    /** @type {Map<string, Promise<boolean>>} */
    #probes = new Map();
    publishes = 0;
    worked = false; // a request or a WebSocket of the client has succeeded

    /**
     * `failed` gets a URL that is down.
     * @param {Context & {failed(url: string): void}} client
     */
    constructor(client) {
        this.#client = client;
    }

    /** @param {WeirError} why */
    abort(why) {
        this.#requests.forEach((request) => request.abort(why));
    }

    /** @param {PublishBody} body */
    publish(body) {
        const allMs = this.#client.options.publishTimeoutMs || Infinity;
        const probe = body.idempotencyKeys && allMs >= 2 * REQUEST_TIMEOUT_MS &&
            body.events.every(({length}) => length <= SMALL_BYTES);

        this.publishes++;
        return this.request({operation: 'publish', channel: body.channel,
            method: 'POST', path: '/event', body, timeoutMs: REQUEST_TIMEOUT_MS,
            allMs, probe,
        }).finally(() => this.publishes--);
    }

    /**
     * @param {string} channel
     * @param {api.HistoryOptions} [options]
     * @returns {Promise<api.HistoryPage>}
     */
    async history(channel, options) {
        checkOptions('history()', options, OPTIONS.history);
        const {signal, filter: option, ...query} = options ?? {};
        const filter = Filter.of(option);
        const search = new URLSearchParams({channel,
            ...Object.fromEntries(position(query)),
            ...filter && {filter: JSON.stringify(filter)}});
        const waitMs = 1000 * Math.max(0, Number(search.get('wait')) || 0);

        return this.request({operation: 'history', channel,
            method: 'GET', path: `/event?${search}`,
            firstMs: FIRST_TRY_MS + waitMs,
            timeoutMs: REQUEST_TIMEOUT_MS + waitMs}, signal || undefined);
    }

    /**
     * A second argument that is undefined or empty never means all events.
     * @param {string} channel
     * @param {[identifiers?: readonly string[]]} rest
     * @returns {Promise<api.Erasure>}
     */
    erase(channel, ...rest) {
        const [identifiers] = rest;

        if (typeof channel !== 'string') {
            throw new TypeError('weir: the channel is not a string');
        }
        if (rest.length > 0 && !(Array.isArray(identifiers) &&
            identifiers.length > 0 &&
            identifiers.length <= ERASE_IDENTIFIERS_MAX)) {
            throw new TypeError('weir: pass an array of 1 to ' +
                `${ERASE_IDENTIFIERS_MAX} identifiers, or no second argument ` +
                'to erase the whole channel');
        }
        const search = new URLSearchParams({channel});

        for (const identifier of identifiers ?? []) {
            search.append('identifier', identifier);
        }
        return this.request({operation: 'erase', channel,
            method: 'DELETE', path: `/event?${search}`,
            timeoutMs: ERASE_TIMEOUT_MS});
    }

    /**
     * @param {api.RecheckTarget} target
     * @returns {Promise<api.RecheckResult>}
     */
    recheck(target) {
        if (target?.user === undefined && target?.channel === undefined) {
            throw new TypeError('weir: pass {user}, {channel} or both');
        }
        checkOptions('recheck()', target, OPTIONS.recheck);
        return this.request({operation: 'recheck',
            channel: target.channel ?? '*', method: 'POST',
            path: '/event/recheck', body: {...target},
            timeoutMs: ERASE_TIMEOUT_MS});
    }

    /**
     * @param {HttpRequest} request
     * @param {AbortSignal} [signal]
     */
    async request(request, signal) {
        const abort = new AbortController();
        const cancel = () => abort.abort(signal?.reason);

        signal?.throwIfAborted();
        signal?.addEventListener('abort', cancel);
        this.#requests.add(abort);
        try {
            return await this.#retry({...request, signal: abort.signal,
                user: null, retries: 0, lateKey: null});
        } finally {
            signal?.removeEventListener('abort', cancel);
            this.#requests.delete(abort);
        }
    }

    /** @param {RunningRequest} request */
    async #retry(request) {
        const {options, credentials, reporter, random} = this.#client;
        const {operation, channel, body, timeoutMs, signal} = request;
        const end = Date.now() + (request.allMs ?? timeoutMs * 2);
        const urls = this.#client.urls();
        const route = new Route();
        const holds = new Holds();
        let node = 0;
        const next = () => route.left[0] ?? urls[node];
        const heldMs = () => holds.leftMs(next());

        for (let attempt = 0; ;) {
            const url = next();
            let error;

            request.hasOtherUrl = attempt + 1 < urls.length;
            try {
                return await this.#ask(url, request,
                    Math.max(1, Math.min(timeoutMs, end - Date.now())));
            } catch (thrown) {
                error = /** @type {WeirError} */ (thrown);
            }
            signal.throwIfAborted();
            holds.add(url, error);
            if (isReferral(error, options)) {
                if (!route.refer(error, url, random()) ||
                    route.hops >= HOPS_MAX || Date.now() + heldMs() > end) {
                    throw error;
                }
                if (route.mustPause || heldMs() > 0) {
                    await pause(heldMs() + route.pauseMs(random()), signal);
                }
                continue;
            }
            if (!request.lateKey) {
                node = holds.earliest(urls,
                    route.left.length === 0 ? node + 1 : node);
                route.failed(url);
                if (error.again) {
                    this.#client.failed(url);
                }
            }
            if (error.status === 401 && credentials.mayRetry(request, error)) {
                continue;
            }
            const delay = heldMs() + random() *
                Math.min(RETRY_MS_MAX, FIRST_RETRY_MS * 2 ** attempt++);
            // A try that got no key in time has sent nothing.
            const harmless = !body || body.idempotencyKeys || request.lateKey ||
                operation === 'recheck';

            if (!harmless || !error.again || Date.now() + delay > end) {
                throw explain(error, channel);
            }
            reporter.retry(error, {operation, channel, attempt});
            await pause(delay, signal);
        }
    }

    /**
     * A write belongs to the user of its first try. If that try gets no token,
     * as after a logout, it belongs to the user before.
     * @param {RunningRequest} request
     * @param {AbortSignal} signal
     */
    async #key(request, signal) {
        const {credentials} = this.#client;
        const {lastUser} = credentials;
        const earlier = request.lateKey;
        /** @param {Promise<string>} result */
        const late = (result) => {
            if (!signal.aborted) {
                request.lateKey = result;
            }
        };

        request.lateKey = null;
        const call = credentials.get({late, earlier, own: true});
        const key = await abortable(call, signal).catch((error) => {
            request.user ??= lastUser;
            throw error;
        });
        const {user} = readToken(key);

        request.user ??= user;
        if (request.user !== user && request.method !== 'GET') {
            // What is not a JWT may be an error page of the token's server.
            throw Object.assign(userChanged(), {again: user === null});
        }
        return key;
    }

    /**
     * Resolves to whether a node is silent. An error is not silence: a node
     * that drains refuses connections, and still finishes its requests.
     * @param {string} node
     */
    async #probe(node) {
        const {fetch} = this.#client.options;
        const abort = new AbortController();
        const {signal} = abort;
        const stop = () => abort.abort();

        this.#requests.add(abort);
        try {
            Promise.resolve(fetch(`${node}/livez`,
                {method: 'GET', headers: {}, signal})).then(stop, stop);
            // In ticks, so that a blocked event loop counts for little.
            for (let ms = 0; ms < PROBE_TIMEOUT_MS; ms += TICK_MS) {
                await pause(TICK_MS, signal);
            }
            // In a busy browser, the probe may still be waiting for a socket.
            return Boolean(globalThis.process?.versions?.node) ||
                this.#requests.size <= BROWSER_SOCKETS;
        } catch {
            return false;
        } finally {
            stop();
            this.#requests.delete(abort);
        }
    }

    /** @param {string} node */
    #isSilent(node) {
        if (!this.#probes.has(node)) {
            this.#probes.set(node,
                this.#probe(node).finally(() => this.#probes.delete(node)));
        }
        return this.#probes.get(node);
    }

    /**
     * @param {string} node
     * @param {RunningRequest} request
     * @param {number} timeoutMs
     */
    async #ask(node, request, timeoutMs) {
        const {method, body, signal} = request;
        const url = node + request.path;

        signal.throwIfAborted();
        const abort = new AbortController();
        /** @type {Timer} */
        let timer;
        let probeTimer;
        let key = '';
        const timeOut = () => abort.abort(new WeirError('ConnectionTimeout',
            `${url} did not respond`, {again: true}));
        const progress = (ms = timeoutMs) => {
            abort.signal.throwIfAborted();
            clearTimeout(timer);
            timer = later(timeOut, ms);
        };
        const cancel = () => abort.abort(signal.reason);

        progress();
        signal.addEventListener('abort', cancel);
        try {
            key = await this.#key(request, abort.signal);
            const {fetch} = this.#client.options;

            abort.signal.throwIfAborted();
            if (request.firstMs && request.firstMs < timeoutMs) {
                progress(request.firstMs);
                request.firstMs = undefined;
            } else if (request.probe) {
                request.probe = false;
                probeTimer = later(async () =>
                    await this.#isSilent(node) && timeOut(), WAITING_PROBE_MS);
            }
            const response = fetch(url, {
                method,
                headers: {...shown(key),
                    ...body && {'content-type': 'application/json'}},
                ...body && {body: JSON.stringify(body)},
                signal: abort.signal,
            });

            return await abortable(Promise.resolve(response)
                .then((it) => this.#answer(it, request, progress)),
            abort.signal);
        } catch (error) {
            abort.signal.throwIfAborted();
            throw explainSize(error instanceof WeirError ? error
                : wrap('ConnectionLost', error, {again: true}), key);
        } finally {
            clearTimeout(timer);
            clearTimeout(probeTimer);
            signal.removeEventListener('abort', cancel);
        }
    }

    /**
     * On a slow link, a page may take any time, as long as parts of it arrive.
     * @param {ReadableStreamDefaultReader<Uint8Array>} reader
     * @param {() => void} progress
     */
    async #read(reader, progress) {
        const decoder = new TextDecoder();

        for (let text = ''; ;) {
            progress();
            const {value, done} = await reader.read();

            if (done) {
                return parseResult(text);
            }
            text += decoder.decode(value, {stream: true});
        }
    }

    /**
     * Follows the rule in doc/reference/http.md, "Which errors clients retry".
     * @param {Response} response
     * @param {RunningRequest} request
     * @param {() => void} progress
     */
    async #answer(response, {operation, hasOtherUrl}, progress) {
        const {status, headers} = response;
        const patient = this.worked || Boolean(hasOtherUrl);

        if (response.ok) {
            const reader = response.body?.getReader?.();
            const result =
                await (reader ? this.#read(reader, progress) : response.json());
            // A fetch() in an application's tests may return any JSON, and
            // usually does not label it.
            const list = headers?.get('content-type')?.includes('json') &&
                RESULT_LISTS[operation];

            if (list ? result?.[list] : result) {
                this.worked = true;
                return result;
            }
            // A redirect that fetch() has followed leads to a login form.
            throw new WeirError('ConnectionLost',
                `HTTP status ${status}, but the response is not from weir`,
                {status, again: patient && !response.redirected});
        }
        const errors = (await response.json().catch(() => null))?.errors;
        const own = typeof errors?.[0]?.errorType === 'string';
        const outage =
            patient && !own && status >= 400 && !REFUSALS.includes(status);
        // An application's fetch may return no headers.
        const retryAfterMs = headers && readRetryAfter(headers);

        throw WeirError.from(own || errors?.[0]?.message ? errors : [{
            errorType: headers?.get('x-amzn-errortype') ?? 'Unknown',
            message: `HTTP status ${status}`,
        }], {
            status,
            again: outage || status === 408 || status === 429 || status >= 500,
            ...retryAfterMs > 0 && {retryAfterMs},
        });
    }
}
