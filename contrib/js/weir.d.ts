// SPDX-License-Identifier: Apache-2.0
// Types of weir.js.

export type Json = null | boolean | number | string | Json[] |
    {[name: string]: Json};

export type State = 'connecting' | 'open' | 'waiting' | 'closed';

export interface StateDetail {
    url: string;
    /** Why it waits or is closed. */
    error?: WeirError | null;
    /** How long it waits. */
    retryMs?: number;
    /** Failures in a row. */
    attempt?: number;
}

export interface Options {
    url?: string;
    /** Servers of one cluster; the next is tried when one fails. */
    urls?: string | string[];
    /** A function is called for each connection and each HTTP request, and
     * once more when the server refuses a subscribe or a publish. */
    apiKey: string | (() => string | Promise<string>);
    /** Where there is none, such as in Node before 22: that of "ws". */
    WebSocket?: unknown;
    fetch?: typeof fetch;
    onState?(state: State, detail: StateDetail): void;
    /** 0 to 1, for the waits between attempts; Math.random. */
    random?(): number;
    /** How long a publish is tried; 60000. */
    publishTimeoutMs?: number;
    /** Publishes that may wait for their answers at once; 1000. */
    publishesMax?: number;
    /** And their size; 16 MB. */
    publishBytesMax?: number;
}

export interface PublishOptions {
    transport?: 'ws' | 'http';
    /** Each event is a string of JSON and is sent unchanged. */
    raw?: boolean;
    /** true, which is the default: made here. false: none, and so a publish
     * whose answer is lost fails. Else one for each event. */
    idempotencyKeys?: boolean | string[];
}

export interface PublishResult {
    successful: {identifier: string; index: number}[];
    failed: {identifier: string; index: number; code: string;
        message: string}[];
}

export type Replay = {after: string} | {last: number} | {seconds: number} |
    {since: Date | string} | {all: true};

export interface Meta {
    /** Where it was published, also for a wildcard. */
    channel: string;
    /** When a node took it; null from a server that does not say, as AWS's. */
    time: Date | null;
    /** What its publisher was answered with; null likewise. */
    identifier: string | null;
    /** The place after this event; null from a server without cursors. */
    cursor: string | null;
    /** The event as it was published. */
    text: string;
}

export interface Gap {
    /** retention: they left the window. slow: the namespace keeps none, and we
     * did not read in time. corrupt: the server's copy is damaged. cursor: the
     * server did not know ours, and everything that it holds follows.
     * no-replay: it cannot resume at all. */
    reason: 'retention' | 'slow' | 'corrupt' | 'cursor' | 'no-replay';
    from: string | null;
    to: string | null;
    missed?: number;
    /** With the reason "cursor": the server's own. */
    error?: WeirError;
}

export interface Presence {
    count: number;
    /** null: too many to list. The server has verified `user`, `key`, `mode`
     * and `issuer`; the member has chosen `id` and `info`. A node of an earlier
     * release reports only `key` of the first four. */
    members: {id: string; key: string; user?: string; mode?: string;
        issuer?: string; info?: Json}[] | null;
}

export interface SubscribeOptions<T = any> {
    replay?: Replay;
    /** Who this is, to others on the channel. */
    presence?: {id?: string; info?: Json};
    /** Who is there: at first, after each change, and after a reconnect. */
    onPresence?(presence: Presence): void;
    onEvent?(event: T, meta: Meta): void;
    onGap?(gap: Gap): void;
    onError?(error: WeirError): void;
}

export type Item<T = any> = (Meta & {event: T; gap?: undefined}) |
    {gap: Gap; event?: undefined};

export class Subscription<T = any> implements AsyncIterable<Item<T>> {
    readonly channel: string;
    /** Resolves once the server has said yes. */
    readonly ready: Promise<void>;
    /** The place after the last event. */
    readonly cursor: string | null;
    readonly closed: boolean;
    unsubscribe(): void;
    pause(): void;
    resume(): void;
    [Symbol.asyncIterator](): AsyncIterator<Item<T>>;
}

export interface HistoryOptions {
    after?: string;
    last?: number;
    seconds?: number;
    /** RFC 3339 in UTC, as Date.toISOString() gives it. */
    since?: string;
    all?: boolean;
    /** 1 to 1000. */
    limit?: number;
    /** Seconds to wait for an event, up to 60. */
    wait?: number;
    signal?: AbortSignal;
}

export interface HistoryPage<T = any> {
    events: {
        channel: string;
        event: T;
        /** RFC 3339, with milliseconds. */
        time: string;
        identifier: string;
        cursor: string;
    }[];
    /** For `after` of the next call. */
    next: string;
    gap?: Gap;
}

export class WeirError extends Error {
    readonly errorType: string;
    /** Of an HTTP answer. */
    readonly status?: number;
    readonly errorCode?: number;
    /** With the errorType "Gap". */
    readonly gap?: Gap;
}

/**
 * The channel segment that `${NAME|segment}` stands for in a permission when
 * the token's claim has this value. Throws a TypeError for an empty string,
 * and for a number that is not a safe integer.
 */
export function channelSegment(claim: string | number | bigint): string;

export class Weir {
    constructor(options: Options);
    readonly state: State;
    readonly url: string;
    connect(options?: {timeoutMs?: number}): Promise<void>;
    subscribe<T = any>(channel: string, options?: SubscribeOptions<T>):
        Subscription<T>;
    /** One event, or an array of up to five. */
    publish(channel: string, events: unknown, options?: PublishOptions):
        Promise<PublishResult>;
    history<T = any>(channel: string, options?: HistoryOptions):
        Promise<HistoryPage<T>>;
    /** Look at the connection now; pages do it by themselves. */
    wake(): void;
    /** Take a fresh key from `apiKey`, before the one in use ends. */
    renew(): Promise<void>;
    close(): void;
}

export default Weir;
