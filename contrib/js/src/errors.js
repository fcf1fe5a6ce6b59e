// SPDX-License-Identifier: Apache-2.0
// The library's errors, and what it adds to the messages of a server.
/** @import * as api from '../weir.js' */

export const EXPIRED = /^(Token|The API key) has expired/;
export const UNAUTHORIZED = 'UnauthorizedException';
export const BUSY_ERRORS = ['LimitExceededError', 'InternalFailure',
    'ServiceUnavailable', 'ServiceUnavailableException'];

/**
 * @typedef {Pick<api.WeirError, 'status' | 'errorCode' | 'urls' | 'gap' |
 *     'successful' | 'failed' | 'retryAfterMs'> & InternalMembers} Members
 *
 * @typedef {object} InternalMembers
 * @property {any} [cause]
 * @property {boolean} [again] A later try may succeed.
 * @property {boolean} [refused] The attempt to connect was refused.
 * @property {boolean} [silent] It is a timeout.
 * @property {boolean} [elsewhere] The next connection goes to another node.
 * @property {number} [code] The close code of a WebSocket.
 */

// Class fields would add every member to every error.
/** @type {new (message: string) => Omit<Error, 'cause'> & Members} */
const ErrorWithMembers = Error;

// What went wrong. `errorType` is the server's name for it or one of ours:
// ApiKeyError, ConnectionLost, ConnectionTimeout, PublishTimeout,
// TooManyPublishes, EventsRefused, EndDropped, UserChanged, InfoTooLarge, Gap,
// FilterUnsupported, Closed.
export class WeirError extends ErrorWithMembers {
    /**
     * @param {string} errorType
     * @param {string} [message]
     * @param {Members} members
     */
    constructor(errorType, message, members = {}) {
        super(message || errorType);
        this.name = 'WeirError';
        this.errorType = errorType;
        Object.assign(this, members);
    }

    /**
     * @param {Partial<api.WeirError>[] | undefined} errors
     * @param {Members} [members]
     */
    static from(errors, members) {
        const {errorType = 'Unknown', message, errorCode, urls} =
            errors?.[0] ?? {};

        return new WeirError(errorType, message, {...errorCode && {errorCode},
            ...Array.isArray(urls) && {urls}, ...members});
    }
}

// The apiKey function throws this to stop the client's retries.
export class ApiKeyRefusedError extends WeirError {
    /** @param {string} [message] */
    constructor(message = 'the application has no credential') {
        super('ApiKeyError', message, {again: false});
        this.name = 'ApiKeyRefusedError';
    }
}

/**
 * Application code can throw any value, also null.
 * @param {string} errorType
 * @param {any} cause
 * @param {Members} members
 */
export function wrap(errorType, cause, members) {
    const text = [cause?.message, cause].find((it) => typeof it === 'string');

    return new WeirError(errorType, text, {cause, ...members});
}

/**
 * @param {unknown} channel
 * @returns {string} The start of the name, in quotes and safe to print.
 */
export function quote(channel) {
    const name = String(channel);

    return JSON.stringify(name.length > 100 ? `${name.slice(0, 100)}...` : name)
        .replace(/[\x7f-\x9f\u200b-\u200f\u2028-\u202e\u2066-\u2069]/g,
            encodeURIComponent);
}

/**
 * Completes the messages in which a server names no channel, cause or limit.
 * @param {any} error
 * @param {string} channel
 */
export function explain(error, channel) {
    if (error?.message === 'Invalid Channel Format') {
        error.message += `: ${quote(channel)} is not a channel: use 1 to 5 ` +
            'segments, each of 1 to 50 ASCII letters, digits and hyphens, ' +
            'with no hyphen at either end' + (String(channel).includes('*')
            ? '; a wildcard is a final /*, and cannot be used to publish' : '');
    } else if (error?.message === UNAUTHORIZED && !error.refused) {
        error.message += ': the credential lacks a permission for ' +
            `${quote(channel)}, or that namespace does not exist`;
    } else if (error?.errorType === UNAUTHORIZED &&
        error.message.endsWith(' this channel')) {
        error.message += `, ${quote(channel)}`;
    } else if (error?.errorType === 'MaxSubscriptionsReachedError') {
        error.message += ` (${quote(channel)} exceeds ` +
            'limits.subscriptions_max, which is 200 by default)';
    }
    return error;
}

export function userChanged() {
    return new WeirError('UserChanged', 'the apiKey function now returns ' +
        "another user's credential, so the request was not sent with it " +
        '(after a change of users, await renew() before you publish)');
}
