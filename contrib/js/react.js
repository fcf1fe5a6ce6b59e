// SPDX-License-Identifier: Apache-2.0
// React hooks for weir.js; react.d.ts documents them. Rendering has no side
// effect: a hook subscribes in an effect, and keeps what it has when React runs
// that effect again.
'use client';

import {useCallback, useEffect, useMemo, useSyncExternalStore} from 'react';

/** @import {BatchMeta, Subscription, Weir, WeirError} from './weir.js' */
/** @import {Filter, HistoryOptions, State, StateListener} from './weir.js' */
/** @import {HistoryPage, ValuesPage} from './weir.js' */
/** @import {Client, Feed, Member, Stream, Values} from './react.js' */
/** @typedef {Omit<Feed<any, any>, 'state' | 'loadOlder'>} Snapshot */
/** @typedef {{onError(e: WeirError): void, onState: StateListener}} Handlers */

const RETRY_MS = 2000; // doubled with each failure, up to:
const RETRY_MS_MAX = 30000;
const CATCH_UP_MS = 5000; // the wait for a `live` message after a reconnect
const RENDER_MS = 50; // between renders for events; doubled in a replay, up to:
const REPLAY_RENDER_MS = 2000;
const PAGE_EVENTS = 50;
const PAGE_EVENTS_MAX = 1000;
const OLD_EVENT_MS = 60000; // an older event shows that `initial` is stale
const OFFLINE_ERRORS = ['ConnectionLost', 'ConnectionTimeout'];
const CURSOR_ERRORS = ['UnknownCursorError', 'InvalidCursorError'];
const RESTART_GAPS = ['cursor', 'reset']; // all retained events follow

/**
 * Resolves when the client opens, on the signal, or after `ms` unless null.
 * @param {Weir} weir
 * @param {AbortSignal} signal
 * @param {number | null} ms
 * @returns {Promise<void>}
 */
function nextAttempt(weir, signal, ms) {
    return new Promise((resolve) => {
        const end = () => {
            unwatch();
            clearTimeout(timer);
            signal.removeEventListener('abort', end);
            resolve();
        };
        const unwatch = weir.watchState((state) => state === 'open' && end());
        const timer = ms === null ? undefined
            : setTimeout(end, Math.min(ms, 2 ** 31 - 1));

        signal.addEventListener('abort', end);
    });
}

/**
 * Calls `attempt` until it resolves, the signal, or the client's close().
 * @param {Weir} weir
 * @param {AbortSignal} signal
 * @param {() => Promise<void>} attempt
 * @param {(error: WeirError, again: boolean) => void} fail `again` says whether
 * another attempt may succeed on the same connection.
 */
async function retry(weir, signal, attempt, fail) {
    for (let n = 0; !signal.aborted && !weir.closeRequested; n++) {
        try {
            return await attempt();
        } catch (thrown) {
            if (!signal.aborted && !weir.closeRequested) {
                const error = /** @type {WeirError} */ (thrown);
                const again = isStale(error) || error.again === true;
                const ms = Math.min(RETRY_MS_MAX, RETRY_MS * 2 ** n);

                fail(error, again);
                await nextAttempt(weir, signal, again
                    ? (error.retryAfterMs ?? 0) + ms * Math.random() : null);
            }
        }
    }
}

/** @param {WeirError} error */
function isStale(error) {
    return CURSOR_ERRORS.includes(error.errorType);
}

/**
 * Keeps a store's subscription until the signal, an error that closes it, or a
 * call of `end`. Other errors go to `report`, except for being offline, and so
 * does null when the subscription's connection opens.
 * @template {{readonly closed: boolean, unsubscribe(): void}} S
 * @param {AbortSignal} signal
 * @param {object} store
 * @param {(handlers: Handlers, end: () => void) => S} store.open
 * @param {(state: State) => void} [store.changed]
 * @param {(error: WeirError | null) => void} store.report
 * @param {(subscription: S) => void} store.closed
 * @returns {Promise<void>} It rejects with the error that closed it.
 */
function keep(signal, {open, changed, report, closed}) {
    return new Promise((resolve, reject) => {
        const stop = () => end();
        const subscription = open({
            onError: (error) =>
                subscription.closed ? end(error) : report(error),
            onState(state, {error = null}) {
                changed?.(state);
                if (state === 'open' ||
                    error && !OFFLINE_ERRORS.includes(error.errorType)) {
                    report(error);
                }
            },
        }, stop);
        /** @param {WeirError} [error] */
        const end = (error) => {
            signal.removeEventListener('abort', stop);
            subscription.unsubscribe();
            closed(subscription);
            return error ? reject(error) : resolve();
        };

        signal.addEventListener('abort', stop);
    });
}

/**
 * `snapshot` is the current state, and `shown` is the last one that React got.
 * @template S
 */
class Store {
    /** @type {Set<() => void>} */
    #listeners = new Set();
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #timer;
    #pending = false;
    #pauseMs = RENDER_MS;
    /** True while missed events arrive, which need fewer renders. */
    replaying = false;

    /** @param {S} initial */
    constructor(initial) {
        this.initial = initial;
        this.snapshot = initial;
        this.shown = initial;
    }

    /**
     * Changes the state of the first render, which is also that of a server.
     * @param {Partial<S>} change
     */
    seed(change) {
        this.initial = {...this.initial, ...change};
        this.shown = this.snapshot = this.initial;
    }

    /** @param {() => void} listener */
    watch = (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
    };

    /**
     * Renders the change at once.
     * @param {Partial<S>} change
     */
    update(change) {
        clearTimeout(this.#timer);
        this.#timer = undefined;
        this.#pending = false;
        this.#pauseMs = this.replaying ? this.#pauseMs : RENDER_MS;
        this.shown = this.snapshot = {...this.snapshot, ...change};
        this.#listeners.forEach((listener) => listener());
    }

    /**
     * Renders the change at once, or with others if a render was recent.
     * @param {Partial<S>} change
     */
    batch(change) {
        this.snapshot = {...this.snapshot, ...change};
        this.#pending = true;
        if (this.#timer === undefined) {
            this.#flush();
        }
    }

    #flush() {
        this.#timer = undefined;
        if (this.#pending) {
            this.update({});
            // The pause begins after the render, which may take longer than it.
            this.#timer = setTimeout(() => {
                this.#timer = setTimeout(() => this.#flush(), this.#pauseMs);
                this.#pauseMs = Math.min(2 * this.#pauseMs, REPLAY_RENDER_MS);
            });
        }
    }
}

/**
 * The events of one channel: a page of history, then a subscription from there.
 * @extends {Store<Snapshot>}
 */
class FeedStore extends Store {
    /** @type {string | null} */
    #cursor = null;
    /** @type {string | null} The cursor for older events, if any remain. */
    #previous = null;
    /** @type {Promise<void> | null} */
    #loadingOlder = null;
    /** @type {WeirError | null} */
    #olderError = null;
    /** @type {Member} */
    #member = {};
    /** @type {Subscription | null} */
    #subscription = null;
    /** @type {AbortSignal | null} That of the last follow(). */
    #signal = null;
    /** How many more old events may follow `initial` before the list loads
     * again, which costs less than an unbounded replay. */
    #backlogLeft = Infinity;
    #reportsLive = false; // AWS does not say when a replay ends
    #lagMs = 0; // of the last live event, which includes the clocks' difference
    /** @type {import('./react.js').FeedOptions['onEvent']} */
    onEvent;

    /**
     * @param {string | null} channel
     * @param {number} last
     * @param {number} max
     * @param {Filter} [filter]
     * @param {HistoryPage} [page] It takes the place of the first request.
     */
    constructor(channel, last, max, filter, page) {
        super({events: [], loading: channel !== null, live: false,
            hasOlder: false, error: null, gap: null, presence: null});
        this.channel = channel ?? '';
        this.last = last;
        this.max = max;
        this.filter = filter;
        if (page !== undefined) {
            checkPage(page, this.channel, 'useSubscription');
            this.seed(this.#begin(page));
            this.#backlogLeft = last > 0 ? last : Infinity;
        }
    }

    /**
     * A page of history. With a filter, a node searches only so far in one
     * request, so this continues backwards until it has an event.
     * @param {Weir} weir
     * @param {HistoryOptions} options
     */
    async #page(weir, {last, before, ...options}) {
        const {channel, filter} = this;
        let page =
            await weir.history(channel, {last, before, filter, ...options});

        while (filter && page.events.length === 0 && page.previous &&
            !this.#signal?.aborted) {
            const {events, previous, gap = page.gap} = await weir.history(
                channel, {before: page.previous, filter, ...options});

            page = {events, previous, gap, next: page.next};
        }
        return page;
    }

    /**
     * The change that lists the newest `max` events. None leaves while older
     * ones load, because their page would no longer adjoin the list.
     * @param {Feed['events']} events
     * @param {Partial<Snapshot>} [change]
     */
    #list(events, change) {
        const excess = this.#loadingOlder ? 0 : events.length - this.max;

        if (excess > 0) {
            this.#previous = events[excess - 1].cursor;
        }
        return {...change,
            events: excess > 0 ? events.slice(excess) : events,
            hasOlder: this.#previous !== null && this.max > 0};
    }

    /** @param {Client} weir */
    async loadOlder(weir) {
        if (weir && this.snapshot.hasOlder && this.#previous !== null) {
            this.#loadingOlder ??= this.#loadBefore(weir, this.#previous);
            await this.#loadingOlder;
        }
    }

    /**
     * @param {Weir} weir
     * @param {string} before
     */
    async #loadBefore(weir, before) {
        const [result] = await Promise.allSettled([this.#page(weir,
            {before, limit: this.last || PAGE_EVENTS})]);
        const {events, error, gap} = this.snapshot;

        this.#loadingOlder = null;
        if (before !== this.#previous || weir.closeRequested) {
            this.update(this.#list(events)); // it has restarted or stopped
        } else if (result.status === 'rejected') {
            this.#olderError = result.reason;
            this.update(this.#list(events, {error: result.reason}));
        } else {
            const page = result.value;

            this.#previous = page.previous ?? null;
            this.max += page.events.length;
            this.update(this.#list([...eventsOf(page), ...events], {
                gap: page.gap ?? gap,
                error: error === this.#olderError ? null : error,
            }));
        }
    }

    /** @param {Member} member */
    setMember(member) {
        this.#member = member;
        this.#subscription?.setInfo(member.info);
    }

    /**
     * Runs until the signal or the client's close().
     * @param {Weir} weir
     * @param {boolean} presence
     * @param {AbortSignal} signal
     */
    follow(weir, presence, signal) {
        this.#signal = signal;
        return retry(weir, signal, async () => {
            // The socket opens while the history loads. The subscription gets
            // its error again.
            weir.connect().catch(() => {});
            while (!signal.aborted) {
                if (this.#cursor === null && this.last > 0) {
                    await this.#load(weir, signal);
                }
                await this.#subscribe(weir, presence, signal);
            }
        }, (error, again) => {
            this.#cursor = isStale(error) ? null : this.#cursor;
            this.update({error, loading: this.snapshot.loading && again});
        });
    }

    /**
     * @param {Weir} weir
     * @param {AbortSignal} signal
     */
    async #load(weir, signal) {
        const page = await this.#page(weir,
            {last: this.last, limit: this.last, signal});

        signal.throwIfAborted();
        if (weir.state === 'waiting') {
            weir.wake(); // a node has just responded
        }
        this.update(this.#begin(page));
    }

    /**
     * Moves to the end of a page, and returns the change that lists it.
     * @param {HistoryPage} page
     */
    #begin(page) {
        this.#cursor = page.next;
        this.#previous = page.previous ?? null;
        this.#backlogLeft = Infinity;
        return this.#list(eventsOf(page),
            {gap: page.gap ?? this.snapshot.gap, loading: false});
    }

    /**
     * After a reconnect, the list is not live until it has caught up. AWS does
     * not report that, so this waits only if the last connection did, and not
     * for long. Without the report, the first event that is newer than the
     * connection ends the replay, as does a pause in the events.
     */
    #watchCatchUp() {
        /** @type {ReturnType<typeof setTimeout> | undefined} */
        let timer;
        let reported = false;
        let began = false;
        let openedAt = Date.now();
        let eventAt = 0;
        /** @param {boolean} byNode */
        const caughtUp = (byNode) => {
            clearTimeout(timer);
            reported = byNode;
            this.#reportsLive ||= byNode;
            this.replaying = !byNode;
            this.update({live: true});
        };
        /** @param {State} state */
        const changed = (state) => {
            clearTimeout(timer);
            openedAt = Date.now();
            this.replaying = this.#reportsLive;
            if (reported && state === 'open') {
                timer = setTimeout(() => caughtUp(false), CATCH_UP_MS);
            } else if (began) {
                this.update({live: state === 'open'});
            }
        };
        /** @param {Date | null} time */
        const arrived = (time) => {
            eventAt = Date.now();
            if (!reported) {
                this.replaying &&=
                    time !== null && time.getTime() + this.#lagMs < openedAt;
            } else if (time && !this.replaying) {
                this.#lagMs = Date.now() - time.getTime();
            }
        };
        /** @param {Snapshot['presence']} presence */
        const onPresence = (presence) => {
            this.replaying &&=
                Date.now() - Math.max(openedAt, eventAt) < CATCH_UP_MS;
            this.batch({presence});
        };

        this.replaying = this.#reportsLive;
        return {changed, arrived, onPresence, onLive: () => caughtUp(true),
            begin: () => began = true, stop: () => clearTimeout(timer)};
    }

    /**
     * Counts an event, and returns whether `initial` is too old to continue.
     * A caller with `onEvent` needs every event.
     * @param {Date | null} time
     */
    #exceedsBacklog(time) {
        return !this.onEvent && time !== null &&
            Date.now() - time.getTime() > OLD_EVENT_MS &&
            --this.#backlogLeft < 0;
    }

    /**
     * Resolves on the signal or when the list must load again, or rejects with
     * the subscription's error.
     * @param {Weir} weir
     * @param {boolean} presence
     * @param {AbortSignal} signal
     * @returns {Promise<void>}
     */
    #subscribe(weir, presence, signal) {
        const catchUp = this.#watchCatchUp();
        /** @type {(handlers: Handlers, end: () => void) => Subscription} */
        const open = (handlers, end) => {
            /** @type {Subscription} */
            const subscription = weir.subscribe(this.channel, {
                ...this.#cursor !== null && {replay: {after: this.#cursor}},
                ...presence && {presence: this.#member,
                    onPresence: catchUp.onPresence},
                filter: this.filter,
                confirm: this.max > 0 || Boolean(this.onEvent),
                onLive: () => {
                    this.#backlogLeft = Infinity;
                    catchUp.onLive();
                },
                onEvent: (event, meta) => {
                    if (this.#exceedsBacklog(meta.time)) {
                        end();
                        this.#cursor = null;
                        return this.update({gap: null});
                    }
                    catchUp.arrived(meta.time);
                    if (this.max > 0) {
                        this.batch(this.#list(
                            [...this.snapshot.events, {event, ...meta}]));
                    }
                    return this.onEvent?.(event, meta);
                },
                onGap: (gap) => {
                    const restart = RESTART_GAPS.includes(gap.reason);

                    this.#previous = restart ? null : this.#previous;
                    this.batch(
                        this.#list(restart ? [] : this.snapshot.events, {gap}));
                },
                ...handlers,
            });

            // While the apiKey function fails, each try has a new `ready`.
            /** @returns {Promise<unknown>} */
            const awaitReady = () => subscription.ready.then(() => {
                if (!subscription.closed) {
                    catchUp.begin();
                    this.update({loading: false, live: true, error: null});
                }
            }, () => subscription.closed || void awaitReady());

            this.#subscription = subscription;
            awaitReady();
            return subscription;
        };

        return keep(signal, {
            open,
            changed: catchUp.changed,
            report: (error) => this.update({error}),
            closed: ({cursor}) => {
                catchUp.stop();
                this.#subscription = null;
                // One that never began, as in StrictMode, leaves the position.
                if (cursor !== null) {
                    this.#cursor = this.max > 0 ? cursor : null;
                }
                this.update({live: false});
            },
        });
    }
}

/**
 * Throws unless the option `initial` of a hook is a page of the channel.
 * @param {any} page
 * @param {string} channel
 * @param {'useSubscription' | 'useLatest'} hook
 */
function checkPage(page, channel, hook) {
    const values = hook === 'useLatest';
    /** @param {string} name */
    const path = (name) => `/${name}/`.replace(/\/+/g, '/');
    const wanted = path(channel);
    /** @param {string} problem */
    const wrong = (problem) =>
        new TypeError(`weir: the option "initial" of ${hook}() ${problem}`);

    if (typeof page.then === 'function') {
        throw wrong('is a promise: await it first');
    }
    if (typeof page === 'string') {
        throw wrong('is a string: pass a page, parsed if it is JSON');
    }
    if (!Array.isArray(page.events) ||
        typeof page.next !== 'string' && !(values && page.next === null)) {
        throw wrong('needs "events" and "next": pass the whole result of ' +
            `history()${values ? ', or toJSON() of a ready latest()' : ''}`);
    }
    for (const item of page.events) {
        const missing = ['channel', 'event', ...values ? []
            : ['cursor', 'time']].find((name) => item?.[name] === undefined);

        if (missing) {
            throw wrong(`has an item without "${missing}": pass the items ` +
                'of history() unchanged');
        }
        if (wanted.endsWith('/*/')
            ? !path(item.channel).startsWith(wanted.slice(0, -2))
            : path(item.channel) !== wanted) {
            throw wrong(`has an event of ${item.channel}, but the hook ` +
                `reads ${channel}`);
        }
    }
}

/**
 * @param {HistoryPage} page
 * @returns {Feed['events']}
 */
function eventsOf(page) {
    return page.events.map((item) => ({...item, time: new Date(item.time)}));
}

/**
 * The first retained stream of one channel.
 * @extends {Store<Stream>}
 */
class StreamStore extends Store {
    /** @type {string | null} */
    #cursor = null;
    #ended = false;
    #partial = false;

    /**
     * @param {string | null} channel
     * @param {Filter} [filter]
     */
    constructor(channel, filter) {
        super({events: [], text: '', error: null, gap: null,
            status: channel === null ? 'idle' : 'loading'});
        this.channel = channel ?? '';
        this.filter = filter;
    }

    /**
     * Runs until the end of the stream, the signal or the client's close().
     * @param {Weir} weir
     * @param {AbortSignal} signal
     */
    async follow(weir, signal) {
        if (!this.#ended) {
            await retry(weir, signal, () => this.#subscribe(weir, signal),
                (error, again) => {
                    this.#cursor = isStale(error) ? null : this.#cursor;
                    this.update({error, ...!again && {status: 'error'}});
                });
        }
    }

    /**
     * Resolves at the end or on the signal, or rejects with the subscription's
     * error.
     * @param {Weir} weir
     * @param {AbortSignal} signal
     * @returns {Promise<void>}
     */
    #subscribe(weir, signal) {
        const after = this.#cursor;
        const empty = {events: this.initial.events, text: ''};

        if (after === null) {
            this.#partial = false;
            this.update(empty);
        }
        return keep(signal, {
            /** @returns {Subscription<unknown[], BatchMeta>} */
            open: (handlers, end) => weir.subscribe(this.channel, {
                replay: after === null ? {all: true} : {after},
                filter: this.filter,
                until: 'end',
                batch: true,
                onEvent: (events) => this.batch({
                    events: this.snapshot.events.concat(events),
                    text: this.snapshot.text +
                        events.filter((it) => typeof it === 'string').join(''),
                }),
                onLive: () => this.update({status: 'streaming', error: null}),
                onEnd: ({reason}) => {
                    this.#ended = true;
                    // An earlier subscription may have had the gap.
                    this.update({status: reason === 'finished' && this.#partial
                        ? 'incomplete' : reason});
                    end();
                },
                onGap: (gap) => {
                    this.#partial = !RESTART_GAPS.includes(gap.reason);
                    this.batch({gap, ...!this.#partial && empty});
                },
                ...handlers,
            }),
            report: (error) => this.update({error}),
            closed: ({cursor}) => {
                this.#cursor = cursor ?? this.#cursor;
                this.update({});
            },
        });
    }
}

/**
 * The values of a channel or wildcard. React needs a map that does not change,
 * so updates that come close together share one copy and one render.
 * @extends {Store<Omit<Values, 'state'>>}
 */
class LatestStore extends Store {
    /** @type {ReadonlyMap<string, unknown> | null} It has unshown changes. */
    #changed = null;
    /** @type {ValuesPage | undefined} Until a subscription has caught up. */
    #page;

    /**
     * @param {string | null} channel
     * @param {Filter} [filter] latest() refuses it, which becomes the `error`.
     * @param {ValuesPage} [page] It takes the place of the first snapshot.
     */
    constructor(channel, filter, page) {
        super({values: new Map(), loading: channel !== null, live: false,
            error: null, gap: null});
        this.channel = channel ?? '';
        this.filter = filter;
        this.#page = page;
        if (page !== undefined) {
            const values = new Map();

            checkPage(page, this.channel, 'useLatest');
            for (const {channel: name, event, end} of page.events) {
                if (end || event === null) {
                    values.delete(name);
                } else {
                    values.set(name, event);
                }
            }
            this.seed(
                {values, loading: page.more === true, gap: page.gap ?? null});
        }
    }

    /** @param {Partial<Values>} change */
    update(change) {
        const values = this.#changed && new Map(this.#changed);

        this.#changed = null;
        this.replaying = !(change.live ?? this.snapshot.live);
        super.update({...change, ...values && {values}});
    }

    /**
     * Runs until the signal or the client's close().
     * @param {Weir} weir
     * @param {AbortSignal} signal
     * @param {number} [intervalMs]
     */
    follow(weir, signal, intervalMs) {
        return retry(weir, signal,
            () => this.#subscribe(weir, signal, intervalMs),
            (error, again) => this.update(
                {error, loading: this.snapshot.loading && again}));
    }

    /**
     * Resolves on the signal, or rejects with the subscription's error.
     * @param {Weir} weir
     * @param {AbortSignal} signal
     * @param {number} [intervalMs]
     * @returns {Promise<void>}
     */
    #subscribe(weir, signal, intervalMs) {
        return keep(signal, {
            open: (handlers) => weir.latest(this.channel, {
                intervalMs,
                initial: this.#page,
                ...this.filter && {filter: this.filter},
                onChange: (values) => {
                    this.#page = undefined;
                    this.#changed = values;
                    this.batch({loading: false});
                },
                onLive: () => this.update({live: true, error: null}),
                onGap: (gap) => this.batch({gap}),
                ...handlers,
            }),
            changed: () => this.update({live: false}),
            report: (error) => this.update({error}),
            closed: () => this.update({live: false}),
        });
    }
}

/**
 * @template S
 * @param {Store<S>} store
 */
function useSnapshot(store) {
    return useSyncExternalStore(store.watch, () => store.shown,
        () => store.initial);
}

/**
 * @template T
 * @param {Client} weir
 * @param {(weir: Weir) => T} read
 * @param {T} initial
 */
function useClient(weir, read, initial) {
    const watch = useCallback((/** @type {() => void} */ listener) =>
        weir?.watchState(listener) ?? (() => {}), [weir]);

    return useSyncExternalStore(watch, () => weir ? read(weir) : initial,
        () => initial);
}

/**
 * Returns the same object for as long as the filter's content is the same. JSON
 * alone would make some invalid filters look like valid ones, or throw.
 * @param {Filter | undefined} filter
 */
function useFilter(filter) {
    const key = JSON.stringify(filter, (_, value) => {
        const type = Object.prototype.toString.call(value);

        return /Object|Array/.test(type) ? value : type + String(value);
    });

    return useMemo(() => filter, [key]);
}

/**
 * Returns a store that lasts as long as the client and the query. It starts
 * from `initial`, unless that page was rendered with another client or query:
 * a page does not say for which user, channel or filter it was read. A later
 * page does not replace a store that has a client, which is already current.
 * @template S
 * @template {ValuesPage} P
 * @param {Client} weir
 * @param {[channel: string | null, ...options: unknown[]]} query
 * @param {P | null | undefined} initial
 * @param {(page?: P) => S} create
 */
function useStore(weir, query, initial, create) {
    const idle = query[0] === null;
    const page = initial ?? undefined;
    const first = page?.events?.[0];
    // It tells pages apart, although each render may bring a new object.
    const key = page && JSON.stringify(
        [page.next, page.events?.length, first?.channel, first?.cursor]);
    // The last committed render that had a page and a channel.
    const used = useMemo(() => ({key: '', weir, query, stale: false}), []);
    const stale = key === used.key && (used.stale ||
        weir !== (used.weir ?? weir) ||
        query.some((it, n) => !Object.is(it, used.query[n])));

    useEffect(() => {
        if (key && (!idle || stale)) {
            Object.assign(used, {key, weir, query, stale});
        }
    });
    return useMemo(() => create(idle || stale ? undefined : page),
        [weir, ...query, weir ? null : key]);
}

/**
 * Throws for an unknown option. A hook without a client does nothing anyway.
 * @param {any} weir
 * @param {string} hook
 * @param {object | null} options
 * @param {string[]} known
 */
function checkOptions(weir, hook, options, known) {
    weir?.[Symbol.for('weir-client.checkOptions')]?.(hook, options, known);
}

/** @type {typeof import('./react.js').useConnectionState} */
export function useConnectionState(weir) {
    return useClient(weir, ({state}) => state, 'closed');
}

/** @type {typeof import('./react.js').useSubscription} */
export function useSubscription(weir, channel = null, options = {}) {
    checkOptions(weir, 'useSubscription()', options, ['last', 'max', 'filter',
        'initial', 'presence', 'presence.id', 'presence.info', 'onEvent']);
    const {last: wanted = PAGE_EVENTS, max = 1000, presence, onEvent} = options;
    const last = wanted === Infinity ? PAGE_EVENTS_MAX : wanted;
    const filter = useFilter(options.filter);
    // Another client may be another user, so it starts with an empty list.
    const store = useStore(weir, [channel, last, max, filter], options.initial,
        (page) => new FeedStore(channel, last, max, filter, page));
    const member = presence && JSON.stringify(presence);
    const watches = Boolean(presence);
    const state = useConnectionState(weir);
    const closed = useClient(weir, (it) => it.closeRequested, false);
    const snapshot = useSnapshot(store);
    const loadOlder = useCallback(() => store.loadOlder(weir), [weir, store]);

    useEffect(() => {
        store.onEvent = onEvent;
    });
    useEffect(() => {
        if (member) {
            store.setMember(JSON.parse(member));
        }
    }, [store, member]);
    useEffect(() => {
        const abort = new AbortController();

        if (weir && channel !== null) {
            store.follow(weir, watches, abort.signal);
        }
        return () => abort.abort();
    }, [weir, channel, store, closed, watches, presence?.id]);
    return useMemo(() => {
        const live = snapshot.live && state !== 'closed';

        return {...snapshot, state, live, loadOlder,
            loading: snapshot.loading && !closed,
            presence: live && watches ? snapshot.presence : null};
    }, [snapshot, state, closed, watches, loadOlder]);
}

/**
 * Runs a store while the component is mounted, and returns whether the client
 * was closed.
 * @param {Client} weir
 * @param {string | null} channel
 * @param {StreamStore | LatestStore} store
 * @param {number} [intervalMs]
 */
function useFollow(weir, channel, store, intervalMs) {
    const closed = useClient(weir, (it) => it.closeRequested, false);

    useEffect(() => {
        const abort = new AbortController();

        if (weir && channel !== null) {
            store.follow(weir, abort.signal, intervalMs);
        }
        return () => abort.abort();
    }, [weir, channel, store, closed, intervalMs]);
    return closed;
}

/** @type {typeof import('./react.js').useLatest} */
export function useLatest(weir, channel = null, options = {}) {
    // latest() refuses a filter, and gives the reason.
    checkOptions(weir, 'useLatest()', {...options, filter: undefined},
        ['initial', 'intervalMs']);
    const filter = useFilter(/** @type {{filter?: Filter}} */ (options).filter);
    const store = useStore(weir, [channel, filter], options.initial,
        (page) => new LatestStore(channel, filter, page));
    const state = useConnectionState(weir);
    const snapshot = useSnapshot(store);
    const closed = useFollow(weir, channel, store, options.intervalMs);

    return useMemo(() => ({...snapshot, state,
        live: snapshot.live && state !== 'closed',
        loading: snapshot.loading && !closed}), [snapshot, state, closed]);
}

/** @type {typeof import('./react.js').useStream} */
export function useStream(weir, channel = null, options = {}) {
    checkOptions(weir, 'useStream()', options, ['filter']);
    const filter = useFilter(options.filter);
    const store = useMemo(() => new StreamStore(channel, filter),
        [weir, channel, filter]);
    const snapshot = useSnapshot(store);
    const closed = useFollow(weir, channel, store);

    return useMemo(() =>
        closed && ['loading', 'streaming'].includes(snapshot.status)
            ? {...snapshot, status: 'idle'} : snapshot, [snapshot, closed]);
}

/** @type {typeof import('./react.js').usePresence} */
export function usePresence(weir, channel, member = {}) {
    checkOptions(weir, 'usePresence()', member, ['id', 'info']);
    const {presence, error} =
        useSubscription(weir, channel, {last: 0, max: 0, presence: member});

    return {count: 0, members: null, ...presence, error};
}
