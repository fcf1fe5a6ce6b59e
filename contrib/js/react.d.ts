// SPDX-License-Identifier: Apache-2.0
// Types of react.js. Each hook accepts a client that is null or undefined, as
// on a server or before a login, and then does nothing.
import type {Explicit, Filter, Gap, HistoryPage, Json, Meta, Presence, State,
    ValuesPage, Weir, WeirError} from './weir.js';

export type Client = Weir | null | undefined;

/** Identifies this client to the other members of a channel. */
export interface Member<I = Json> {
    id?: string | undefined;
    info?: I | undefined;
}

export interface FeedOptions<T = any, I = Json> {
    /** How many stored events to load, 0 to 1000. Default: 50. */
    last?: number | undefined;
    /** How many events the list keeps; the oldest leave first. Each
     * loadOlder() raises it by the number that it loads. Default: 1000. */
    max?: number | undefined;
    /** Lists only matching events. It may be a new object in each render. When
     * its content changes, the list loads again. */
    filter?: Filter | undefined;
    /** A page that history() returned for this channel and filter, such as on
     * a server. The first render lists it, and the hook subscribes after it
     * without a request. If more than `last` events that are over a minute old
     * follow the page, a hook without `onEvent` loads the `last` ones instead.
     * Once the hook has a client, it ignores later pages.
     * If the client, channel, `filter`, `last` or `max` changes, it starts from
     * the page only if that has changed too, and otherwise loads the events.
     * The render throws a TypeError for anything but a page of the channel. */
    initial?: HistoryPage<T> | null | undefined;
    /** Watches the channel's members, and identifies this client to them. */
    presence?: Member<I> | undefined;
    /** Called once for each event after the stored ones, whereas a render can
     * add several. Another function does not restart the subscription. */
    onEvent?: ((event: T, meta: Meta) => unknown) | undefined;
}

export interface FeedEvent<T = any> extends Omit<Meta, 'text'> {
    event: T;
}

export interface Feed<T = any, I = Json> {
    /** Oldest first. Use `cursor` as the key of a list item: after an engine's
     * failover, an `identifier` can occur again. */
    readonly events: readonly FeedEvent<T>[];
    /** True until the stored events have arrived, or the hook has given up. */
    readonly loading: boolean;
    /** True while the client is connected and subscribed. After a reconnect,
     * it also waits up to five seconds for the events that it missed. */
    readonly live: boolean;
    /** True if events precede the list, also those that `max` has removed. */
    readonly hasOlder: boolean;
    /** Puts up to `last` older events before the list, or 50 if `last` is 0.
     * Concurrent calls share a request. It never rejects, but sets `error`. */
    readonly loadOlder: () => Promise<void>;
    /** The latest error, such as a rejected credential, until the hook is live
     * again. After a final one, it tries again on the next connection. */
    readonly error: WeirError | null;
    /** The latest gap: the list lacks events that are no longer available. */
    readonly gap: Gap | null;
    /** Null without the option `presence`, and while not `live`. */
    readonly presence: Presence<I> | null;
    readonly state: State;
}

/** The newest events of a channel or wildcard. A null channel has none. */
export function useSubscription<T = any, I = any>(weir: Client,
    channel: string | null | undefined,
    options?: FeedOptions<T, Explicit<I>>): Feed<T, I>;

export interface Values<T = any> {
    /** The value of each channel. A map never changes: updates give a new one,
     * at most every 50 ms. It keeps its values while the client is offline. */
    readonly values: ReadonlyMap<string, T>;
    /** True until the snapshot is complete, or the hook has given up. */
    readonly loading: boolean;
    /** True while the client is connected and has caught up. */
    readonly live: boolean;
    /** The latest error, until the hook is live again. */
    readonly error: WeirError | null;
    /** The latest gap: a channel may be missing or outdated. */
    readonly gap: Gap | null;
    readonly state: State;
}

export interface ValuesOptions<T = any> {
    /** As for useSubscription(): a page of history(), or toJSON() of latest().
     * The hook receives only what has changed since. If the page has `more`,
     * `loading` is true until the other values have arrived. */
    initial?: ValuesPage<T> | null | undefined;
    /** The server updates each channel at most once in this time, 0 to 60000.
     * The values stay while a change of it takes effect. */
    intervalMs?: number | undefined;
}

/** The values of a channel or wildcard in a namespace with `keep = latest`. */
export function useLatest<T = any>(weir: Client,
    channel: string | null | undefined, options?: ValuesOptions<T>): Values<T>;

export interface Stream<T = any> {
    /** All events so far, oldest first. */
    readonly events: readonly T[];
    /** The events that are strings, joined. */
    readonly text: string;
    /** idle: the channel is null, or the client was closed. loading: stored
     * events are still arriving. streaming: more are expected, also during a
     * reconnect. incomplete: the stream has ended, but a gap took some or all
     * of it. abandoned: no event came for the namespace's `abandon_after`.
     * empty: the same, and the channel has no event at all. error: the hook has
     * given up until the next connection. */
    readonly status: 'idle' | 'loading' | 'streaming' | 'finished' |
        'incomplete' | 'abandoned' | 'empty' | 'error';
    readonly error: WeirError | null;
    /** The latest gap: `events` and `text` lack a part. */
    readonly gap: Gap | null;
}

/** Reads a channel from its oldest retained event to the first end mark. */
export function useStream<T = any>(weir: Client,
    channel: string | null | undefined,
    options?: Pick<FeedOptions, 'filter'>): Stream<T>;

/** The members of a channel whose events the page does not show. `count` is 0
 * and `members` is null while they are unknown. */
export function usePresence<I = any>(weir: Client,
    channel: string | null | undefined, member?: Member<Explicit<I>>):
    Presence<I> & {error: WeirError | null};

export function useConnectionState(weir: Client): State;
