// SPDX-License-Identifier: Apache-2.0
// Puts HTML into the page, through htmx if the page has it.

/** @type {Set<string>} */
const warnings = new Set();

/** @param {string} text */
function warnOnce(text) {
    if (!warnings.has(text)) {
        warnings.add(text);
        console.warn(`weir-stream: ${text}`);
    }
}

/** @type {any} htmx 1 gives its swap function only to extensions. */
let htmx1;

/**
 * @param {string} html
 * @param {Element} target
 * @param {string} swap
 * @param {Element} source
 * @returns {Promise<void> | void}
 */
export function render(html, target, swap, source) {
    const {htmx} = /** @type {{htmx?: any}} */ (globalThis);

    if (htmx?.version?.startsWith('1.') && !htmx1) {
        htmx.defineExtension('weir-stream',
            {init: (/** @type {unknown} */ api) => htmx1 = api});
    }
    if (swap === 'textContent') {
        target.textContent = html; // htmx 4 would parse it
    } else if (htmx?.version?.startsWith('2.')) {
        htmx.swap(target, html, {swapStyle: swap, settleDelay: 0},
            {contextElement: source});
    } else if (htmx?.swap) {
        return htmx.swap({text: html, target, swap, sourceElement: source});
    } else if (htmx1?.selectAndSwap) {
        const settling = htmx1.makeSettleInfo(target);

        htmx1.selectAndSwap(swap, target, source, html, settling);
        htmx1.settleImmediately(settling.tasks);
    } else {
        if (/<[^<>]*\s(data-)?hx-[\w:-]+=/.test(html)) {
            warnOnce('the hx- attributes of events need htmx 1.9 or later in ' +
                'window.htmx. After an import, add `window.htmx = htmx`');
        }
        if (['innerHTML', 'outerHTML'].includes(swap)) {
            Object.assign(target, {[swap]: html});
        } else if (swap !== 'none') {
            target.insertAdjacentHTML(
                /** @type {InsertPosition} */ (swap), html);
        }
    }
}
