// SPDX-License-Identifier: Apache-2.0
// Types of ai.js. doc/build/ai-sdk.md is the guide.

import type {ChatTransport, HttpChatTransportInitOptions, UIMessage,
    UIMessageChunk} from 'ai';
import type {Weir} from './weir.js';

/** The page and the backend must give the same `user` and `namespace`. */
export interface ChatOwner {
    weir: Weir;
    /** The `sub` of the user's token. */
    user: string;
    /** Default: "ai". */
    namespace?: string;
}

/** Also takes the options of DefaultChatTransport. A resume makes no request to
 * the backend, so there is none to prepare. */
export type TransportOptions<M extends UIMessage = UIMessage> = ChatOwner &
    Omit<HttpChatTransportInitOptions<M>, 'prepareReconnectToStreamRequest'>;

/** The result of useChat(), or an instance of Chat. */
export type FollowedChat<M extends UIMessage = UIMessage> = {
    readonly id: string;
    sendMessage(message: M | undefined, options: {metadata: unknown}):
        Promise<void>;
    resumeStream?(options: {metadata: unknown}): Promise<void>;
    readonly experimental_queuedMessages?: M[];
    experimental_sendQueuedMessageNow?(id: string): Promise<void>;
} & ({setMessages(update: (messages: M[]) => M[]): void} | {messages: M[]});

export interface FollowOptions {
    /** Gets the errors that belong to no request: a refused subscription, a
     * stop that was not delivered, or messages that the page has missed.
     * Default: console.error. */
    onError?(error: Error): void;
    /** How long after follow() an empty chat may take to set its saved
     * messages. Then it gets the newest turn from weir. Default: 5000. */
    loadWaitMs?: number;
    /** How long before follow() the saved messages may have been read. A turn
     * that ended earlier, and that they lack, counts as deleted. Default: 5000.
     * With Infinity, the page always gets the newest turn. */
    loadAgeMs?: number;
}

export class WeirChatTransport<M extends UIMessage = UIMessage>
implements ChatTransport<M> {
    constructor(options: TransportOptions<M>);
    /**
     * Connects a chat that uses this transport, until you call the result. The
     * chat gets the newest answer if it lacks that, and each later question and
     * answer from any device. Its stop() stops the backend. Calling the result
     * does not. An effect may end and repeat the call in each render.
     */
    follow(chat: FollowedChat<M>, options?: FollowOptions): () => void;
    /** Fails unless the chat is followed. */
    sendMessages: ChatTransport<M>['sendMessages'];
    /** Makes follow() read the last answer again if the chat lacks it or its
     * end. The result is always null. */
    reconnectToStream: ChatTransport<M>['reconnectToStream'];
}

export interface AnswerOptions extends ChatOwner {
    /** Any non-empty string. */
    chatId: string;
    /** The chat so far. The user's pages receive the last message, but never a
     * system message. */
    messages: UIMessage[];
    /** Calls the model. The signal aborts on a stop, and when publishing has
     * failed. A stream that is still open 5 seconds later is canceled. */
    stream(options: {abortSignal: AbortSignal}):
        ReadableStream<UIMessageChunk> |
        PromiseLike<ReadableStream<UIMessageChunk>>;
    /** Gets a promise for the end of the answer, which never rejects. */
    waitUntil?(done: Promise<void>): void;
    /** Gets what the stream or the client threw after publishAnswer() resolved.
     * Pages do not see it. Default: console.error. */
    onError?(error: unknown): void;
    /** As for publish(). With "http", the client opens no WebSocket. */
    transport?: 'ws' | 'http';
    /** Keep it well below the namespace's `abandon_after`. A page also gives up
     * after 12 missed heartbeats, but waits at least a minute. 0 and Infinity
     * turn heartbeats off. Default: 5000. */
    heartbeatMs?: number;
}

/** The body of the backend's response. */
export interface Answer {
    /** The prefix of the chat's channels. */
    chat: string;
    id: string;
    /** True if another request continues the same message or has used its tool
     * approval, so that `stream` was not called. */
    joined: boolean;
}

/** Resolves when the answer has started, and publishes it in the background.
 * If weir is unavailable, it rejects without calling `stream`. */
export function publishAnswer(options: AnswerOptions): Promise<Answer>;
