// SPDX-License-Identifier: Apache-2.0
// Elements, short messages and the clipboard. Strings become text nodes and are
// never parsed as HTML, so text from users cannot become markup.

/** @typedef {Node | string | number | null | undefined | false} Piece */
/** @typedef {Piece | Contents} Content */
/** @typedef {Content[]} Contents */

const TOAST_MS = 1800;

/** @type {ReturnType<typeof setTimeout> | undefined} */
let toastTimer;

/**
 * @param {string} id Of an element in index.html.
 * @returns {HTMLElement}
 */
export function byId(id) {
    return /** @type {HTMLElement} */ (document.getElementById(id));
}

/**
 * @param {Content} content
 * @returns {(Node | string)[]} Flat, and without the absent pieces.
 */
export function nodes(content) {
    if (Array.isArray(content)) {
        return content.flatMap(nodes);
    }
    if (content === null || content === undefined || content === false) {
        return [];
    }
    return [content instanceof Node ? content : String(content)];
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {string} [className]
 * @param {...Content} content
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function el(tag, className, ...content) {
    const made = document.createElement(tag);

    if (className) {
        made.className = className;
    }
    made.append(...nodes(content));
    return made;
}

/**
 * @template {Element} Made
 * @param {Made} made
 * @param {Record<string, string | number>} attributes
 * @returns {Made}
 */
export function withAttributes(made, attributes) {
    for (const [name, value] of Object.entries(attributes)) {
        made.setAttribute(name, String(value));
    }
    return made;
}

/**
 * @param {Content} text
 * @param {(event: MouseEvent) => unknown} act
 * @param {string} [className]
 * @returns {HTMLButtonElement}
 */
export function button(text, act, className) {
    const made = el('button', className, text);

    made.type = 'button';
    made.addEventListener('click', act);
    return made;
}

/** @param {string} text A message that disappears by itself. */
export function toast(text) {
    const place = byId('toast');

    place.textContent = text;
    place.classList.add('shown');
    clearTimeout(toastTimer);
    toastTimer = setTimeout(() => place.classList.remove('shown'), TOAST_MS);
}

/**
 * A page that came over plain HTTP from another machine has no clipboard API,
 * but may copy the selection.
 * @param {string} text
 * @returns {boolean}
 */
function copySelected(text) {
    const field = el('textarea', 'unseen', text);
    const before = document.activeElement;

    document.body.append(field);
    field.select();
    const copied = document.execCommand('copy');

    field.remove();
    if (before instanceof HTMLElement) {
        before.focus();
    }
    return copied;
}

/**
 * @param {string} text
 * @param {string} what Its name in the message.
 */
export async function copy(text, what) {
    try {
        await navigator.clipboard.writeText(text);
    } catch {
        if (!copySelected(text)) {
            toast('The browser blocked clipboard access');
            return;
        }
    }
    toast(`${what} copied`);
}
