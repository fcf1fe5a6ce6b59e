// SPDX-License-Identifier: Apache-2.0
// A chat transport for the AI SDK; ai.d.ts documents it.

import {HttpChatTransport} from 'ai';
import {Follower, NOT_AN_ANSWER, replays} from './ai_follower.js';
import {checkOptions} from './options.js';

export {publishAnswer} from './ai_backend.js';

/**
 * @typedef {import('ai').UIMessage} UIMessage
 * @typedef {import('ai').ChatTransport<UIMessage>} Transport
 * @typedef {import('./ai.js').FollowedChat} FollowedChat
 */

const NOT_FOLLOWED = 'weir: this transport does not follow the chat. Create ' +
    'it once, not in each render, and add after `const chat = useChat(...)`: ' +
    'useEffect(() => transport.follow(chat), [transport, chat])';
const PENDING = {}; // the metadata of the transport's own resumeStream()

/** @extends {HttpChatTransport<UIMessage>} */
export class WeirChatTransport extends HttpChatTransport {
    #owner;
    /** @type {Map<string, Follower>} */
    #followers = new Map();

    /** @param {import('./ai.js').TransportOptions} options */
    constructor({weir, user, namespace, ...http}) {
        super(http);
        // The SDK has a field for each option that its version knows.
        checkOptions('new WeirChatTransport()', http,
            ['weir', 'user', 'namespace', ...Object.keys(this)]);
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
    follow(chat, options = {}) {
        checkOptions('follow()', options,
            ['onError', 'loadWaitMs', 'loadAgeMs']);
        const {id} = chat;
        const old = this.#followers.get(id);

        if (old?.followed) {
            throw new TypeError('weir: this chat is followed already');
        }
        // useChat returns a new object in each render, so an effect that
        // depends on it ends and begins again within one pass of React.
        const rendered = old && old.chat !== chat &&
            old.chat.sendMessage === chat.sendMessage;
        const follower = rendered
            ? Object.assign(old, {chat, options, followed: true})
            : new Follower(this.#owner, chat, options);

        this.#followers.set(id, follower);
        return () => {
            follower.followed &&= follower.chat !== chat;
            queueMicrotask(() => {
                if (follower.followed) {
                    return;
                }
                follower.close();
                if (this.#followers.get(id) === follower) {
                    this.#followers.delete(id);
                }
            });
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
    async reconnectToStream({chatId, metadata, abortSignal}) {
        if (metadata === PENDING) {
            await new Promise((resolve) =>
                abortSignal?.addEventListener('abort', resolve));
            return null;
        }
        const follower = await this.#follower(chatId);

        if (!follower.reading) {
            follower.retry();
        } else if (abortSignal?.aborted === false) {
            // The SDK sets the status to "ready" when a resume returns null,
            // unless a newer one is pending.
            follower.chat.resumeStream?.({metadata: PENDING});
        }
        return null;
    }

    /** @param {ReadableStream<any>} body */
    processResponseStream(body) {
        return body;
    }

    /**
     * It is never aborted, because a stop needs the answer's ID.
     * @param {Parameters<Transport['sendMessages']>[0]} options
     * @returns {Promise<import('./ai_follower.js').Reading>}
     */
    async #post(options) {
        const {trigger, messageId, messages} = options;
        const questionId = trigger === 'submit-message' && !messageId
            ? messages.at(-1)?.id : undefined;
        const body = await super.sendMessages(
            {...options, abortSignal: undefined});
        const text = await new Response(body).text();

        try {
            const {chat, id, joined} = JSON.parse(text);

            return {chat, id, joined, questionId};
        } catch {
            throw new TypeError(NOT_AN_ANSWER);
        }
    }

    /** @param {string} chatId */
    async #follower(chatId) {
        await null; // follow() may be in a later effect of the same render
        const follower = this.#followers.get(chatId);

        if (!follower?.followed) {
            const error = new TypeError(NOT_FOLLOWED);

            console.error(error); // useChat only stores it
            throw error;
        }
        return follower;
    }
}
