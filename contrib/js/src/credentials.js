// SPDX-License-Identifier: Apache-2.0
// Gets, checks and reads API keys and tokens.
/** @import * as api from '../weir.js' */
import {ApiKeyRefusedError, EXPIRED, UNAUTHORIZED, WeirError}
    from './errors.js';
import {abortable, later} from './time.js';

const KEY_TIMEOUT_MS = 10000; // for the apiKey function
const JWT_BYTES_MAX = 16384;
const AUTHORIZER_TOKEN_BYTES_MAX = 8192;
const KEY_LENGTH_MAX = 32768; // more than any server accepts
export const KEY_TRIES = 5; // before the first connection
// For the Yjs provider. As a member of the client, it is the user who owns new
// publishes. As an option of publish(), it is the only user who may send it.
export const USER = Symbol.for('weir-client.user');

/**
 * Names the limit that a token exceeds, since a server only refuses it. The
 * client still sends such a token, because another server may accept it.
 * @param {WeirError} error
 * @param {string | null} key
 */
export function explainSize(error, key) {
    const token = String(key).replace(/^Bearer (?=eyJ)/, '');
    const [kind, limit] = token.startsWith('eyJ') ? ['a JWT', JWT_BYTES_MAX]
        : ['an authorizer', AUTHORIZER_TOKEN_BYTES_MAX];

    if (token.length > limit) {
        error.message += ` (the token is too large: it has ${token.length} ` +
            `bytes, and the limit for ${kind} is ${limit})`;
    } else if (String(key).length > AUTHORIZER_TOKEN_BYTES_MAX &&
        (error.refused || error.status === 401) &&
        error.message !== UNAUTHORIZED && !EXPIRED.test(error.message)) {
        error.message += ' (if the token is for an authorizer, it exceeds ' +
            `the limit of ${AUTHORIZER_TOKEN_BYTES_MAX} bytes)`;
    }
    return error;
}

/**
 * Checks a result of the apiKey function. The error omits the value, which may
 * contain a secret. A Buffer or a token object stands for its text.
 * @param {unknown} value
 * @returns {string}
 */
function credential(value) {
    const isText = typeof value === 'string' ||
        typeof value === 'object' && value?.toString;
    const key = isText ? String(value).trim() : '';

    if (key === '' || /^\[object |[^ -~\x80-\uffff]/.test(key)) {
        throw new WeirError('ApiKeyError', 'the apiKey function must return ' +
            'an API key or a token, as one line of text', {again: true});
    }
    if (key.length > KEY_LENGTH_MAX) {
        throw explainSize(new WeirError('ApiKeyError',
            'the apiKey function returned an unusable token', {again: true}),
        key);
    }
    return key;
}

/**
 * Reads a JWT without verifying it. Other credentials have no known user, and
 * their times are NaN.
 * @param {string} key
 * @returns {{user: string | null, expiresAt: number, lifetimeMs: number}}
 */
export function readToken(key) {
    try {
        const {iss, sub = null, exp, iat} = JSON.parse(
            atob(key.split('.')[1].replace(/-/g, '+').replace(/_/g, '/')));

        return {user: sub === null ? null : JSON.stringify([iss, sub]),
            expiresAt: exp * 1000, lifetimeMs: (exp - iat) * 1000};
    } catch {
        return {user: null, expiresAt: NaN, lifetimeMs: NaN};
    }
}

/**
 * A JWT, and what says that it is a bearer's, is no API key.
 * @param {string} key
 * @returns {Record<string, string>}
 */
export function shown(key) {
    return /^(eyJ|Bearer )/.test(key) ? {'authorization': key}
        : {'x-api-key': key};
}

// Calls the apiKey function.
export class Credentials {
    #options;
    #onRefused;
    /** @type {Set<AbortController>} */
    #calls = new Set();
    #started = 0; // calls
    #newest = {number: 0, key: ''}; // the last started call that has returned
    #closes = 0;
    /** @type {string | null} The user of the latest JWT. */
    lastUser = null;

    /**
     * @param {api.Options} options
     * @param {(error: ApiKeyRefusedError) => void} onRefused
     */
    constructor(options, onRefused) {
        this.#options = options;
        this.#onRefused = onRefused;
    }

    /**
     * Gets a credential in bounded time. A final refusal closes the client.
     * `late` gets a call that has timed out, and `earlier` is such a call,
     * which counts if it returns first. A slow call must not bring a former
     * user back, so without `own` it yields to a call that has overtaken it.
     * @param {{late?: (result: Promise<string>) => void,
     *     earlier?: Promise<string> | null, defaultMs?: number, ms?: number,
     *     own?: boolean}} [options]
     */
    async get({late, earlier, own, ms, defaultMs = KEY_TIMEOUT_MS} = {}) {
        const {apiKey} = this.#options;
        const apiKeyTimeoutMs =
            ms ?? this.#options.apiKeyTimeoutMs ?? defaultMs;

        if (typeof apiKey !== 'function') {
            return apiKey;
        }
        const closes = this.#closes;
        const abort = new AbortController();
        const timer = later(() => abort.abort(new WeirError('ApiKeyError',
            `the apiKey function did not return within ${apiKeyTimeoutMs} ms`,
            {again: true, silent: true})),
        apiKeyTimeoutMs || Infinity);

        this.#calls.add(abort);
        const call = this.#call(apiKey, own);
        const result = earlier ? Promise.race([call, earlier]) : call;

        try {
            return await abortable(result, abort.signal);
        } catch (error) {
            if (closes !== this.#closes) {
                throw error;
            }
            if (error instanceof ApiKeyRefusedError) {
                this.#onRefused(error);
            } else if (abort.signal.aborted) {
                late?.(result);
            }
            throw error;
        } finally {
            clearTimeout(timer);
            this.#calls.delete(abort);
        }
    }

    /**
     * @param {() => unknown} apiKey
     * @param {boolean} [own]
     */
    async #call(apiKey, own) {
        const number = ++this.#started;
        const key = credential(await apiKey());

        if (!own && number > this.#newest.number) {
            this.#newest = {number, key};
        }
        const result = own ? key : this.#newest.key;

        this.lastUser = readToken(result).user ?? this.lastUser;
        return result;
    }

    /**
     * The key of a subscribe or publish may have expired on its way. Each is
     * tried once more with a fresh key, so a real denial is still reported.
     * On a bad link, the fresh key can expire too.
     * @param {{retries: number}} operation
     * @param {WeirError} error
     */
    mayRetry(operation, error) {
        return error.errorType === UNAUTHORIZED &&
            typeof this.#options.apiKey === 'function' && operation.retries++ <
            (EXPIRED.test(error.message) ? KEY_TRIES : 1);
    }

    /** @param {WeirError} why */
    abort(why) {
        this.#closes++;
        this.#calls.forEach((call) => call.abort(why));
    }
}
