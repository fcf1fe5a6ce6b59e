// SPDX-License-Identifier: Apache-2.0
// Replaces a region's content without disturbing its reader: the focus, open
// <details> and sideways scrolling carry over to the new elements.

import {nodes} from './dom.js';

/** @import {Content} from './dom.js' */

const STATEFUL = 'a, button, summary, details, input, select, [tabindex]';

/**
 * @param {HTMLElement} region
 * @returns {Map<string, HTMLElement>} The elements that have state, by names
 *     that stay the same over a redraw: the closest data-key, and a count.
 */
function named(region) {
    const found = new Map();
    const counts = new Map();

    for (const one of region.querySelectorAll(STATEFUL)) {
        const key = one.closest('[data-key]')?.getAttribute('data-key');
        const scope = `${one.tagName} ${key}`;

        counts.set(scope, (counts.get(scope) ?? 0) + 1);
        found.set(`${counts.get(scope)} ${scope}`, one);
    }
    return found;
}

/**
 * @param {HTMLElement} region It takes the focus if the focused element is gone.
 * @param {Content} content
 */
export function redraw(region, content) {
    const before = [...named(region)].map(([name, one]) => ({
        name,
        focused: one === document.activeElement,
        open: one.hasAttribute('open'),
        left: one.scrollLeft,
    }));

    region.replaceChildren(...nodes(content));
    const after = named(region);

    for (const {name, focused, open, left} of before) {
        const one = after.get(name);

        if (one instanceof HTMLDetailsElement) {
            one.open = open;
        }
        if (one && left > 0) {
            one.scrollLeft = left;
        }
        if (focused) {
            (one ?? region).focus({preventScroll: true});
        }
    }
}
