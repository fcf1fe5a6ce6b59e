// SPDX-License-Identifier: Apache-2.0
// The element <weir-stream>, which shows the events of a stream as HTML.
import {WeirEventSource} from './event_source.js';
import {MARK, containerOf, hookLibraries, keepers, mark, serverHtml}
    from './morph.js';
import {loadType, reload} from './reload.js';
import {render} from './render.js';
import {backoff} from './timing.js';

/** @typedef {import('./status_error.js').StatusError} StatusError */

// The parameters that say where a stream starts.
const STARTS = ['after', 'last', 'seconds', 'since', 'all', 'complete', 'until',
    'lastEventId'];
const MARKS_MAX = 1000; // for each element

/** @param {string} src */
function withoutToken(src) {
    const url = new URL(src, document.baseURI);

    url.searchParams.delete('token');
    return url.href;
}

// A server that imports this module has no HTMLElement.
export class WeirStreamElement extends (globalThis.HTMLElement ?? Object) {
    static observedAttributes = ['src', 'state', MARK];
    /** @type {WeirEventSource | undefined} */
    #source;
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
    #values = false; // the stream is known to have latest values
    #rewound = false; // a morph has caused a second start from this `src`
    /** @type {Set<Attr>} Those of the containers since #restart(). */
    #marks = new Set();
    /** @type {WeakMap<Element, string>} Containers' HTML before any event. */
    #originals = new WeakMap();

    connectedCallback() {
        if (!this.#source || !this.#morphed &&
            this.getAttribute('src') !== this.#src) {
            this.#restart();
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
        keepers.delete(this.#keeps);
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
        this.#stale &&= !morphed && this.hasAttribute('state');
        if (morphed) {
            this.#followMorph();
        } else if ((this.getAttribute('src') ?? '') !== this.#src) {
            this.#restart();
        }
        mark(this);
        this.#keepOutOfSnapshots();
        this.#showState();
    }

    /**
     * Whether `element` has the user and the `src` of the running stream, apart
     * from the token.
     * @param {Element} element
     */
    #matches(element) {
        return element.getAttribute('renew') === this.#renew &&
            withoutToken(element.getAttribute('src') ?? '') ===
                withoutToken(this.#src);
    }

    #query() {
        return new URL(this.#src, document.baseURI).searchParams;
    }

    // Whether a new page would get past events from the stream. Otherwise the
    // server renders them, and may have left one out on purpose.
    #replays() {
        const query = this.#query();

        return this.#values || query.get('last') !== '0' &&
            STARTS.some((name) => query.has(name));
    }

    /**
     * A container keeps its events if the server's HTML for it is unchanged.
     * @param {Element} old
     * @param {Element} rendered
     */
    #keeps = (old, rendered) => {
        const originals = this.#originals;
        const original = originals.get(old);

        if (original === undefined) {
            return false;
        }
        // A channel that had no value at the start looks like any other.
        const mayBeValue = !original.trim() && old === this.#target() &&
            /^(innerHTML|textContent)/.test(this.#swap());
        const page = /** @type {ParentNode} */ (rendered.getRootNode());
        const keeps = (this.#query().has('after') ? this.#rewound
            : this.#replays() || mayBeValue) &&
            rendered.innerHTML === original && old.innerHTML !== original &&
            [...page.querySelectorAll(this.localName)]
                .some((it) => this.#matches(it));

        this.#morphed ||= old === this;
        if (!keeps) {
            originals.delete(old);
            return false;
        }
        // The morph may yet give this `src` to another element, which then
        // reads the events itself.
        queueMicrotask(() => {
            if (old.isConnected && (!this.isConnected || !this.#matches(this) ||
                originals !== this.#originals)) {
                render(original, old, 'innerHTML', old);
            }
        });
        return true;
    };

    // A morph has put the server's HTML into the page.
    #followMorph() {
        const wiped =
            [...this.#marks].some((it) => !it.ownerElement?.isConnected);

        if (!this.#matches(this)) {
            this.#restart();
        } else if (wiped && this.#query().has('after') && !this.#rewound) {
            // The HTML lacks the events after the cursor. One of them may cause
            // a morph, so this happens only once, and then #keeps() applies.
            this.#restart();
            this.#rewound = true;
        } else if (this.getAttribute('src') !== this.#src) { // a new token
            this.#start(this.#replays() ? this.#source?.lastEventId : '');
        }
    }

    // Starts from `src`, as in a new page.
    #restart() {
        this.#values = this.#rewound = false;
        this.#marks.clear();
        this.#originals = new WeakMap();
        this.#start();
    }

    #start(cursor = '', src = this.getAttribute('src') ?? '') {
        const renew = this.getAttribute('renew') ?? undefined;
        const url = new URL(src, document.baseURI);

        this.disconnectedCallback();
        if (cursor) {
            url.searchParams.set('lastEventId', cursor);
        }
        // Without a start, the events that precede `live` are latest values.
        let snapshot = !STARTS.some((name) => url.searchParams.has(name));

        if (snapshot) {
            url.searchParams.set('live', 'true');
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
        keepers.add(this.#keeps);
        hookLibraries(); // a form can be submitted before the first event
        mark(this);
        this.#setState('connecting');
        this.#keepOutOfSnapshots();
        addEventListener('pagehide', this.#hide);
        source.addEventListener('renew',
            () => this.style.removeProperty('visibility'));
        source.addEventListener('open', () => this.#opened());
        source.addEventListener('live', () => snapshot = false);
        source.addEventListener('message', (event) => {
            this.#values ||= snapshot;
            this.#show(event);
        });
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
        this.#tell('open', {});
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

    /** @param {Element} container One that an event is about to change. */
    #track(container) {
        // A mark would keep a container that an event has removed in memory.
        for (const it of this.#marks) {
            if (it.ownerElement?.isConnected === false) {
                this.#marks.delete(it);
            }
        }
        // A morph of an ancestor's children leaves the ancestor's mark.
        this.#marks.add(mark(container.contains(this) ? this : container));
        if (this.#marks.size > MARKS_MAX) {
            this.#marks = new Set([mark(this)]);
        }
        if (!this.#originals.has(container)) {
            this.#originals.set(container,
                serverHtml(container, this.#originals));
            hookLibraries();
        }
    }

    /** @param {Event} event */
    #show(event) {
        const {data} = /** @type {MessageEvent<string>} */ (event);

        this.#keepOutOfSnapshots();
        if (!this.#tell('message', {data})) {
            return;
        }
        const target = this.#findTarget();
        const fail = (/** @type {unknown} */ error) => {
            console.error('weir-stream: cannot show an event:', error);
            this.#setBroken(true);
        };

        try {
            if (target) {
                const rendering = this.#render(data, target);

                this.#setBroken(false);
                rendering?.catch(fail);
            }
        } catch (error) {
            fail(error);
        }
    }

    /**
     * @param {string} html
     * @param {Element} target
     */
    #render(html, target) {
        const swap = this.#swap();

        if (swap !== 'textContent' && /^\s*<turbo-stream[\s>]/.test(html)) {
            return this.#renderTurbo(html, target);
        }
        // Only htmx knows where out-of-band content goes.
        if (swap !== 'none' || /hx-swap-oob|<hx-partial/.test(html)) {
            this.#track(swap === 'none' ? this : containerOf(target, swap));
        }
        return render(html, target, swap, this);
    }

    /**
     * @param {string} html
     * @param {Element} target
     */
    #renderTurbo(html, target) {
        const {Turbo} = /** @type {{Turbo?: any}} */ (globalThis);
        const originals = this.#originals;
        const prepare = (/** @type {any} */ {detail}) => {
            const perform = detail?.render;

            // Turbo waits for the next frame, and #restart() may come first.
            if (perform) {
                detail.render = async (/** @type {any} */ stream) => {
                    if (originals === this.#originals) {
                        this.#trackTurboTargets(stream);
                        await perform(stream);
                    }
                };
            }
        };

        if (!Turbo) {
            // If Turbo is still loading, it will find the element.
            this.#track(this);
            render(html, target, this.#swap(), this);
            customElements.whenDefined('turbo-stream')
                .then(() => this.#setBroken(false));
            if (!customElements.get('turbo-stream')) {
                throw new Error('a <turbo-stream> needs Turbo');
            }
            return;
        }
        addEventListener('turbo:before-stream-render', prepare);
        try {
            Turbo.renderStreamMessage(html);
        } finally {
            removeEventListener('turbo:before-stream-render', prepare);
        }
    }

    /** @param {any} stream A <turbo-stream>. */
    #trackTurboTargets(stream) {
        if (stream.target || stream.targets) {
            for (const it of stream.targetElements) {
                this.#track(containerOf(it, stream.action));
            }
        }
    }

    /** @param {Event} event */
    #missed(event) {
        const {reason} =
            JSON.parse(/** @type {MessageEvent<string>} */ (event).data);

        // A new page would lack the erased events too, and get the same gap.
        if (reason === 'erased') {
            this.#tell('gap', {reason});
        } else {
            this.#stale = true;
            this.#showState();
            this.#giveUp('gap', {reason});
        }
    }

    /** @param {Event} event */
    #interrupted(event) {
        const {status, message, foreign} =
            /** @type {Event & StatusError} */ (event);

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
