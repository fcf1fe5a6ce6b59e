// SPDX-License-Identifier: Apache-2.0
// Types of weir.js. A call fails with a TypeError if it gets an option that is
// not listed here, unless its value is undefined.

export type Json = null | boolean | number | string | Json[] |
    {[name: string]: Json};

export type State = 'connecting' | 'open' | 'waiting' | 'closed';

export interface StateDetail {
    url: string;
    /** The error that made the client wait or close. */
    error?: WeirError | null;
    /** The delay before the next attempt. */
    retryMs?: number;
    /** The number of consecutive failures. */
    attempt?: number;
}

export type StateListener = (state: State, detail: StateDetail) => void;

export interface Retry {
    operation: 'connect' | 'renew' | 'subscribe' | 'publish' | 'history' |
        'erase' | 'recheck';
    channel?: string;
    /** The number of tries so far. */
    attempt: number;
}

/** An option that is undefined or null has its default. */
export interface Options {
    url?: string;
    /** Nodes of one cluster. The client tries the next when one fails. */
    urls?: string | string[];
    /** "random", the default, starts at any of `urls`, which spreads clients.
     * "listed" starts at the first. */
    urlOrder?: 'random' | 'listed';
    /** An API key or a token. The client calls a function for each connection
     * and HTTP request, before a token expires, and again if a subscribe or
     * publish is unauthorized. It retries a function that fails, except with
     * ApiKeyRefusedError. */
    apiKey: string | (() => string | Promise<string>);
    /** How long the client waits for the apiKey function before it calls it
     * again. Default: 10000, and 60000 in a renewal; renew() then rejects.
     * 0 and Infinity mean no limit. */
    apiKeyTimeoutMs?: number;
    /** After this many failures of the apiKey function before the first
     * connection, whatever waits for the connection rejects. With Infinity, it
     * keeps waiting. The default is 5, but only connect() then rejects during
     * the first 30 seconds in which the function returns no key. */
    apiKeyTries?: number;
    /** Replaces the platform's WebSocket class. */
    WebSocket?: unknown;
    fetch?: typeof fetch;
    onState?(state: State, detail: StateDetail): void;
    /** Called when `isolated` changes. Without it, isolation causes a warning
     * on the console. */
    onIsolated?(isolated: boolean): void;
    /** Called for each failure that the client will retry. Without it, repeated
     * failures that no `onState` gets cause a warning on the console. */
    onRetry?(error: WeirError, retry: Retry): void;
    /** Returns 0 to 1, to choose the first URL and the retry delays.
     * Default: Math.random. */
    random?(): number;
    /** How long the client retries a publish. Default: 60000. 0 and Infinity
     * mean no limit. */
    publishTimeoutMs?: number;
    /** The maximum number of pending publishes. Default: 100000, of which 1000
     * may use HTTP. */
    publishesMax?: number;
    /** The maximum total size of pending publishes. Default: 16 MB. */
    publishBytesMax?: number;
    /** @deprecated A refused event always fails the publish. */
    rejectFailed?: true;
    /** With false, WrongCellError is final. By default, subscriptions and
     * history() follow its URLs to another cell, with the same `apiKey`. */
    followCells?: boolean;
}

export interface PublishOptions {
    transport?: 'ws' | 'http';
    /** Each event is a string of JSON and is sent unchanged. */
    raw?: boolean;
    /** One key for each event, or true (the default) to generate them. With
     * false, a publish fails if its response is lost. */
    idempotencyKeys?: boolean | string[];
    /** @deprecated A refused event always fails the publish. */
    rejectFailed?: true;
    /** Marks the last event as the end of the channel's stream. The publish
     * fails with "EndDropped" if a handler drops the mark. */
    end?: boolean;
    /** For state that is soon outdated, such as a pointer's position. The
     * channel's next publish with `replace` takes its place if it has not been
     * sent yet, and it is dropped while the client is offline or closed. It
     * then resolves with `dropped`. Not with `end` or over HTTP. */
    replace?: boolean;
}

export interface PublishResult {
    successful: {identifier: string; index: number}[];
    /** Empty, except in the error "EventsRefused". */
    failed: {identifier: string; index: number; code: string;
        message: string}[];
    /** With `replace`: the client gave the publish up, and both lists are
     * empty. If only its response was lost, it is stored nevertheless. */
    dropped?: true;
}

/** Without a value, there is no replay. Infinity means all events. */
export type Replay = {after: string | null | undefined} |
    {last: number | undefined} | {seconds: number | undefined} |
    {since: Date | string | undefined} | {all: true} | {complete: true};

export type FilterValue = string | number | boolean | null;

/** Conditions on up to 8 members of an event, with 100 values in all:
 * `{'data.region': ['eu', 'us'], sender: {not: ['ann']}}`. Each member must
 * equal one of its values, or with `not` none. Dots reach nested members, and
 * an array stands for its elements. A missing member equals nothing, and an
 * undefined condition is left out. Gaps and the end of a stream always pass.
 * An invalid filter is a TypeError, as is one with an unsafe integer. AWS
 * has no filters, so a subscription fails there with "FilterUnsupported". */
export type Filter = {
    readonly [member: string]: readonly FilterValue[] |
        {readonly not: readonly FilterValue[]} | undefined;
};

export interface Meta {
    /** The event's own channel, even in a wildcard subscription. */
    channel: string;
    /** When a node accepted the event; null from a server such as AppSync. */
    time: Date | null;
    /** The identifier that the publisher received; null from AppSync. */
    identifier: string | null;
    /** The position after this event; null from a server without cursors. */
    cursor: string | null;
    /** The event as it was published. */
    text: string;
    /** Present if the event ends its stream. */
    end?: true;
}

/** `cursor` and `end` are those of the batch's last event. */
export type BatchMeta = Pick<Meta, 'channel' | 'cursor' | 'end'>;

export interface End {
    /** incomplete: the stream has ended, but a gap took some or all of it.
     * abandoned: no event came for the namespace's `abandon_after`. empty: the
     * same, and the channel has no event at all. */
    reason: 'finished' | 'incomplete' | 'abandoned' | 'empty';
}

export interface Gap {
    /** retention: the events expired. slow: the namespace has no history, and
     * the client did not read in time. corrupt: the server's copy is damaged.
     * erased: the events were erased, so a reload does not bring them back.
     * cursor: the server rejected the cursor, and all retained events follow.
     * reset: with `keep = latest`, forget all values; a snapshot follows.
     * no-replay: the server cannot resume subscriptions. */
    reason: 'retention' | 'slow' | 'corrupt' | 'erased' | 'cursor' | 'reset' |
        'no-replay';
    from: string | null;
    to: string | null;
    missed?: number;
    /** The server's error, if the reason is "cursor". */
    error?: WeirError;
}

export interface Presence<I = Json> {
    count: number;
    /** The members, or null if there are too many to list. The server verifies
     * `user`, `key`, `mode` and `issuer`, but not `id` and `info`. */
    members: {id: string; key: string; user?: string; mode?: string;
        issuer?: string; info?: I}[] | null;
}

export interface SubscribeOptions<T = any, M = Meta, I = Json> {
    replay?: Replay;
    /** Only matching events arrive. Not with `keep = latest`. */
    filter?: Filter | undefined;
    /** With `keep = latest`, as for latest(). */
    intervalMs?: number | undefined;
    /** Closes the subscription at the end of the stream. Not for a wildcard. */
    until?: 'end';
    /** With `until`, the last call. The subscription is closed by then. */
    onEnd?(end: End): void;
    /** Called when the subscription has caught up: after its replay, even an
     * empty one, and again after each reconnect, pause or `reset` gap. */
    onLive?(): void;
    /** Reports changes of the connection that carries the subscription, which
     * may be to another cell than the client's own. */
    onState?: StateListener;
    /** With false, sinks with `unconfirmed_after` still send the events that
     * this subscription receives. That is the default with `presence` or
     * `onPresence` but no `onEvent`, so pass true to iterate over those. */
    confirm?: boolean;
    /** The wildcard matches only one segment. */
    shallow?: boolean;
    /** Identifies this client to the other members of the channel. */
    presence?: {id?: string; info?: I};
    /** Receives the members at the start, on each change and on reconnect. */
    onPresence?(presence: Presence<I>): void;
    onEvent?(event: T, meta: M): void;
    onGap?(gap: Gap): void;
    onError?(error: WeirError): void;
}

export type Item<T = any, M = Meta> = (M & {event: T; gap?: undefined}) |
    {gap: Gap; event?: undefined};

export class Subscription<T = any, M = Meta, I = any>
implements AsyncIterable<Item<T, M>> {
    readonly channel: string;
    /** Resolves when the server has accepted the subscription. Rejects if it
     * ends first, or after `apiKeyTries`. If it is not `closed` then, `ready`
     * is a new promise for the next try. */
    readonly ready: Promise<void>;
    /** A position after the last event. It also advances without events. */
    readonly cursor: string | null;
    /** The position before the first event, once `ready` has resolved. Pass it
     * to history() as `before` for older events. */
    readonly start: string | null;
    readonly closed: boolean;
    unsubscribe(): void;
    /** Replaces this member's presence info, also for later reconnects. Call it
     * as often as you like: the newest is sent, at most ten times a second.
     * Over 1,024 bytes of JSON, `onError` gets "InfoTooLarge" instead. */
    setInfo(info: I | undefined): void;
    pause(): void;
    resume(): void;
    [Symbol.asyncIterator](): AsyncIterator<Item<T, M>>;
}

/** Values and their position. A HistoryPage is one. */
export interface ValuesPage<T = any> {
    events: {channel: string; event: T; cursor?: string; end?: true}[];
    /** Null if no position fits the values, so a whole snapshot must follow. */
    next: string | null;
    more?: boolean;
    gap?: Gap;
}

export interface LatestOptions<T = any> {
    /** Values of this channel or wildcard that were read earlier. The first
     * snapshot then consists of these and of what has changed since. */
    initial?: ValuesPage<T> | null | undefined;
    /** Each channel updates at most once in this time, 0 to 60000. Its last
     * value always arrives. */
    intervalMs?: number | undefined;
    /** Called for each update with its channel, and for each complete snapshot
     * with all of its channels and those that have vanished. A channel that
     * `values` lacks was removed. */
    onChange?(values: ReadonlyMap<string, T>, channels: string[]): void;
    /** Called when the map has caught up, also after each reconnect. */
    onLive?(): void;
    /** The map continues, but a channel may be missing or outdated until its
     * next update. It handles the reasons "reset" and "cursor" itself. */
    onGap?(gap: Gap): void;
    onError?(error: WeirError): void;
    /** As for subscribe(). */
    onState?: StateListener;
}

export interface Latest<T = any> {
    /** The value of each channel. It is always the same object, and is empty
     * until `ready`. While the client is offline, it keeps its values. */
    readonly values: ReadonlyMap<string, T>;
    /** Resolves when the first snapshot is complete. */
    readonly ready: Promise<void>;
    readonly closed: boolean;
    unsubscribe(): void;
    /** The values as plain data, for the option `initial`. Await `ready` first:
     * until then, the result has no `next`. */
    toJSON(): ValuesPage<T>;
}

export interface HistoryOptions {
    after?: string | null;
    /** Reads backwards from a page's `previous` or a subscription's `start`.
     * It excludes the other positions, `until` and `wait`. */
    before?: string | null;
    last?: number;
    seconds?: number;
    /** RFC 3339 in UTC, as Date.toISOString() gives it. */
    since?: Date | string;
    all?: boolean;
    /** As `all`, with a `gap` if earlier events have expired. */
    complete?: boolean;
    /** 1 to 1000. */
    limit?: number;
    /** Seconds to wait for an event, up to 60. */
    wait?: number;
    /** Stops the page at the end of the stream. Not for a wildcard. */
    until?: 'end';
    /** As for subscribe(). A page can then be short or empty although it has
     * `more` or `previous`, so continue while it has those. */
    filter?: Filter | undefined;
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
        end?: true;
    }[];
    /** The cursor to pass as `after` for the next page. */
    next: string;
    /** True if events or a gap follow this page. */
    more?: boolean;
    /** The cursor to pass as `before`, if older events remain. */
    previous?: string;
    /** With `until`: the stream has ended. */
    end?: true;
    /** With `until`: no event came for the namespace's `abandon_after`. */
    abandoned?: true;
    /** With `abandoned`: the channel has no event at all. */
    empty?: true;
    /** Missing events before these. Erased ones may also lie among them. */
    gap?: Gap;
}

export interface Erasure {
    id: string;
    /** Absent for the default API. */
    api?: string;
    channel: string;
    /** Empty if the whole channel was erased. */
    identifiers: string[];
    /** The identifiers that no node found. */
    not_found?: string[];
    /** RFC 3339, with milliseconds. */
    time: string;
    /** The nodes that have not confirmed that they hide the events. */
    pending: {node: string; reason: string; message: string}[];
    /** Present if the erasure is stored on fewer nodes than it should be. */
    warning?: string;
}

export type RecheckTarget = {user: string; channel?: string} |
    {user?: string; channel: string};

export interface RecheckResult {
    /** The IDs of the nodes on which the recheck is in effect. */
    responded: string[];
    /** The other nodes. They apply it when they return. */
    missing: {node: string; reason: string; message: string}[];
    /** How many readers it matched on the nodes that responded. Absent if one
     * of them cannot count. */
    readers?: number;
    /** Present if the recheck is stored on fewer nodes than it should be. */
    warning?: string;
}

export class WeirError extends Error {
    constructor(errorType?: string, message?: string, members?: object);
    readonly errorType: string;
    /** The status code, if the error is an HTTP response. */
    readonly status?: number;
    readonly errorCode?: number;
    /** True if an HTTP request, the apiKey function or the search for a cell
     * failed, and may succeed later. */
    readonly again?: boolean;
    /** The wait that the response's Retry-After asks for. */
    readonly retryAfterMs?: number;
    /** What the apiKey function, `fetch` or the WebSocket class threw. */
    readonly cause?: unknown;
    /** With "WrongCellError", the URLs that serve the channel, if known. */
    readonly urls?: string[];
    /** The gap, if `errorType` is "Gap". */
    readonly gap?: Gap;
    /** The outcome of each event, if `errorType` is "EventsRefused". */
    readonly successful?: PublishResult['successful'];
    readonly failed?: PublishResult['failed'];
}

/**
 * Throw this from the apiKey function when no retry can help, as after a
 * logout. The client closes, and its subscriptions and pending WebSocket
 * publishes fail with this error, whose `errorType` is "ApiKeyError".
 */
export class ApiKeyRefusedError extends WeirError {
    constructor(message?: string);
}

/**
 * The channel segment that `${NAME|segment}` stands for in a permission when
 * the token's claim has this value. Throws a TypeError for an empty string,
 * and for a number that is not a safe integer.
 */
export function channelSegment(claim: string | number | bigint): string;

/** Prevents inference: other members' info need not look like the first. */
export type Explicit<I> = [I][I extends unknown ? 0 : never];

export class Weir {
    constructor(options: Options);
    readonly state: State;
    /** The node has lost its peers, so subscriptions may be behind and
     * publishes wait. The client moves as soon as it finds a better node. */
    readonly isolated: boolean;
    /** True from close() until connect(), subscribe() or latest(). */
    readonly closeRequested: boolean;
    readonly url: string;
    /** Calls the listener like `onState`, until you call the result. */
    watchState(listener: StateListener): () => void;
    /** Calls the listener like `onIsolated`, until you call the result. */
    watchIsolated(listener: (isolated: boolean) => void): () => void;
    /** Rejects if the server refuses a fixed `apiKey`, which closes the client.
     * Also rejects after `timeoutMs`, or if an apiKey function has failed
     * `apiKeyTries` times before the first connection; the client then keeps
     * trying. */
    connect(options?: {timeoutMs?: number}): Promise<void>;
    /** With `batch`, events that are ready together arrive as one array, in
     * far fewer bytes. */
    subscribe<T = any, I = any>(channel: string,
        options: SubscribeOptions<T[], BatchMeta, Explicit<I>> & {batch: true}):
        Subscription<T[], BatchMeta, I>;
    /** `T` is the type of an event, and `I` that of a member's `info`. */
    subscribe<T = any, I = any>(channel: string,
        options?: SubscribeOptions<T, Meta, Explicit<I>> & {batch?: false}):
        Subscription<T, Meta, I>;
    /** The values of a channel or wildcard in a namespace with `keep = latest`,
     * as a map that stays current. In any other namespace, `ready` rejects and
     * `onError` gets the error. */
    latest<T = any>(channel: string, options?: LatestOptions<T>): Latest<T>;
    /** Publishes one event or an array of up to five. Rejects with
     * "EventsRefused" if the server refuses any of them; the error's
     * `successful` lists the others. A value that JSON cannot represent, such
     * as binary data, a Map or NaN, is a TypeError, and nothing is sent. */
    publish(channel: string, events: unknown, options?: PublishOptions):
        Promise<PublishResult>;
    history<T = any>(channel: string, options?: HistoryOptions):
        Promise<HistoryPage<T>>;
    /** Erases all events so far of a channel or a wildcard. */
    erase(channel: string): Promise<Erasure>;
    /** Erases 1 to 100 events. An empty or undefined list is a TypeError. */
    erase(channel: string, identifiers: readonly string[]): Promise<Erasure>;
    /** Makes all nodes ask again whether a user, or the subscribers of a
     * channel or wildcard, may read. */
    recheck(target: RecheckTarget): Promise<RecheckResult>;
    /** Checks the connection or reconnects now. Automatic in a browser. */
    wake(): void;
    /** Gets a new credential from `apiKey`. Await it after a change of users,
     * and call it before an authorizer's token expires. If the function fails,
     * this rejects and the connection keeps its credential. */
    renew(): Promise<void>;
    /** Ends all subscriptions and pending calls. A later publish is sent, but
     * leaves the client closed. */
    close(): void;
}

export default Weir;
