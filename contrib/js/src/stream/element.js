// SPDX-License-Identifier: Apache-2.0
// The element <weir-stream>, which shows the events of a stream as HTML.
import {WeirEventSource, eventKeys} from './event_source.js';
import {MARK, areIntact, mark, markSwap} from './marks.js';
import {loadType, reload} from './reload.js';
import {render} from './render.js';
import {backoff} from './timing.js';

/** @typedef {import('./status_error.js').StatusError} StatusError */

// The parameters that say where a stream starts.
const STARTS = ['after', 'last', 'seconds', 'since', 'all', 'complete', 'until',
    'lastEventId'];
const REMEMBERED_MAX = 1000; // events and marks, for each element

/**
 * Returns `src` without the named parameters.
 * @param {string} src
 * @param {string[]} names
 */
function without(src, names) {
    const url = new URL(src, document.baseURI);

    names.forEach((name) => url.searchParams.delete(name));
    return url.href;
}

// A server that imports this module has no HTMLElement.
export class WeirStreamElement extends (globalThis.HTMLElement ?? Object) {
    static observedAttributes = ['src', 'state', MARK];
    /** @type {WeirEventSource | undefined} */
    #source;
    /** @type {WeirEventSource | undefined} See #restartIfValues(). */
    #probe;
    /** @type {Map<string, AbortController>} Those that wait, by cause. */
    #reloads = new Map();
    #state = ''; // of the stream
    #stale = false;
    #broken = false; // the page cannot show events
    /** @type {MutationObserver | undefined} While the target is missing. */
    #targetWatch;
    #src = '';
    /** @type {string | null} */
    #renew = null;
    #cursor = '';
    #restarts = 0;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #restartTimer;
    #morphed = false; // and #update() has not yet run
    #rewinds = 0;
    #changed = false; // an event has come since the start from `src`
    #values = false; // the stream is known to have latest values
    #reopening = false; // the listeners take the stream for open
    /** @type {Set<Attr>} Those of all events. */
    #marks = new Set();
    /** @type {Map<string, Attr[][]>} The marks of each part of an event. */
    #shown = new Map();
    /** @type {Map<string, Attr[][]>} Those that may come again. */
    #repeats = new Map();

    connectedCallback() {
        if (!this.#source || !this.#morphed &&
            this.getAttribute('src') !== this.#src) {
            this.#forget();
            this.#start();
        } else {
            this.#start(this.#cursor, this.#src); // it was only moved
            queueMicrotask(() => this.#update());
        }
    }

    /**
     * @param {string} name
     * @param {string | null} _old
     * @param {string | null} value
     */
    attributeChangedCallback(name, _old, value) {
        if (this.#source && (name === 'src' || value === null)) {
            this.#morphed ||= name === MARK;
            // A morph changes the attributes first, and then the content.
            queueMicrotask(() => this.#update());
        }
    }

    disconnectedCallback() {
        this.#cursor = this.#source?.lastEventId ?? '';
        this.#source?.close();
        this.#probe?.close();
        this.#targetWatch?.disconnect();
        clearTimeout(this.#restartTimer);
        // An element that was only moved still needs its reload.
        queueMicrotask(() => {
            if (!this.isConnected) {
                this.#reloads.forEach((waiting) => waiting.abort());
            }
        });
        removeEventListener('pagehide', this.#hide);
    }

    #update() {
        const morphed = this.#morphed;

        if (!this.isConnected) {
            return;
        }
        this.#morphed = false;
        this.#stale &&= morphed || this.hasAttribute('state');
        if (morphed) {
            this.#followMorph();
        } else if ((this.getAttribute('src') ?? '') !== this.#src) {
            this.#forget();
            this.#start();
        }
        mark(this);
        this.#keepOutOfSnapshots();
        this.#showState();
    }

    // A morph has put the server's HTML into the page. The element continues as
    // in a new page, unless everything that it has shown is still there.
    #followMorph() {
        const src = this.getAttribute('src') ?? '';
        const differs = (/** @type {string[]} */ ...ignored) =>
            without(src, ignored) !== without(this.#src, ignored);
        const sameUser = this.getAttribute('renew') === this.#renew;
        const intact = this.#marks.size > 0 && areIntact(this.#marks);
        const query = new URL(src, document.baseURI).searchParams;
        const cursor = this.#source?.lastEventId;

        this.#stale &&= intact;
        if (!sameUser || differs('token', ...STARTS)) {
            this.#forget();
            this.#start();
        } else if (intact && cursor && differs(...STARTS)) {
            this.#start(cursor); // with the new token
        } else if (intact && !differs(...STARTS)) {
            this.#src = src;
        } else if (differs()) {
            this.#rewind();
        } else if (!this.#changed || query.get('last') === '0') {
            this.#src = src;
        } else if (this.#values || STARTS.some((name) => query.has(name))) {
            this.#rewind();
        } else {
            this.#restartIfValues();
        }
    }

    // Starts from `src` again, and remembers what that may repeat.
    #rewind() {
        // A listener that morphs after `weir:open` must not cause a loop.
        const reopening = this.#reopening || this.#state === 'open';

        this.#rewinds++;
        this.#repeats = new Map(this.#shown);
        this.#start();
        this.#reopening = reopening;
    }

    // Without a start in `src`, only latest values come again, and a new
    // connection would lose other events. Values are those that precede `live`.
    #restartIfValues() {
        const url = new URL(without(this.#src, ['presence', 'batch', 'raw']));

        url.searchParams.set('live', 'true');
        this.#probe?.close();
        const probe = this.#probe =
            new WeirEventSource(url, {withCredentials: Boolean(this.#renew)});

        this.#changed = false;
        probe.addEventListener('live', () => probe.close());
        probe.addEventListener('message', () => {
            this.#values = true;
            this.#rewind();
        });
    }

    #forget() {
        this.#values = false;
        this.#marks.clear();
        this.#shown.clear();
        this.#repeats.clear();
    }

    #start(cursor = '', src = this.getAttribute('src') ?? '') {
        const renew = this.getAttribute('renew') ?? undefined;
        const url = new URL(src, document.baseURI);

        this.disconnectedCallback();
        if (cursor) {
            url.searchParams.set('lastEventId', cursor);
        } else {
            this.#changed = false;
        }
        // This may be a stored copy of a page from before a logout.
        if (!this.#src &&
            (this.hasAttribute('state') || loadType() === 'back_forward')) {
            this.#hide();
        }
        url.searchParams.set('raw', 'true');
        url.searchParams.delete('name');
        const source = new WeirEventSource(url,
            {renew, withCredentials: Boolean(renew)});

        this.#source = source;
        this.#src = src;
        this.#renew = renew ?? null;
        this.#reopening = false;
        mark(this);
        this.#markTarget();
        this.#setState('connecting');
        this.#keepOutOfSnapshots();
        addEventListener('pagehide', this.#hide);
        source.addEventListener('renew',
            () => this.style.removeProperty('visibility'));
        source.addEventListener('open', () => this.#opened());
        source.addEventListener('message', (event) => this.#show(event));
        source.addEventListener('gap', (event) => this.#missed(event));
        source.addEventListener('isolation', (event) => {
            const {data} = /** @type {MessageEvent<string>} */ (event);

            this.#setState(JSON.parse(data).isolated ? 'connecting' : 'open');
        });
        source.addEventListener('error', (event) => this.#interrupted(event));
    }

    #hide = () => {
        if (this.hasAttribute('renew')) {
            this.style.visibility = 'hidden';
        }
    };

    // After Back, htmx 2 and Turbo would restore a copy of the page in which
    // `src` has an old cursor. This makes them ask the application instead.
    #keepOutOfSnapshots() {
        const meta = 'meta[name=turbo-cache-control][content=no-cache]';

        this.setAttribute('hx-history', 'false');
        if (!document.querySelector(meta)) {
            document.head.append(Object.assign(document.createElement('meta'),
                {name: 'turbo-cache-control', content: 'no-cache'}));
        }
    }

    /** @param {string} state */
    #setState(state) {
        this.#state = state;
        this.#stale &&= state !== 'failed';
        this.#showState();
    }

    /** @param {boolean} broken */
    #setBroken(broken) {
        if (broken !== this.#broken) {
            this.#broken = broken;
            this.#showState();
        }
    }

    #showState() {
        const state = this.#stale ? 'stale'
            : this.#broken && this.#state === 'open' ? 'failed' : this.#state;

        this.setAttribute('state', state);
    }

    /**
     * Returns false if a listener has canceled the event.
     * @param {string} name
     * @param {object} detail
     */
    #tell(name, detail) {
        return this.dispatchEvent(new CustomEvent(`weir:${name}`,
            {detail, bubbles: true, cancelable: true}));
    }

    #opened() {
        this.#state = 'open';
        this.#findTarget();
        this.#showState();
        if (!this.#reopening) {
            this.#tell('open', {});
        }
        this.#reopening = false;
    }

    #target() {
        const selector = this.getAttribute('target');

        try {
            return selector ? document.querySelector(selector) : this;
        } catch {
            return null; // the selector is malformed
        }
    }

    #swap() {
        return this.getAttribute('swap') ?? 'beforeend';
    }

    // A morph may skip the target before the first event has come.
    #markTarget() {
        const target = this.hasAttribute('target') && this.#target();

        if (target) {
            this.#addMarks([markSwap(target, this.#swap())]);
        }
    }

    // Reports a missing target, until the page has it.
    #findTarget() {
        const target = this.#target();

        this.#targetWatch?.disconnect();
        if (!target) {
            console.error('weir-stream: no target matches ' +
                this.getAttribute('target'));
            this.#setBroken(true);
            this.#targetWatch = new MutationObserver(() => {
                if (this.#target()) {
                    this.#findTarget();
                }
            });
            this.#targetWatch.observe(document,
                {childList: true, subtree: true, attributeFilter: ['id']});
        } else if (this.#targetWatch) {
            this.#targetWatch = undefined;
            this.#setBroken(false);
        }
        return target;
    }

    /** @param {Attr[]} marks */
    #addMarks(marks) {
        marks.forEach((it) => this.#marks.add(it));
        if (this.#marks.size > REMEMBERED_MAX) {
            this.#marks = new Set([mark(this)]); // which no morph leaves intact
        }
        return marks;
    }

    /**
     * Records an event or a gap. `earlier` is set if it is a repeat.
     * @param {Event} event
     */
    #remember(event) {
        const key = eventKeys.get(event) ?? '';
        const earlier = this.#repeats.get(key);
        /** @type {Attr[][]} */
        const parts = [...earlier ?? []];

        this.#repeats.delete(key);
        this.#shown.delete(key);
        this.#shown.set(key, parts);
        if (this.#shown.size > REMEMBERED_MAX) {
            this.#shown.delete(this.#shown.keys().next().value ?? '');
        }
        return {earlier, parts};
    }

    /** @param {Event} event */
    #show(event) {
        const {data} = /** @type {MessageEvent<string>} */ (event);
        const {earlier, parts} = this.#remember(event);

        this.#changed = true;
        this.#keepOutOfSnapshots();
        // Listeners hear of an event once. It has no parts if one canceled it.
        if (earlier ? parts.length === 0 : !this.#tell('message', {data})) {
            return;
        }
        const target = this.#findTarget();
        const fail = (/** @type {unknown} */ error) => {
            console.error('weir-stream: cannot show an event:', error);
            this.#setBroken(true);
        };

        try {
            if (target) {
                const rendering = this.#render(data, target, parts);

                this.#setBroken(false);
                rendering?.catch(fail);
            }
        } catch (error) {
            fail(error);
        }
    }

    /**
     * Renders the parts of an event that the page does not have.
     * @param {string} html
     * @param {Element} target
     * @param {Attr[][]} parts
     */
    #render(html, target, parts) {
        const swap = this.#swap();

        if (swap !== 'textContent' && /^\s*<turbo-stream[\s>]/.test(html)) {
            return this.#renderTurbo(html, target, parts);
        }
        if (parts[0] && areIntact(parts[0])) {
            return undefined;
        }
        // Only htmx knows where out-of-band content goes.
        parts[0] = this.#addMarks(swap !== 'none' ? [markSwap(target, swap)]
            : /hx-swap-oob|<hx-partial/.test(html) ? [mark(this)] : []);
        return render(html, target, swap, this);
    }

    /**
     * Each <turbo-stream> is a part. One without a target, such as `refresh`,
     * has no marks, so it never runs twice.
     * @param {string} html
     * @param {Element} target
     * @param {Attr[][]} parts
     */
    #renderTurbo(html, target, parts) {
        const {Turbo} = /** @type {{Turbo?: any}} */ (globalThis);
        const rewinds = this.#rewinds;
        let index = 0;
        const prepare = (/** @type {any} */ event) => {
            const {target: stream, detail} = event;
            const perform = detail?.render;
            const part = index++;

            if (parts[part] && areIntact(parts[part])) {
                event.preventDefault();
                return;
            }
            const marks = parts[part] = this.#markTurboTargets(stream);

            // Turbo waits for the next frame, and a morph may come first.
            if (perform) {
                detail.render = (/** @type {Element} */ it) =>
                    (rewinds === this.#rewinds || areIntact(marks)) &&
                        perform(it);
            }
        };

        if (!Turbo) {
            // If Turbo is still loading, it will find the element.
            parts[0] = this.#addMarks([mark(this)]);
            render(html, target, this.#swap(), this);
            customElements.whenDefined('turbo-stream')
                .then(() => this.#setBroken(false));
            if (!customElements.get('turbo-stream')) {
                throw new Error('a <turbo-stream> needs Turbo');
            }
            return undefined;
        }
        addEventListener('turbo:before-stream-render', prepare);
        try {
            Turbo.renderStreamMessage(html);
        } finally {
            removeEventListener('turbo:before-stream-render', prepare);
        }
        return undefined;
    }

    /** @param {any} stream A <turbo-stream>. */
    #markTurboTargets(stream) {
        if (!stream.target && !stream.targets) {
            return [];
        }
        const marks = stream.targetElements.map(
            (/** @type {Element} */ it) => markSwap(it, stream.action));

        // An earlier part may be about to create the target.
        return this.#addMarks(marks.length > 0 ? marks : [mark(this)]);
    }

    /** @param {Event} event */
    #missed(event) {
        const {reason} =
            JSON.parse(/** @type {MessageEvent<string>} */ (event).data);
        // A new page would lack the erased events too, and get the same gap.
        const lost = reason !== 'erased';

        if (this.#remember(event).earlier) {
            this.#stale ||= lost;
            this.#showState();
        } else if (lost) {
            this.#repeats.clear();
            this.#stale = true;
            this.#showState();
            this.#giveUp('gap', {reason});
        } else {
            this.#tell('gap', {reason});
        }
    }

    /** @param {Event} event */
    #interrupted(event) {
        const {status, message, foreign} =
            /** @type {Event & StatusError} */ (event);

        this.#reopening = false;
        if (this.#source?.readyState !== WeirEventSource.CLOSED) {
            this.#setState('connecting');
        } else if (status === 204) {
            this.#setState('ended');
        } else if (foreign) {
            // The URL is wrong, or the page was loaded during an outage. After
            // a reload, the page might not even get this script.
            console.error(`weir-stream: ${message}`);
            this.#setState('failed');
            if (this.#tell('failed', {status, message}) && this.isConnected) {
                this.#restartTimer = setTimeout(
                    () => this.#start(this.#source?.lastEventId),
                    backoff(this.#restarts++, null));
            }
        } else {
            console.error(`weir-stream: ${message}`);
            if (this.hasAttribute('renew') && [401, 403].includes(status)) {
                this.replaceChildren();
                this.style.removeProperty('visibility');
            }
            this.#setState('failed');
            this.#giveUp('failed', {status, message});
        }
    }

    /**
     * @param {'gap' | 'failed'} cause
     * @param {object} detail
     */
    #giveUp(cause, detail) {
        if (this.#tell(cause, detail) && !this.#reloads.has(cause) &&
            this.getAttribute('reload') !== 'false') {
            const waiting = new AbortController();

            this.#reloads.set(cause, waiting);
            reload(cause, waiting.signal)
                .catch((error) => console.warn('weir-stream: no reload', error))
                .finally(() => this.#reloads.delete(cause));
        }
    }
}
