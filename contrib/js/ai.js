// SPDX-License-Identifier: Apache-2.0
// A chat transport for the AI SDK; ai.d.ts documents it.
//
// The SDK's own resume starts from an empty message and knows nothing of the
// question, so it can show neither a continuation nor another device's turn.
// A Follower instead restores the messages from which an answer began, and
// calls sendMessage(). The transport then reads that answer without a request.

import {HttpChatTransport} from 'ai';
import {chatChannels, readOutcome, readStream, textLength}
    from './ai_stream.js';
import {WeirError} from './weir.js';

export {publishAnswer} from './ai_backend.js';

/**
 * @typedef {import('ai').UIMessage} UIMessage
 * @typedef {import('ai').ChatTransport<UIMessage>} Transport
 * @typedef {import('./ai.js').Answer} Answer
 * @typedef {import('./ai.js').FollowedChat} FollowedChat
 */

const QUEUE_MAX = 100; // missed answers; any before them are reported as a gap
const ORDER_WAIT_MS = 10000;
const NOT_AN_ANSWER = 'weir: the backend must respond with the result of ' +
    'publishAnswer() as JSON, for the same namespace, user and chat ID';
const NOT_FOLLOWED = 'weir: this transport does not follow the chat. Create ' +
    'it once, not in each render, and add after `const chat = useChat(...)`: ' +
    'useEffect(() => transport.follow(chat), [transport, chat.id])';

/** @type {WeakMap<object, Answer>} By the metadata of a sendMessage(). */
const replays = new WeakMap();
/**
 * The answer that a chat has not read to its end. It outlives a follow(). The
 * key is the chat's sendMessage, which is the same in each render.
 * @type {WeakMap<object, string>}
 */
const unread = new WeakMap();

// The SDK takes this for a stop: no error, and no automatic continuation.
function abortError() {
    return Object.assign(new Error('the answer was stopped'),
        {name: 'AbortError'});
}

// Shows the answers of one chat, one at a time.
class Follower {
    #weir;
    #chat;
    #channels;
    #onError;
    #subscription;
    #closed = new AbortController();
    /** @type {string[]} Announced answers, oldest first. */
    #queue = [];
    #first = ''; // the only answer that the page may have loaded already
    #shown = ''; // the answer that was read last
    #reads = 0; // in progress
    #advancing = false;
    /** @type {Promise<unknown>} */
    #posted = Promise.resolve();

    /**
     * @param {import('./ai.js').ChatOwner} owner
     * @param {FollowedChat} chat
     * @param {(error: Error) => void} onError
     */
    constructor(owner, chat, onError) {
        this.#weir = owner.weir;
        this.#chat = chat;
        this.#channels = chatChannels(owner, chat.id);
        this.#onError = onError;
        this.#subscription = this.#weir.subscribe(
            `${this.#channels.chat}/answers`, {
                replay: {last: 1},
                onEvent: (id) => {
                    this.#first ||= id;
                    this.#enqueue(id);
                },
                onError,
            });
    }

    close() {
        this.#closed.abort(abortError());
        this.#subscription.unsubscribe();
    }

    retry() {
        if (this.#shown && this.#unread && this.#reads === 0) {
            this.#queue.splice(0, this.#queue.indexOf(this.#shown) + 1,
                this.#unread);
            this.#shown = '';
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
     * @param {Promise<Answer>} request
     * @param {AbortSignal} [signal]
     * @returns {ReadableStream<import('ai').UIMessageChunk>}
     */
    read(request, signal) {
        const reading = new AbortController();
        const chunks = this.#chunks(request, reading.signal);
        const settled = request.catch(() => null); // `chunks` throws the error
        const finish = () => reading.abort(abortError());
        // useChat also aborts when it unmounts. The same pass of React ends
        // follow(), so a microtask later the two cases differ.
        const stop = () => queueMicrotask(() => {
            if (!this.#closed.signal.aborted) {
                settled.then((answer) => answer && this.#weir.publish(
                    `${this.#channels.stop}/${answer.id}`, true,
                    {rejectFailed: true})).catch(this.#onError);
            }
            finish();
        });

        this.#reads++;
        this.#unread = '';
        signal?.addEventListener('abort', stop);
        this.#closed.signal.addEventListener('abort', finish);
        reading.signal.addEventListener('abort', async () => {
            await settled;
            signal?.removeEventListener('abort', stop);
            this.#closed.signal.removeEventListener('abort', finish);
            this.#reads--;
            this.#advance();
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
     * @param {Promise<Answer>} request
     * @param {AbortSignal} signal
     */
    async* #chunks(request, signal) {
        const {chat, id, joined} = await request;

        if (chat !== this.#channels.chat) {
            throw new TypeError(NOT_AN_ANSWER);
        }
        if (joined && id === this.#shown) {
            throw new WeirError('AlreadyContinued', 'an earlier request has ' +
                'continued this message, and its tools may have run; ' +
                'regenerate() asks again');
        }
        if (joined) {
            // Its prompt has the tool results that the model really got.
            this.#enqueue(id);
            throw abortError();
        }
        this.#shown = this.#unread = id;
        const outcome = yield* readStream(this.#weir, `${chat}/${id}`, signal);

        if (outcome.status === 'failed') {
            throw new WeirError('AnswerFailed',
                'the backend could not complete the answer');
        }
        this.#unread = '';
        // A page must not continue an answer that already has a successor.
        if (outcome.status === 'stopped' ||
            this.#queue.slice(0, -1).includes(id)) {
            throw abortError();
        }
    }

    /** @param {string} id */
    #enqueue(id) {
        if (!this.#queue.includes(id)) {
            this.#queue = [...this.#queue, id].slice(-QUEUE_MAX);
        }
        this.#advance();
    }

    async #advance() {
        if (this.#advancing) {
            return;
        }
        this.#advancing = true;
        try {
            // The SDK first finishes its request, and may begin the next.
            do {
                await new Promise((resolve) => setTimeout(resolve));
            } while (await this.#showNext());
        } finally {
            this.#advancing = false;
        }
    }

    // Returns false if there is nothing to do for now.
    async #showNext() {
        const {signal} = this.#closed;
        const {chat} = this.#channels;
        const shown = this.#shown;

        if (this.#reads > 0 || signal.aborted) {
            return false;
        }
        this.#queue.splice(0, this.#queue.indexOf(shown) + 1);
        const [id] = this.#queue;

        if (id === undefined) {
            return false;
        }
        try {
            const prompt = await this.#promptIfNew(id);

            signal.throwIfAborted();
            if (this.#reads > 0 || this.#shown !== shown) {
                return true; // the user has sent a message meanwhile
            }
            this.#shown = id;
            if (prompt) {
                const metadata = {};
                // Without a message, the SDK would add the answer to any
                // earlier one whose approved tool has no result.
                const message = prompt.message &&
                    {...prompt.message, messageId: undefined};

                this.#restore(prompt);
                replays.set(metadata, {chat, id, joined: false});
                await this.#chat.sendMessage(message, {metadata});
            }
        } catch (error) {
            this.#queue = this.#queue.filter((other) => other !== id);
            if (!signal.aborted) {
                this.#onError(/** @type {Error} */ (error));
            }
        }
        return true;
    }

    /**
     * Returns null if the page has all of the answer. A failed answer is always
     * read, because its saved text would look complete.
     * @param {string} id
     * @returns {Promise<import('./ai_stream.js').Prompt | null>}
     */
    async #promptIfNew(id) {
        const {signal} = this.#closed;
        const channel = `${this.#channels.chat}/${id}`;
        const outcome = id === this.#first && id !== this.#unread &&
            await readOutcome(this.#weir, channel, signal);

        if (outcome && outcome.status !== 'failed' && this.#messages.some(
            (message) => message.id === outcome.messageId &&
                message.parts.length > outcome.partsBefore &&
                textLength(message.parts) >= outcome.textLength)) {
            return null;
        }
        for await (const prompt of
            readStream(this.#weir, `${channel}/prompt`, signal)) {
            return prompt;
        }
        return null;
    }

    /**
     * Removes the prompt and what follows: a partial or regenerated answer.
     * @param {import('./ai_stream.js').Prompt} prompt
     */
    #restore({message, previousId}) {
        const messages = this.#messages;
        const own = messages.findIndex(({id}) => id === message?.id);
        const previous = messages.findIndex(({id}) => id === previousId);
        const found = own >= 0 ? own : previous >= 0 ? previous + 1 : undefined;

        this.#messages = message ? messages.slice(0, found) : [];
        if (found === undefined && previousId) {
            this.#onError(new WeirError('Gap',
                'the page lacks earlier messages of this chat'));
        }
    }

    get #unread() {
        return unread.get(this.#chat.sendMessage) ?? '';
    }

    set #unread(id) {
        unread.set(this.#chat.sendMessage, id);
    }

    get #messages() {
        const chat = this.#chat;
        /** @type {UIMessage[]} */
        let messages = [];

        if (!('setMessages' in chat)) {
            return chat.messages;
        }
        // The `messages` of useChat are those of one render.
        chat.setMessages((current) => messages = current);
        return messages;
    }

    set #messages(messages) {
        if ('setMessages' in this.#chat) {
            this.#chat.setMessages(() => messages);
        } else {
            this.#chat.messages = messages;
        }
    }
}

/** @extends {HttpChatTransport<UIMessage>} */
export class WeirChatTransport extends HttpChatTransport {
    #owner;
    /** @type {Map<string, Follower>} */
    #followers = new Map();

    /** @param {import('./ai.js').TransportOptions} options */
    constructor({weir, user, namespace, ...http}) {
        super(http);
        this.#owner = {weir, user, namespace};
    }

    // Keeps Vue from wrapping it in a proxy, which has no private fields.
    get [Symbol.toStringTag]() {
        return 'WeirChatTransport';
    }

    /**
     * @param {FollowedChat} chat
     * @param {import('./ai.js').FollowOptions} [options]
     */
    follow(chat, {onError = (error) => console.error('weir:', error)} = {}) {
        const {id} = chat;

        if (this.#followers.has(id)) {
            throw new TypeError('weir: this chat is followed already');
        }
        const follower = new Follower(this.#owner, chat, onError);

        this.#followers.set(id, follower);
        return () => {
            follower.close();
            if (this.#followers.get(id) === follower) {
                this.#followers.delete(id);
            }
        };
    }

    /** @param {Parameters<Transport['sendMessages']>[0]} options */
    async sendMessages(options) {
        const metadata = Object(options.metadata);
        const replay = replays.get(metadata);

        replays.delete(metadata); // a continuation inherits the metadata
        const follower = await this.#follower(options.chatId);

        options.abortSignal?.throwIfAborted();
        return follower.read(replay ? Promise.resolve(replay)
            : follower.inOrder(() => this.#post(options)), options.abortSignal);
    }

    /** @param {Parameters<Transport['reconnectToStream']>[0]} options */
    async reconnectToStream({chatId}) {
        (await this.#follower(chatId)).retry();
        return null;
    }

    /** @param {ReadableStream<any>} body */
    processResponseStream(body) {
        return body;
    }

    /**
     * It is never aborted, because a stop needs the answer's ID.
     * @param {Parameters<Transport['sendMessages']>[0]} options
     * @returns {Promise<Answer>}
     */
    async #post(options) {
        const body = await super.sendMessages(
            {...options, abortSignal: undefined});
        const text = await new Response(body).text();

        try {
            return JSON.parse(text);
        } catch {
            throw new TypeError(NOT_AN_ANSWER);
        }
    }

    /** @param {string} chatId */
    async #follower(chatId) {
        await null; // follow() may be in a later effect of the same render
        const follower = this.#followers.get(chatId);

        if (!follower) {
            const error = new TypeError(NOT_FOLLOWED);

            console.error(error); // useChat only stores it
            throw error;
        }
        return follower;
    }
}
