// SPDX-License-Identifier: Apache-2.0
// The recent responses of GET /cluster/stats, and the rates and latencies that
// follow from them. Nodes keep no history, so it starts when the page opens.

/**
 * @typedef {object} Peer One node's view of another.
 * @property {string} node
 * @property {string} [link]
 * @property {number} [lag_ms] The round-trip time.
 * @property {number} [behind_ms]
 * @property {number} [behind_events]
 */
/**
 * @typedef {object} Source
 * @property {string} namespace
 * @property {string} [api]
 * @property {string} [name]
 * @property {string} state
 * @property {string} [reason]
 * @property {number} partitions
 * @property {number} reading
 * @property {number} stopped
 * @property {number} lag_records
 * @property {number} lag_ms
 * @property {number} records
 */
/**
 * @typedef {object} Capacity The use of something that fills or expires.
 * @property {string} resource
 * @property {string} [name]
 * @property {string} unit
 * @property {number} used
 * @property {number} limit
 * @property {number} [expires_ms]
 * @property {boolean} warning
 */
/**
 * @typedef {object} Report What only a node that responded has.
 * @property {true} responded
 * @property {string} host
 * @property {string} version
 * @property {number} started_ms
 * @property {number} uptime_ms
 * @property {string} readiness
 * @property {Record<string, number>} gauges
 * @property {Record<string, number>} counters
 * @property {Record<string, {counts: number[]}>} latency
 * @property {Peer[]} peers
 * @property {Source[]} sources
 * @property {number} [sources_omitted]
 * @property {Capacity[]} capacity
 * @property {number} [capacity_omitted]
 */
/**
 * @typedef {Peer & {self: boolean, state: string, since_ms: number,
 *     address: string, urls?: string[], clock_ms?: number} &
 *     (Report | {responded: false})} Member
 */
/** @typedef {Member & Report} Reporter */
/**
 * @typedef {object} Problem
 * @property {string} severity
 * @property {string} message
 * @property {string} [node]
 * @property {string} [source]
 * @property {string} [sink]
 */
/**
 * @typedef {object} Stats
 * @property {{status: string, problems: Problem[],
 *     problems_omitted?: number}} health
 * @property {number[]} latency_bounds_ms
 * @property {Member[]} nodes
 * @property {{node: string, reason: string}[]} missing
 */
/**
 * @typedef {object} Step What happened between two responses.
 * @property {number} at When the second one arrived.
 * @property {boolean} joined It directly follows the step before it.
 * @property {(counter: string) => number | null} rate For each second.
 * @property {(name: string, share: number) => number | null} percentile In ms.
 * @property {(gauge: string) => number | null} gauge
 * @property {number | null} behindMs
 */

export const POLL_MS = 2000;
const KEPT_MS = 5 * 60000;
const RECENT_STEPS = 5;

/** A longer interval had a pause or an outage in it, and is not plotted. */
const INTERVAL_MS_MAX = 5 * POLL_MS;

/** @type {{at: number, stats: Stats}[]} */
const samples = [];

/**
 * @param {number[]} values
 * @returns {number}
 */
export function sum(values) {
    return values.reduce((total, value) => total + value, 0);
}

/**
 * @param {Stats} stats
 * @param {string | null} [id] Only this node.
 * @returns {Reporter[]}
 */
export function reporters({nodes}, id) {
    return nodes.flatMap((one) =>
        one.responded && (!id || one.node === id) ? [one] : []);
}

/**
 * @param {Stats} stats
 * @param {Member} member
 * @returns {{ms: number, events: number} | null} The most that any node has and
 *     the member lacks; null if no node knows.
 */
export function behind(stats, member) {
    const views = [member, ...reporters(stats).flatMap(({peers}) => peers)]
        .filter((one) => one.node === member.node && 'behind_ms' in one);

    return views.length === 0 ? null : {
        ms: Math.max(...views.map((one) => one.behind_ms ?? 0)),
        events: Math.max(...views.map((one) => one.behind_events ?? 0)),
    };
}

/**
 * Interpolates within the bucket, as Prometheus does.
 * @param {number[]} counts One more than `bounds`.
 * @param {number[]} bounds
 * @param {number} share
 * @returns {number | null} Null without observations.
 */
export function percentile(counts, bounds, share) {
    let rank = sum(counts) * share;

    for (const [i, count] of counts.entries()) {
        const low = bounds[i - 1] ?? 0;

        if (count > 0 && rank <= count) {
            return low + ((bounds[i] ?? low) - low) * rank / count;
        }
        rank -= count;
    }
    return null;
}

/**
 * @param {Stats} before
 * @param {Stats} after
 * @param {string | null} id Of the one node to count.
 * @returns {Omit<Step, 'at' | 'joined'>}
 */
export function between(before, after, id) {
    const now = reporters(after, id);
    // A restart resets the counters.
    const pairs = now.flatMap((one) => reporters(before, one.node)
        .filter((old) => old.started_ms === one.started_ms &&
            old.uptime_ms < one.uptime_ms)
        .map((old) => ({old, one})));
    const lags = after.nodes.filter(({node}) => !id || node === id)
        .flatMap((one) => behind(after, one)?.ms ?? []);
    const bounds = after.latency_bounds_ms;

    return {
        // During an upgrade, a node may lack a new counter.
        rate: (name) => pairs.length === 0 ? null : sum(pairs.map(
            ({old, one}) => (one.counters[name] - old.counters[name]) * 1000 /
                (one.uptime_ms - old.uptime_ms) || 0)),
        percentile: (name, share) => percentile([...bounds, 0].map((_, i) =>
            sum(pairs.map(({old, one}) =>
                one.latency[name].counts[i] - old.latency[name].counts[i]))),
        bounds, share),
        gauge: (name) => now.length === 0 ? null
            : sum(now.map(({gauges}) => gauges[name])),
        behindMs: lags.length === 0 ? null : Math.max(...lags),
    };
}

/** @param {Stats} stats */
export function record(stats) {
    const at = Date.now();

    // A change of page polls at once, and so short a step would plot a spike.
    if (at - (samples.at(-1)?.at ?? 0) < POLL_MS / 2) {
        samples.pop();
    }
    samples.push({at, stats});
    while (samples[0].at < at - KEPT_MS) {
        samples.shift();
    }
}

/**
 * @param {string | null} id Of a node, or null for the cluster.
 * @returns {Step[]} One for each sample, oldest first.
 */
export function steps(id) {
    return samples.map(({at, stats}, i) => {
        const joined = i > 0 && at - samples[i - 1].at <= INTERVAL_MS_MAX;

        return {at, joined,
            ...between(joined ? samples[i - 1].stats : stats, stats, id)};
    });
}

/**
 * @param {string} id Of a node.
 * @returns {Omit<Step, 'at' | 'joined'>} Its last few steps as one.
 */
export function recent(id) {
    const last = samples.slice(-1 - RECENT_STEPS);

    return between(last[0].stats, last[last.length - 1].stats, id);
}
