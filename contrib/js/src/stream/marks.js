// SPDX-License-Identifier: Apache-2.0
// Attributes that tell which of the shown events a morph has removed.

// The swap styles and Turbo actions that change the parent of their target.
const OUTSIDE_SWAPS = ['beforebegin', 'afterend', 'outerHTML', 'outerMorph',
    'morph', 'morph:outerHTML', 'delete', 'before', 'after', 'replace',
    'remove'];
export const MARK = 'weir-mark'; // see mark()

/**
 * Marks an element whose content an event changes. A morph removes the mark,
 * since the server's HTML lacks it, unless it leaves that element alone. This
 * needs no knowledge of the library that morphs.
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
export function markSwap(target, swap) {
    const outside = OUTSIDE_SWAPS.includes(swap.split(' ')[0]);

    return mark(outside && target.parentElement || target);
}

/** @param {Iterable<Attr>} marks */
export function areIntact(marks) {
    return [...marks].every((it) => it.ownerElement?.isConnected);
}
