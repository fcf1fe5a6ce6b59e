// SPDX-License-Identifier: Apache-2.0
// Tells which content a morph has reset, and makes Turbo, htmx 4 and Idiomorph
// skip the content that must stay. A container is an element whose children an
// event changes.

// The swap styles and Turbo actions that change the parent of their target.
const OUTSIDE_SWAPS = ['beforebegin', 'afterend', 'outerHTML', 'outerMorph',
    'morph', 'morph:outerHTML', 'delete', 'before', 'after', 'replace',
    'remove'];
export const MARK = 'weir-mark'; // see mark()

/**
 * Each function says whether a morph must keep the children of `old`.
 * @type {Set<(old: Element, rendered: Element) => boolean>}
 */
export const keepers = new Set();
const hooked = new WeakSet();
const POWERED = 'data-htmx-powered'; // htmx 4 adds it
/** @type {WeakSet<EventTarget>} Forms without input since they were sent. */
const submitted = new WeakSet();
/** @type {Document | undefined} Copies in it load nothing and run no code. */
let inert;

/**
 * A morph removes the mark, since the server's HTML lacks it, unless it leaves
 * the element alone. This needs no knowledge of the library that morphs.
 * @param {Element} element
 */
export function mark(element) {
    element.toggleAttribute(MARK, true);
    return /** @type {Attr} */ (element.getAttributeNode(MARK));
}

/**
 * @param {Element} target
 * @param {string} swap A swap style, or the action of a Turbo Stream.
 */
export function containerOf(target, swap) {
    return OUTSIDE_SWAPS.includes(swap.split(' ')[0]) && target.parentElement ||
        target;
}

/**
 * The HTML inside `container`, without what events and htmx have changed.
 * @param {Element} container
 * @param {WeakMap<Element, string>} originals The server's HTML for containers
 *     that events have changed.
 */
export function serverHtml(container, originals) {
    const selector = `[${MARK}], [${POWERED}]`;
    const changed = container.querySelectorAll(selector);

    if (changed.length === 0) {
        return container.innerHTML;
    }
    inert ??= document.implementation.createHTMLDocument();
    const copy = inert.importNode(container, true);

    copy.querySelectorAll(selector).forEach((it, i) => {
        const original = originals.get(changed[i]);

        it.removeAttribute(MARK);
        it.removeAttribute(POWERED);
        if (original !== undefined) {
            it.innerHTML = original;
        }
    });
    return copy.innerHTML;
}

/** @param {any} event */
function followForm({type, target}) {
    if (type === 'submit') {
        submitted.add(target);
    } else {
        submitted.delete(target.form);
    }
}

/**
 * A morph would have emptied these forms. If they kept their text, the user
 * might send it twice.
 * @param {Element} container
 */
function resetSubmittedForms(container) {
    const permanent = '[data-turbo-permanent], [hx-preserve]';

    for (const form of [container, ...container.querySelectorAll('form')]) {
        if (submitted.delete(form) && !form.closest(permanent) &&
            !form.querySelector(permanent)) {
            // A field named "reset" would hide the method.
            HTMLFormElement.prototype.reset.call(form);
        }
    }
}

/**
 * Returns false if the library must skip `old`. Its attributes are then copied
 * here, since Turbo and Idiomorph cannot skip only the children.
 * @param {Element} old
 * @param {Element} rendered
 * @param {(name: string, type: string) => boolean} mayChange Asks the hook
 *     with which the page protects an attribute from that library.
 */
function mayMorph(old, rendered, mayChange) {
    if (![...keepers].some((keeps) => keeps(old, rendered))) {
        return true;
    }
    for (const name of old.getAttributeNames()) {
        if (!rendered.hasAttribute(name) && ![MARK, POWERED].includes(name) &&
            mayChange(name, 'remove')) {
            old.removeAttribute(name);
        }
    }
    for (const it of rendered.attributes) {
        if (old.getAttribute(it.name) !== it.value &&
            mayChange(it.name, 'update')) {
            old.setAttributeNode(/** @type {Attr} */ (it.cloneNode()));
        }
    }
    resetSubmittedForms(old);
    return false;
}

/** @param {any} event */
function beforeTurboMorphs(event) {
    const {target, detail: {newElement}} = event; // a removal has none

    if (newElement && !event.defaultPrevented &&
        !mayMorph(target, newElement, (attributeName, mutationType) =>
            target.dispatchEvent(new CustomEvent('turbo:before-morph-attribute',
                {bubbles: true, cancelable: true, composed: true,
                    detail: {attributeName, mutationType}})))) {
        event.preventDefault();
    }
}

// Connects `keepers` to the libraries that the page has loaded by now, and
// starts to record submitted forms.
export function hookLibraries() {
    const {htmx, Idiomorph} = /** @type {any} */ (globalThis);
    const callbacks = Idiomorph?.defaults?.callbacks;

    addEventListener('submit', followForm, {capture: true});
    addEventListener('input', followForm, {capture: true});
    addEventListener('turbo:before-morph-element', beforeTurboMorphs);
    // htmx 4 ignores a second extension of the same name.
    htmx?.registerExtension?.('weir-stream', {
        htmx_before_morph_node: (/** @type {Element} */ old,
            /** @type {any} */ {newNode}) => mayMorph(old, newNode,
            (name) => !htmx.config.morphIgnore?.some(
                (/** @type {string} */ prefix) => name.startsWith(prefix))),
    });
    if (callbacks && !hooked.has(callbacks)) {
        const pageHook = callbacks.beforeNodeMorphed;

        hooked.add(callbacks);
        callbacks.beforeNodeMorphed =
            (/** @type {Element} */ old, /** @type {Element} */ rendered) =>
                pageHook?.(old, rendered) !== false && mayMorph(old, rendered,
                    (name, type) => callbacks.beforeAttributeUpdated?.(
                        name, old, type) !== false);
    }
}
