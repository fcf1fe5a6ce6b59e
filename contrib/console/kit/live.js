// SPDX-License-Identifier: Apache-2.0
// A region that shows what it requests: its loading and error states, and
// polling. It has one request at a time, and drops the response to any other.

import {button, el, withAttributes} from './dom.js';
import {whenErased} from './erase.js';
import {banner, empty} from './parts.js';
import {redraw} from './redraw.js';
import {RequestError, errorText, get} from './request.js';
import {short} from './times.js';

/** @import {Params} from './address.js' */
/** @import {Content} from './dom.js' */
/** @import {View} from './kit.js' */
/** @typedef {(path: string, params?: Params) => Promise<any>} Get */
/**
 * @template Data
 * @typedef {object} Options
 * @property {(get: Get) => Promise<Data>} load
 * @property {(data: Data, refresh: () => Promise<void>) => Content} draw
 * @property {number} [everyMs]
 * @property {(error: RequestError) => Content} [failed] Null for the default.
 */

/** @type {WeakMap<View, HTMLElement>} One button pauses a whole page. */
const pauseButtons = new WeakMap();
let pressing = false;

for (const type of ['pointerdown', 'pointerup', 'pointercancel']) {
    addEventListener(type, (event) => {
        pressing = type === 'pointerdown' &&
            /** @type {PointerEvent} */ (event).button === 0;
    }, true);
}

/**
 * @param {View} view
 * @returns {HTMLElement}
 */
function pauseButton(view) {
    const known = pauseButtons.get(view);

    if (known) {
        return known;
    }
    const made = button('Pause updates', () => {
        const paused = made.classList.toggle('paused');

        made.textContent = paused ? 'Resume updates' : 'Pause updates';
    }, 'pause');

    pauseButtons.set(view, made);
    view.actions.append(made);
    return made;
}

/**
 * @param {HTMLElement} region
 * @returns {boolean} Whether a redraw would take something from the user: a
 *     click, a selection, or the button that a dialog returns the focus to.
 */
function inUse(region) {
    const selection = getSelection();

    return pressing || document.querySelector('dialog[open]') !== null ||
        (selection !== null && !selection.isCollapsed &&
            region.contains(selection.anchorNode));
}

/** @template Data */
class Region {
    notice = withAttributes(el('div', 'notice'), {role: 'alert'});
    body = withAttributes(el('div', 'stack', el('p', 'loading', 'Loading…')),
        {'tabindex': -1, 'aria-busy': 'true'});

    /** @type {AbortController | null} */
    pending = null;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    timer;
    /** @type {Date | null} */
    shownAt = null;
    /** The body was drawn before an erasure, so it must not stay. */
    outdated = false;

    /**
     * @param {View} view
     * @param {Options<Data>} options
     */
    constructor(view, options) {
        const {signal} = view;

        this.view = view;
        this.options = options;
        signal.addEventListener('abort', () => this.stop());
        whenErased(() => {
            this.outdated = true;
            this.refresh();
        }, signal);
        if (options.everyMs) {
            this.pause = pauseButton(view);
            this.pause.addEventListener('click', () => this.poll());
            document.addEventListener('visibilitychange', () => this.poll(),
                {signal});
        }
    }

    stop() {
        clearTimeout(this.timer);
        this.pending?.abort();
    }

    poll() {
        if (this.outdated) {
            this.refresh();
        } else if (!document.hidden &&
            !this.pause?.classList.contains('paused')) {
            this.refresh(true);
        } else if (this.shownAt) {
            this.stop();
        }
    }

    /** @param {boolean} [polled] The user did not ask for it. */
    async refresh(polled = false) {
        const {load, draw, everyMs} = this.options;
        const pending = new AbortController();
        const {signal} = pending;
        let again = true;

        if (this.view.signal.aborted) {
            return;
        }
        this.stop();
        this.pending = pending;
        try {
            const data = await load((path, params) =>
                get(path, params, signal));

            signal.throwIfAborted();
            this.notice.replaceChildren();
            if (!(polled && this.shownAt && inUse(this.body))) {
                redraw(this.body, draw(data, () => this.refresh()));
                if (!this.shownAt) {
                    this.view.loaded();
                }
                this.shownAt = new Date();
                this.outdated = false;
            }
        } catch (error) {
            if (signal.aborted) {
                return;
            }
            again = this.fail(error);
        }
        this.body.removeAttribute('aria-busy');
        if (everyMs && again) {
            this.timer = setTimeout(() => this.poll(), everyMs);
        }
    }

    /**
     * @param {unknown} error
     * @returns {boolean} Whether the same request may succeed later.
     */
    fail(error) {
        const refusal = error instanceof RequestError ? error : null;
        const own = refusal && this.options.failed?.(refusal);
        const text = errorText(error);
        const retry = button('Try again', () => this.refresh());

        if (!refusal) {
            reportError(error); // a defect of the page
        }
        if (this.outdated) {
            this.shownAt = null;
            this.outdated = false;
        }
        if (own) {
            this.shownAt = null;
            this.notice.replaceChildren();
            redraw(this.body, own);
        } else if (this.shownAt) {
            this.say(banner('warn', el('strong', '', text),
                ` This page shows the state at ${short(this.shownAt)}.`));
        } else {
            this.body.replaceChildren();
            this.say(el('div', 'table failed',
                empty('This page could not be loaded', text, retry)));
        }
        return ![400, 401, 403].includes(refusal?.status ?? 0);
    }

    /** @param {HTMLElement} message A screen reader announces it only once. */
    say(message) {
        if (this.notice.textContent !== message.textContent) {
            this.notice.replaceChildren(message);
        }
    }
}

/**
 * @template Data
 * @param {View} view
 * @param {Options<Data>} options
 * @returns {HTMLElement}
 */
export function live(view, options) {
    const region = new Region(view, options);

    region.refresh();
    return el('div', 'region', region.notice, region.body);
}
