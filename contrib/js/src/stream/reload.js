// SPDX-License-Identifier: Apache-2.0
// Reloads the page without running into an outage or a loop.
import {StatusError} from './status_error.js';
import {backoff, childOf, sleep, watched} from './timing.js';

const RELOAD_PAUSE_MIN_MS = 30_000;
const RELOAD_PAUSE_MAX_MS = 900_000;

export function loadType() {
    const [load] = /** @type {PerformanceNavigationTiming[]} */ (
        performance.getEntriesByType('navigation'));

    return load?.type;
}

/**
 * Resolves to whether a GET of this page would show it or a login, as soon as
 * the application responds.
 * @param {AbortSignal} signal
 */
async function isPageAvailable(signal) {
    for (let failures = 0; !signal.aborted; failures++) {
        const request = childOf(signal);
        const response = await watched(fetch(location.href, {
            cache: 'reload', // so that the navigation finds no older copy
            headers: {accept: 'text/html'},
            redirect: 'manual', // its status is 0
            signal: request.signal,
        }).then(async (it) => {
            await it.arrayBuffer();
            return it;
        }), request).catch(() => undefined);
        const error =
            response && new StatusError(response.status, '', response);

        request.abort();
        // A proxy responds with 404 while it has no route to the application.
        if (error?.final && error.status !== 404) {
            return error.status < 400 || [401, 403].includes(error.status);
        }
        await sleep(backoff(failures, error), signal);
    }
    return false;
}

// location.reload() would repeat the POST that a page is the response to.
function getPageAgain() {
    const {href} = location;

    // With a fragment, a navigation to the same address would only scroll.
    if (href.includes('#')) {
        const other = new URL(href);

        other.search += '&';
        history.replaceState(history.state, '', other);
    }
    location.replace(href);
}

/**
 * Reloads the page once the application responds, and once the pause after the
 * last reload for this cause is over. The pause doubles if that has not helped.
 * @param {string} cause
 * @param {AbortSignal} signal
 */
export async function reload(cause, signal) {
    const key = `weir-reload ${cause} ${location.pathname}`;
    const {at = 0, pauseMs = 0} =
        JSON.parse(sessionStorage.getItem(key) ?? '{}');
    const waitMs = Math.min(pauseMs, at + pauseMs - Date.now());

    await sleep(Math.max(0, waitMs), signal);
    if (await isPageAvailable(signal) && !signal.aborted) {
        sessionStorage.setItem(key, JSON.stringify({
            at: Date.now(),
            pauseMs: waitMs > 0 ? Math.min(2 * pauseMs, RELOAD_PAUSE_MAX_MS)
                : RELOAD_PAUSE_MIN_MS,
        }));
        getPageAgain();
    }
}
