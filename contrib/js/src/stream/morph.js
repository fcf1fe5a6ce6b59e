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
 * Returns false if the library must skip `old`. Its attributes are then copied
 * here, since Turbo and Idiomorph cannot skip only the children.
 * @param {Element} old
 * @param {Element} rendered
 */
function mayMorph(old, rendered) {
    if (![...keepers].some((keeps) => keeps(old, rendered))) {
        return true;
    }
    for (const name of old.getAttributeNames()) {
        if (!rendered.hasAttribute(name) &&
            ![MARK, 'data-htmx-powered'].includes(name)) {
            old.removeAttribute(name);
        }
    }
    for (const it of rendered.attributes) {
        if (old.getAttribute(it.name) !== it.value) {
            old.setAttributeNode(/** @type {Attr} */ (it.cloneNode()));
        }
    }
    return false;
}

/** @param {any} event */
function beforeTurboMorphs(event) {
    const {newElement} = event.detail; // a removal has none

    if (newElement && !event.defaultPrevented &&
        !mayMorph(event.target, newElement)) {
        event.preventDefault();
    }
}

// Connects `keepers` to the libraries that the page has loaded by now.
export function hookLibraries() {
    const {htmx, Idiomorph} = /** @type {any} */ (globalThis);
    const callbacks = Idiomorph?.defaults?.callbacks;

    addEventListener('turbo:before-morph-element', beforeTurboMorphs);
    // htmx 4 ignores a second extension of the same name.
    htmx?.registerExtension?.('weir-stream', {
        htmx_before_morph_node: (/** @type {Element} */ old,
            /** @type {any} */ {newNode}) => mayMorph(old, newNode),
    });
    if (callbacks && !hooked.has(callbacks)) {
        const pageHook = callbacks.beforeNodeMorphed;

        hooked.add(callbacks);
        callbacks.beforeNodeMorphed =
            (/** @type {Element} */ old, /** @type {Element} */ rendered) =>
                pageHook?.(old, rendered) !== false && mayMorph(old, rendered);
    }
}
