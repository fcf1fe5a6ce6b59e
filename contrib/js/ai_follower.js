// SPDX-License-Identifier: Apache-2.0
// Shows the answers of one chat on one page, one at a time.
//
// The SDK's own resume starts from an empty message and knows nothing of the
// question, so it can show neither a continuation nor another device's turn.
// A Follower instead puts the prompt among the page's messages, and calls
// sendMessage(). The transport then reads that answer without a request.

import {chatChannels, confirmOutcome, isRecent, pause, readFormerAnswer,
    readMessageId, readOutcome, readPrompt, readStream} from './ai_stream.js';
import {hasAnswer, indexOf, interrupted, place, promptIndex, withoutCallback}
    from './ai_turn.js';
import {WeirError} from './weir.js';

/**
 * @typedef {import('ai').UIMessage} UIMessage
 * @typedef {import('ai').UIMessageChunk} UIMessageChunk
 * @typedef {import('./ai.js').Answer} Answer
 * @typedef {import('./ai_turn.js').Turn} Turn
 *
 * @typedef {object} ReadState
 * @property {string} [questionId] Of the new question that this page asked.
 * @property {(chunk: UIMessageChunk) => UIMessageChunk[]} [filter]
 * @property {boolean} [partial] The chat got some chunks, but not the end.
 *
 * @typedef {Answer & ReadState} Reading
 *
 * @typedef {object} Entry
 * @property {string} id
 * @property {boolean} live As in a Turn.
 * @property {boolean} [announced]
 * @property {boolean} [done] The page has read it, or does not need it.
 * @property {string} [questionId] As in a Reading.
 */

const ANSWERS_MAX = 100; // any that were missed before them are a gap
const ORDER_WAIT_MS = 10000;
const LOAD_WAIT_MS = 5000;
const LOAD_AGE_MS = 5000;
const LOAD_POLL_MS = 50;
export const NOT_AN_ANSWER = 'weir: the backend must respond with the result ' +
    'of publishAnswer() as JSON, for the same namespace, user and chat ID';

/** @type {WeakMap<object, Reading>} By the metadata of a sendMessage(). */
export const replays = new WeakMap();

// The SDK takes this for a stop: no error, and no automatic continuation.
function abortError() {
    return Object.assign(new Error('the answer was stopped'),
        {name: 'AbortError'});
}

export class Follower {
    chat;
    options;
    followed = true;
    #weir;
    #channels;
    #subscription;
    #closed = new AbortController();
    #began = performance.now();
    /** @type {Entry[]} In the order of their announcements. */
    #answers = [];
    #reads = 0; // in progress
    #advancing = false;
    #gaveWay = false; // a request was aborted in favor of another page's
    /** @type {Promise<unknown>} */
    #posted = Promise.resolve();

    /**
     * @param {import('./ai.js').ChatOwner} owner
     * @param {import('./ai.js').FollowedChat} chat
     * @param {import('./ai.js').FollowOptions} options
     */
    constructor(owner, chat, options) {
        let live = false;

        this.chat = chat;
        this.options = options;
        this.#weir = owner.weir;
        this.#channels = chatChannels(owner, chat.id);
        this.#subscription = this.#weir.subscribe(
            `${this.#channels.chat}/answers`, {
                replay: {last: 1},
                onLive: () => live = true,
                onEvent: (id) => {
                    const entry = this.#entry(id);

                    if (!entry.announced) {
                        Object.assign(entry, {announced: true, live});
                        this.#answers.splice(this.#answers.indexOf(entry), 1);
                        this.#answers.push(entry);
                    }
                    live = true;
                    this.#advance();
                },
                onError: this.#onError,
            });
    }

    get reading() {
        return this.#reads > 0;
    }

    close() {
        this.#closed.abort(abortError());
        this.#subscription.unsubscribe();
    }

    // Treats the newest answer as a page that has just loaded would.
    retry() {
        const last = this.#answers.at(-1);

        if (last?.done) {
            last.done = last.live = false;
            this.#advance();
        }
    }

    /**
     * Lets a stopped request return first. If it were announced after this one,
     * every page would take it for the newer answer.
     * @param {() => Promise<Answer>} post
     */
    inOrder(post) {
        const request = new Promise((resolve) => {
            const timer = setTimeout(resolve, ORDER_WAIT_MS);

            this.#posted.then(() => resolve(clearTimeout(timer)));
        }).then(post);

        this.#posted = request.catch(() => {}); // read() reports the error
        return request;
    }

    /**
     * @param {Promise<Reading>} request
     * @param {AbortSignal} [signal]
     * @returns {ReadableStream<UIMessageChunk>}
     */
    read(request, signal) {
        const reading = new AbortController();
        const chunks = this.#chunks(request, reading.signal);
        const settled = request.catch(() => null); // `chunks` throws the error
        const finish = () => reading.abort(abortError());
        // useChat also aborts when it unmounts. The same pass of React ends
        // follow(), so a microtask later the two cases differ.
        const stop = () => queueMicrotask(() => {
            if (this.followed) {
                settled.then((answer) => answer && this.#weir.publish(
                    `${this.#channels.stop}/${answer.id}`, true))
                    .catch(this.#onError);
            }
            finish();
        });

        this.#reads++;
        signal?.addEventListener('abort', stop);
        this.#closed.signal.addEventListener('abort', finish);
        reading.signal.addEventListener('abort', async () => {
            const answer = await settled;

            signal?.removeEventListener('abort', stop);
            this.#closed.signal.removeEventListener('abort', finish);
            this.#reads--;
            this.#advance();
            const last = this.#messages.at(-1);

            if (last && answer?.partial) {
                interrupted.set(last, answer.id);
            }
        });
        return new ReadableStream({
            async pull(controller) {
                const {done, value} = await chunks.next().catch((error) => {
                    finish();
                    throw error;
                });

                if (done) {
                    finish();
                    controller.close();
                } else {
                    controller.enqueue(value);
                }
            },
            cancel: finish,
        }, {highWaterMark: 0}); // an error would discard queued chunks
    }

    /**
     * @param {Promise<Reading>} request
     * @param {AbortSignal} signal
     */
    async* #chunks(request, signal) {
        const answer = await request;
        const {chat, id, joined, filter = (chunk) => [chunk]} = answer;

        if (chat !== this.#channels.chat) {
            throw new TypeError(NOT_AN_ANSWER);
        }
        const entry = this.#entry(id);

        if (joined && entry.done) {
            throw new WeirError('AlreadyContinued', 'an earlier request has ' +
                'continued this message, and its tools may have run; ' +
                'regenerate() asks again');
        }
        // The other request's prompt has the tool results that the model got.
        if (joined) {
            this.#gaveWay = true;
            throw abortError();
        }
        const gaveWay = this.#gaveWay;
        let status;

        this.#gaveWay = false; // a real stop or error leaves the queue paused
        entry.done = true;
        entry.questionId ??= answer.questionId;
        for await (const chunk of readStream(this.#weir, `${chat}/${id}`,
            signal, (outcome) => status = outcome.status)) {
            for (const shown of filter(chunk)) {
                answer.partial = shown.type !== 'error';
                yield shown;
            }
        }
        answer.partial = false;
        if (status === 'failed') {
            throw new WeirError('AnswerFailed',
                'the backend could not complete the answer');
        }
        if (status === 'stopped') {
            throw abortError();
        }
        // A page must not continue an answer that already has a successor.
        const succeeded = !!entry.announced && entry !== this.#answers.at(-1);

        this.#gaveWay = gaveWay || succeeded;
        if (succeeded) {
            throw abortError();
        }
    }

    /** @param {string} id */
    #entry(id) {
        let entry = this.#answers.find((it) => it.id === id);

        if (!entry) {
            entry = {id, live: true};
            this.#answers = [...this.#answers, entry].slice(-ANSWERS_MAX);
        }
        return entry;
    }

    /** @param {any} error */
    #onError = (error) => {
        /** @param {unknown} cause */
        const log = (cause) => console.error('weir:', cause);

        Promise.resolve(error).then(this.options.onError ?? log).catch(log);
    };

    get #idle() {
        return !this.reading && !this.#closed.signal.aborted;
    }

    async #advance() {
        if (this.#advancing) {
            return;
        }
        this.#advancing = true;
        // The SDK first finishes its request, and may begin the next.
        for (await pause(); this.#idle; await pause()) {
            const entry = this.#answers.find(({done}) => !done);

            if (!entry) {
                this.#resumeQueue().catch(this.#onError);
                break;
            }
            await this.#show(entry).catch((error) => {
                entry.done = true;
                if (!this.#closed.signal.aborted) {
                    this.#onError(error);
                }
            });
        }
        this.#advancing = false;
    }

    // The SDK pauses its queue after any abort, as if the user had stopped.
    async #resumeQueue() {
        const [next] = this.chat.experimental_queuedMessages ?? [];
        const waiting = this.#messages.at(-1)?.parts.some((part) =>
            'toolCallId' in part && !part.state.startsWith('output-'));

        if (this.#gaveWay && !waiting) {
            this.#gaveWay = false;
            if (next) {
                await this.chat.experimental_sendQueuedMessageNow?.(next.id);
            }
        }
    }

    /** @param {Entry} entry */
    async #show(entry) {
        const turn = await this.#readTurn(entry);
        const deleted = await this.#isDeleted(turn);

        if (!this.#idle || entry.done) {
            return; // the user has sent a message meanwhile
        }
        entry.done = true;
        // If this page asked without knowing of the turn, that comes before its
        // question. Any other request of the page has replaced the turn.
        const own = this.#answers.slice(this.#answers.indexOf(entry) + 1)
            .find(({done}) => done);
        const all = this.#messages;
        const end = own ? indexOf(all, own.questionId) : all.length;

        if (end < 0 || deleted) {
            return;
        }
        const placed = place(all.slice(0, end), turn);
        const copy = all[indexOf(all, turn.messageId)];

        if (turn.previousId && !copy && indexOf(all, turn.previousId) < 0 &&
            indexOf(all, turn.message?.id) < 0) {
            this.#onError(new WeirError('Gap',
                'the page lacks earlier messages of this chat'));
        }
        if (placed) {
            await this.#insert(turn, placed[0],
                [...placed[1], ...all.slice(end)], copy);
        } else if (turn.outcome?.status === 'failed' && copy &&
            copy === all.at(-1)) {
            // Without its error, the saved text would look complete.
            await this.#replay(turn.id, copy.id,
                (chunk) => chunk.type === 'error' ? [chunk] : []);
        }
        if (all.length === 0) {
            // A load that began before the end of the answer lacks it.
            const shown = this.#messages;

            if (await this.#awaitLoad(entry) && this.#messages.length === 1 &&
                this.#messages[0].id === turn.message?.id) {
                this.#messages = [...this.#messages, ...shown.slice(1)];
            }
        }
    }

    /**
     * Collects what place() needs. Most answers go to the end of the page, and
     * need only their prompt and outcome.
     * @param {Entry} entry
     * @returns {Promise<Turn>}
     */
    async #readTurn(entry) {
        const {id, live} = entry;
        const {signal} = this.#closed;
        const {chat} = this.#channels;
        const weir = this.#weir;
        const channel = `${chat}/${id}`;
        const outcome = await readOutcome(weir, channel, signal);
        // The prompt may be large, and most pages that load do not need it.
        const known = {id, live, outcome, messageId: outcome?.messageId};

        if (!live && outcome?.partsBefore === 0 &&
            hasAnswer(this.#messages, known)) {
            return known;
        }
        const {message, previousId} = await readPrompt(weir, channel, signal);
        /** @type {Turn} */
        const turn = {message, previousId, id, live, outcome};

        if (this.#messages.length === 0 && (previousId || outcome && !live)) {
            turn.live = !await this.#awaitLoad(entry) && live;
            turn.outcome ??= await readOutcome(weir, channel, signal);
        }
        const messages = this.#messages;
        const own = promptIndex(messages, turn);
        const next = own >= 0 && messages[own + 1];

        turn.messageId = turn.outcome?.messageId ??
            (message?.role === 'assistant' ? message.id
                : next ? await readMessageId(weir, channel, signal) : id);
        const occupied = next && indexOf(messages, turn.messageId) < 0;

        if (next && (turn.live ? turn.outcome || !occupied : !turn.outcome)) {
            const former = this.#answers[this.#answers.indexOf(entry) - 1]
                ?.id ?? await readFormerAnswer(weir, chat, signal);

            if (former !== id) {
                turn.formerId = (await readOutcome(weir, `${chat}/${former}`,
                    signal))?.messageId;
            }
        }
        if (hasAnswer(messages, turn) || occupied && !turn.live) {
            // The backend may have died, or have saved just before the end.
            turn.outcome ??= await confirmOutcome(weir, channel, signal);
        }
        return turn;
    }

    /**
     * A load has all of a turn that was over before it began. If the page has
     * nothing of such a turn, the application has deleted it.
     * @param {Turn} turn
     */
    async #isDeleted(turn) {
        const messages = this.#messages;
        const ms = performance.now() - this.#began +
            (this.options.loadAgeMs ?? LOAD_AGE_MS);

        return !turn.live && promptIndex(messages, turn) < 0 &&
            indexOf(messages, turn.messageId) < 0 &&
            !await isRecent(this.#weir, `${this.#channels.chat}/${turn.id}`,
                this.#closed.signal, ms);
    }

    /**
     * Gives a new page time to set its messages. The SDK has no public event
     * for that. Returns true if it has set them.
     * @param {Entry} entry A newer answer ends the wait.
     */
    async #awaitLoad(entry) {
        const before = this.#messages;
        const end = this.#began + (this.options.loadWaitMs ?? LOAD_WAIT_MS);

        while (this.#idle && entry === this.#answers.at(-1) &&
            performance.now() < end) {
            if (this.#messages !== before) {
                return true;
            }
            await pause(LOAD_POLL_MS);
        }
        return false;
    }

    /**
     * @param {Turn} turn
     * @param {UIMessage[]} before
     * @param {UIMessage[]} after
     * @param {UIMessage} [copy] What the page had of the answer.
     */
    async #insert({id, message}, before, after, copy) {
        // The SDK appends, unless it has an assistant's message to write into.
        /** @type {UIMessage[]} */
        const slot = message?.role !== 'assistant' &&
            (after.length > 0 || before.at(-1)?.role === 'assistant')
            ? [{id, role: 'assistant', parts: []}] : [];

        this.#messages = [...before, ...slot, ...after];
        try {
            await this.#replay(id, (slot[0] ?? before.at(-1))?.id,
                (chunk) => withoutCallback(chunk, copy));
        } finally {
            if (slot.length > 0) {
                this.#messages = this.#messages.filter(
                    (it) => it.id !== id || it.parts.length > 0);
            }
        }
    }

    /**
     * A call without a message bypasses the SDK's queue. Without `messageId`,
     * it would write into any message whose approved tool has no result.
     * @param {string} id
     * @param {string | undefined} messageId
     * @param {Reading['filter']} filter
     */
    #replay(id, messageId, filter) {
        const options = {metadata: {}, messageId};

        replays.set(options.metadata,
            {chat: this.#channels.chat, id, joined: false, filter});
        return this.chat.sendMessage(undefined, options);
    }

    get #messages() {
        const {chat} = this;
        /** @type {UIMessage[]} */
        let messages = [];

        if (!('setMessages' in chat)) {
            return chat.messages;
        }
        // The `messages` of useChat are those of one render. An updater gets
        // the current ones, and causes a render unless it throws.
        try {
            chat.setMessages((current) => {
                messages = current;
                throw messages;
            });
        } catch (error) {
            if (error !== messages) {
                throw error;
            }
        }
        return messages;
    }

    set #messages(messages) {
        if ('setMessages' in this.chat) {
            this.chat.setMessages(() => messages);
        } else {
            this.chat.messages = messages;
        }
    }
}
