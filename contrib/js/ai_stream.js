// SPDX-License-Identifier: Apache-2.0
// The channels and events that the two halves of weir-client/ai share. Below
// /NAMESPACE/USER, where USER, CHAT and TURN are hashes:
//
//     CHAT/answers        the ID of each answer, when it starts
//     CHAT/ANSWER/prompt  a stream with one Prompt
//     CHAT/ANSWER         a stream of UI message chunks, ending in an Outcome
//     CHAT/turns/TURN     the ID of the answer that continues a message, or
//                         that has used a tool approval
//     stop/ANSWER         any event stops the answer; pages publish only this
//
// A stream is lines of JSON, cut into numbered pieces. One event can therefore
// hold many small values or a part of a large one. An empty piece is a
// heartbeat.

import {WeirError, channelSegment} from './weir.js';

/**
 * @typedef {import('./weir.js').Weir} Weir
 * @typedef {import('ai').UIMessage} UIMessage
 *
 * @typedef {object} Piece
 * @property {number} index
 * @property {string} text
 * @property {number} [heartbeatMs] In the first piece.
 * @property {Outcome} [outcome] In the last piece.
 *
 * @typedef {object} Prompt
 * @property {UIMessage} [message] The question, or the message to continue.
 * @property {string} [previousId] Of the message before it.
 *
 * @typedef {object} Outcome
 * @property {'finished' | 'stopped' | 'failed'} status
 * @property {string} messageId
 * @property {number} partsBefore How many parts the message had at the start.
 */

// A character takes at most 4 bytes in a publish, and an event has 240 KB.
const PIECE_LENGTH = 32768;
const INTERVAL_MS = 50; // between events, unless they are full
export const HEARTBEAT_MS = 5000;
// At least a minute, so that the client notices a dead connection first.
const MISSED_HEARTBEATS_MAX = 12;
// A node that has found its peers again needs a moment to get their events.
const CATCH_UP_TRIES = 10;
const RETRY_MS = 1000;

export function pause(ms = 0) {
    return new Promise((resolve) => setTimeout(resolve, ms));
}

function incomplete() {
    return new WeirError('AnswerIncomplete',
        'some or all of the answer has expired or was erased');
}

function abandoned() {
    return new WeirError('AnswerAbandoned',
        'the backend stopped sending the answer');
}

/**
 * @param {import('./ai.js').ChatOwner} owner
 * @param {string} chatId
 */
export function chatChannels({weir, user, namespace = 'ai'}, chatId) {
    if (typeof weir?.subscribe !== 'function') {
        throw new TypeError('weir: the option `weir` must be a Weir client');
    }
    for (const [name, value] of Object.entries({user, chatId})) {
        if (typeof value !== 'string' || value === '') {
            throw new TypeError(`weir: ${name} must be a non-empty string`);
        }
    }
    const root = `/${namespace}/${channelSegment(user)}`;

    return {chat: `${root}/${channelSegment(chatId)}`, stop: `${root}/stop`};
}

// Writes a stream. Only one publish is in flight, because that is the order
// that survives a retry on another node. Values that arrive meanwhile share the
// next event, so a slow or paced connection gets fewer, larger events.
export class StreamWriter {
    #publish;
    #buffer = '';
    #index = 0;
    #dueAt = 0;
    #idle = true; // stays false after a failure, which #sending then holds
    #sending = Promise.resolve();

    /** @param {(piece: Piece, end: boolean) => Promise<unknown>} publish */
    constructor(publish) {
        this.#publish = publish;
    }

    /**
     * Waits only if the buffer is full.
     * @param {unknown} value
     */
    async write(value) {
        this.#buffer += `${JSON.stringify(value)}\n`;
        this.flush();
        if (this.#buffer.length >= PIECE_LENGTH) {
            await this.#sending;
        }
    }

    // Publishes the buffer, or else a heartbeat. The caller need not wait,
    // because end() also rejects after a failure.
    flush() {
        if (this.#idle) {
            this.#idle = false;
            this.#sending = this.#drain();
            this.#sending.catch(() => {});
        }
        return this.#sending;
    }

    /** @param {Outcome} [outcome] */
    async end(outcome) {
        await this.#sending;
        await this.#publish({index: this.#index, text: '', outcome}, true);
    }

    async #drain() {
        do {
            const early = this.#dueAt - performance.now();

            if (early > 0 && this.#buffer.length < PIECE_LENGTH) {
                await pause(early);
            }
            // Half a surrogate pair is not valid text.
            const text = this.#buffer.slice(0, PIECE_LENGTH)
                .replace(/[\ud800-\udbff]$/, '');

            this.#buffer = this.#buffer.slice(text.length);
            this.#dueAt = text === '' ? 0 : performance.now() + INTERVAL_MS;
            await this.#publish({index: this.#index++, text}, false);
        } while (this.#buffer !== '');
        this.#idle = true;
    }
}

/**
 * Yields the items of a subscription to a stream, until the signal aborts.
 * Throws if the heartbeats stop, because `abandon_after` may not be set.
 * @param {Weir} weir
 * @param {string} channel
 * @param {AbortSignal} signal
 * @param {import('./weir.js').SubscribeOptions<Piece[], unknown>} options
 */
async function* subscribe(weir, channel, signal, options) {
    signal.throwIfAborted();
    if (weir.closeRequested) {
        return; // a subscription would reopen the client
    }
    let heartbeatMs = HEARTBEAT_MS;
    let silentMs = 0;
    let online = weir.state === 'open';
    let waiting = true;
    const dead = () =>
        silentMs > MISSED_HEARTBEATS_MAX * Math.max(heartbeatMs, HEARTBEAT_MS);
    const subscription = weir.subscribe(channel, {until: 'end', batch: true,
        onError() {}, // the iterator throws it
        onState: (state) => online = state === 'open',
        ...options});
    const unsubscribe = () => subscription.unsubscribe();
    // It counts ticks, so the time that a device sleeps does not count.
    const timer = setInterval(() => {
        silentMs = online && waiting && !weir.isolated
            ? silentMs + HEARTBEAT_MS : 0;
        if (dead()) {
            unsubscribe();
        }
    }, HEARTBEAT_MS);

    signal.addEventListener('abort', unsubscribe);
    try {
        for await (const item of subscription) {
            heartbeatMs = item.event?.[0]?.heartbeatMs ?? heartbeatMs;
            silentMs = 0;
            waiting = false;
            yield item;
            waiting = true;
        }
    } finally {
        clearInterval(timer);
        signal.removeEventListener('abort', unsubscribe);
    }
    signal.throwIfAborted();
    if (dead()) {
        throw abandoned();
    }
}

/**
 * Yields the pieces of a stream, some perhaps twice, and then throws the reason
 * for its end. An isolated node cannot tell whether the backend is silent.
 * @param {Weir} weir
 * @param {string} channel
 * @param {AbortSignal} signal
 * @param {import('./weir.js').Replay} replay
 */
async function* readPieces(weir, channel, signal, replay) {
    for (let tries = 0; ; tries--) {
        let reason = '';

        for await (const {event = []} of subscribe(weir, channel, signal,
            {replay, onEnd: (end) => reason = end.reason})) {
            yield event;
        }
        if (reason === '') {
            throw new WeirError('Closed', 'the client was closed');
        }
        if (!['abandoned', 'empty'].includes(reason) ||
            !weir.isolated && tries === 0) {
            throw reason === 'abandoned' ? abandoned() : incomplete();
        }
        do {
            tries = weir.isolated ? CATCH_UP_TRIES : tries;
            await pause(RETRY_MS);
        } while (weir.isolated && !weir.closeRequested && !signal.aborted);
    }
}

/**
 * Yields the values of a stream, and throws unless it gets to an outcome.
 * @param {Weir} weir
 * @param {string} channel
 * @param {AbortSignal} signal
 * @param {(outcome: Outcome) => void} [onOutcome]
 * @returns {AsyncGenerator<any, void>}
 */
export async function* readStream(weir, channel, signal, onOutcome) {
    let next = 0;
    let partial = '';

    // A node can report a gap when in doubt. The numbers tell if there is one.
    for await (const pieces of readPieces(weir, channel, signal, {all: true})) {
        for (const {index, text, outcome} of pieces) {
            if (index < next) {
                continue; // two nodes stored a publish and its retry
            }
            if (index !== next++) {
                throw incomplete();
            }
            if (outcome) {
                onOutcome?.(outcome);
                return;
            }
            const lines = text.split('\n');

            lines[0] = partial + lines[0];
            partial = lines.pop() ?? '';
            for (const line of lines) {
                signal.throwIfAborted();
                yield JSON.parse(line);
            }
        }
    }
}

/**
 * @param {Weir} weir
 * @param {string} channel Of the answer.
 * @param {AbortSignal} signal
 * @returns {Promise<Prompt>}
 */
export async function readPrompt(weir, channel, signal) {
    for await (const prompt of readStream(weir, `${channel}/prompt`, signal)) {
        return prompt;
    }
    throw incomplete();
}

/**
 * The ID of the message that a running answer writes.
 * @param {Weir} weir
 * @param {string} channel
 * @param {AbortSignal} signal
 * @returns {Promise<string | undefined>}
 */
export async function readMessageId(weir, channel, signal) {
    for await (const {type, messageId} of readStream(weir, channel, signal)) {
        if (!type.startsWith('data-')) {
            return messageId;
        }
    }
    return undefined;
}

/**
 * The outcome of an answer that has ended. A running answer has none.
 * @param {Weir} weir
 * @param {string} channel
 * @param {AbortSignal} signal
 */
export async function readOutcome(weir, channel, signal) {
    for await (const {event} of
        subscribe(weir, channel, signal, {replay: {last: 1}})) {
        return event?.at(-1)?.outcome;
    }
    return undefined;
}

/**
 * Whether an answer goes on, or did so in the last `ms`. The node's clock
 * decides, because the page's may be wrong.
 * @param {Weir} weir
 * @param {string} channel
 * @param {AbortSignal} signal
 * @param {number} ms
 */
export async function isRecent(weir, channel, signal, ms) {
    if (ms === Infinity) {
        return true;
    }
    for await (const {event} of subscribe(weir, channel, signal,
        {replay: {seconds: Math.max(1, Math.ceil(ms / 1000))}})) {
        if (event) {
            return true;
        }
    }
    return false;
}

/**
 * Like readOutcome(), but waits until a running answer shows that it goes on.
 * A backend saves its message before it publishes the last chunks.
 * @param {Weir} weir
 * @param {string} channel
 * @param {AbortSignal} signal
 */
export async function confirmOutcome(weir, channel, signal) {
    let since = Infinity;

    for await (const pieces of readPieces(weir, channel, signal, {last: 1})) {
        const last = pieces.at(-1);

        since = Math.min(since, last?.index ?? since);
        // One piece can be in flight, and another in the writer's buffer.
        if (last &&
            (last.outcome || last.index > since + (last.text ? 2 : 0))) {
            return last.outcome;
        }
    }
    return undefined;
}

/**
 * The ID of a chat's second newest answer, or else of its only one.
 * @param {Weir} weir
 * @param {string} chat
 * @param {AbortSignal} signal
 */
export async function readFormerAnswer(weir, chat, signal) {
    for await (const [id] of
        readPieces(weir, `${chat}/answers`, signal, {last: 2})) {
        if (id) {
            return String(id);
        }
    }
    throw incomplete();
}
