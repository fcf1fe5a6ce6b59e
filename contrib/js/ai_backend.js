// SPDX-License-Identifier: Apache-2.0
// The backend half of weir-client/ai; ai.d.ts documents it. All state is in the
// channels of ai_stream.js, so any backend instance can serve any request.

import {generateId} from 'ai';
import {HEARTBEAT_MS, StreamWriter, chatChannels} from './ai_stream.js';
import {checkOptions} from './options.js';
import {WeirError, channelSegment} from './weir.js';

/**
 * @typedef {import('./ai.js').AnswerOptions} AnswerOptions
 * @typedef {import('ai').UIMessageChunk} UIMessageChunk
 */

const POLL_SECONDS = 10;
const STOP_GRACE_MS = 5000; // for an aborted stream to save its message
const NOT_CHUNKS = 'weir: stream() must return a stream of UI message ' +
    'chunks, as toUIMessageStream() does';

/**
 * What the user's pages get of a chat. A system message is for the model alone,
 * so the question before it takes its place.
 * @param {AnswerOptions['messages']} messages
 */
function promptOf(messages) {
    const end = messages.map(({role}) => role !== 'system').lastIndexOf(true);
    const last = messages[end];

    // The pages would write the answer into an assistant's message.
    return end < messages.length - 1 && last?.role !== 'user'
        ? {previousId: last?.id}
        : {message: last, previousId: messages[end - 1]?.id};
}

class Producer {
    id = generateId();
    #options;
    #channels;
    #writer;
    #heartbeatMs;
    #continued; // the assistant's message that this answer adds to, if any
    #model = new AbortController();
    #ended = new AbortController();
    #poll = {url: '', abort: new AbortController()}; // for a stop
    #reported = false;
    /** @type {import('./ai_stream.js').Outcome} */
    #outcome;

    /**
     * @param {AnswerOptions} options
     * @param {ReturnType<typeof chatChannels>} channels
     */
    constructor(options, channels) {
        const last = options.messages.at(-1);
        const {heartbeatMs = HEARTBEAT_MS} = options;

        this.#heartbeatMs = Math.min(heartbeatMs || Infinity, 2 ** 31 - 1);
        this.#options = options;
        this.#channels = channels;
        this.#writer = this.#newWriter(this.id);
        this.#continued = last?.role === 'assistant' ? last : undefined;
        const {id = this.id, parts = []} = this.#continued ?? {};

        this.#outcome = {status: 'finished', messageId: id,
            partsBefore: parts.length};
    }

    // Returns the ID of the answer to read, which may be another producer's.
    async announce() {
        const {messages} = this.#options;
        const prompt = this.#newWriter(`${this.id}/prompt`);

        // Only a stream with an event can be reported as abandoned.
        await this.#writer.flush();
        const id = this.#continued ? await this.#claimTurn() : this.id;

        if (id === this.id) {
            await prompt.write(promptOf(messages));
            await prompt.end();
            await this.#publish('answers', id);
        }
        return id;
    }

    async run() {
        const timer =
            setInterval(() => this.#writer.flush(), this.#heartbeatMs);

        this.#watchStop().catch((error) => {
            if (!this.#ended.signal.aborted) {
                this.#fail(error);
            }
        });
        await this.#copy().catch((error) => this.#fail(error));
        clearInterval(timer);
        this.#ended.abort();
        this.#poll.abort.abort();
        await this.#writer.end(this.#outcome)
            .catch((error) => this.#fail(error));
    }

    /**
     * @param {string} path
     * @param {unknown} event
     * @param {import('./weir.js').PublishOptions} [options]
     */
    async #publish(path, event, options) {
        const {weir, transport} = this.#options;

        await weir.publish(`${this.#channels.chat}/${path}`, event,
            {transport, ...options});
        // A publish notices a frozen node sooner than a long poll does.
        if (weir.url !== this.#poll.url) {
            this.#poll.abort.abort();
        }
    }

    /** @param {string} path */
    #newWriter(path) {
        return new StreamWriter((piece, end) => {
            if (piece.index === 0) {
                piece.heartbeatMs = this.#heartbeatMs;
            }
            return this.#publish(path, piece, {end}).catch((error) => {
                this.#model.abort(); // nobody could read the rest
                throw error;
            });
        });
    }

    // Every open page runs a client-side tool and asks for the continuation.
    // An approval counts once, because a failed answer may have run its tool.
    async #claimTurn() {
        const {messageId} = this.#outcome;
        const parts = this.#continued?.parts ?? [];
        // The SDK runs the approved tools of the last step that is not empty.
        const step = parts.slice(0, -1).map(({type}) => type)
            .lastIndexOf('step-start');
        const approvals = parts.slice(step + 1).flatMap((part) =>
            'state' in part && part.state === 'approval-responded'
                ? [part.approval.id] : []);

        for (const approval of approvals) {
            const winner = await this.#claim(`${messageId} ${approval}`, true);

            if (winner !== this.id) {
                return winner;
            }
        }
        return approvals.length > 0 ? this.id
            : this.#claim(`${parts.length} ${messageId}`, false);
    }

    /**
     * Requests publish with the same idempotency key, so the first one wins.
     * @param {string} name
     * @param {boolean} final Even an interrupted answer keeps the claim.
     * @returns {Promise<string>} The ID of the answer that has it.
     */
    async #claim(name, final) {
        const {weir} = this.#options;
        const {chat} = this.#channels;
        const turn = `turns/${channelSegment(name)}`;
        const before = await weir.history(`${chat}/${turn}`, {last: 1});
        const earlier = before.events[0]?.event;

        if (earlier && final) {
            return earlier;
        }
        if (earlier) {
            const {events, end, abandoned} = await weir.history(
                `${chat}/${earlier}`, {last: 1, until: 'end'});

            if (end ? events.at(-1)?.event.outcome?.status === 'finished'
                : !abandoned) {
                return earlier;
            }
        }
        await this.#publish(turn, this.id,
            {idempotencyKeys: [earlier ?? 'first']});
        const after = await weir.history(`${chat}/${turn}`,
            {after: before.next, wait: POLL_SECONDS});

        if (after.events.length === 0) {
            throw new WeirError('AnswerFailed', 'cannot tell which request ' +
                `continues the message: ${chat}/${turn} has no new event`);
        }
        return after.events[0].event;
    }

    // A long poll needs no WebSocket, and does not count against a connection's
    // subscriptions. It also finds a stop that came before it.
    async #watchStop() {
        const channel = `${this.#channels.stop}/${this.id}`;
        const {signal} = this.#ended;
        /** @type {import('./weir.js').HistoryPage | undefined} */
        let page;

        while (!page?.events.length) {
            const abort = new AbortController();

            signal.throwIfAborted();
            this.#poll = {url: this.#options.weir.url, abort};
            try {
                page = await this.#options.weir.history(channel, {
                    ...page ? {after: page.next} : {all: true},
                    wait: POLL_SECONDS, signal: abort.signal});
            } catch (error) {
                if (abort.signal.aborted) {
                    continue;
                }
                // An outage ends the answer only when a publish times out.
                if (!(error instanceof WeirError && error.again)) {
                    throw error;
                }
                console.warn(`weir: cannot check for Stop: ${error.message}`);
            }
        }
        if (this.#outcome.status === 'finished' && !signal.aborted) {
            this.#outcome.status = 'stopped';
        }
        this.#model.abort();
    }

    // Keeps reading after an abort, so that the stream reaches its onFinish.
    async #copy() {
        const abortSignal = this.#model.signal;
        /** @type {Promise<void>} */
        const overdue = new Promise((resolve) => {
            this.#ended.signal.addEventListener('abort', () => resolve());
            abortSignal.addEventListener('abort', () => {
                const timer = setTimeout(resolve, STOP_GRACE_MS);

                overdue.then(() => clearTimeout(timer));
            });
        });
        const stream = Promise.resolve(this.#options.stream({abortSignal}));
        const opened = stream.then((it) => {
            if (typeof it?.getReader !== 'function') {
                throw new TypeError(NOT_CHUNKS);
            }
            return it.getReader();
        });

        overdue.then(async () => (await opened).cancel())
            .catch((error) => this.#fail(error));
        const reader = await Promise.race([opened, overdue]);

        for (let item; reader && !(item = await reader.read()).done;) {
            await this.#writer.write(this.#record(item.value));
        }
    }

    /**
     * Updates the outcome, and returns the chunk to publish.
     * @param {UIMessageChunk} chunk
     */
    #record(chunk) {
        const outcome = this.#outcome;

        if (typeof chunk?.type !== 'string') {
            throw new TypeError(NOT_CHUNKS);
        }
        if (chunk.type === 'start') {
            // Without an ID, each page would generate a different one.
            outcome.messageId = chunk.messageId || outcome.messageId;
            return {...chunk, messageId: outcome.messageId};
        }
        if (chunk.type === 'error' ||
            chunk.type === 'abort' && outcome.status !== 'stopped') {
            outcome.status = 'failed';
        }
        return chunk;
    }

    /**
     * Reports only the first error, because the others follow from it.
     * @param {any} error
     */
    #fail(error) {
        if (this.#reported ||
            this.#model.signal.aborted && error?.name === 'AbortError') {
            return;
        }
        /** @param {unknown} cause */
        const log = (cause) => console.error('weir: an answer failed:', cause);

        this.#reported = true;
        this.#outcome.status = 'failed';
        this.#model.abort();
        Promise.resolve(error).then(this.#options.onError ?? log).catch(log);
    }
}

/**
 * @param {AnswerOptions} options
 * @returns {Promise<import('./ai.js').Answer>}
 */
export async function publishAnswer(options) {
    checkOptions('publishAnswer()', options, ['weir', 'user', 'namespace',
        'chatId', 'messages', 'stream', 'waitUntil', 'onError', 'transport',
        'heartbeatMs']);
    const {chatId, messages, stream, heartbeatMs = 0, waitUntil} = options;
    const channels = chatChannels(options, chatId);

    if (!Array.isArray(messages) ||
        !messages.every((message) => Array.isArray(message?.parts))) {
        throw new TypeError('weir: messages must be an array of UI messages');
    }
    if (typeof stream !== 'function') {
        throw new TypeError('weir: stream must be a function');
    }
    if (!(heartbeatMs >= 0)) {
        throw new TypeError('weir: heartbeatMs must be 0 or more');
    }
    const producer = new Producer(options, channels);
    const id = await producer.announce();
    const joined = id !== producer.id;
    const done = joined ? Promise.resolve() : producer.run();

    waitUntil?.(done);
    return {chat: channels.chat, id, joined};
}
