// SPDX-License-Identifier: Apache-2.0
// Tables, which a phone shows as cards, and the links between a list's pages.

import {go} from './address.js';
import {button, el, withAttributes} from './dom.js';
import {count, plural} from './format.js';
import {empty as emptyState} from './parts.js';

/** @import {Content} from './dom.js' */
/** @import {View} from './kit.js' */
/**
 * @template Row
 * @typedef {object} Column
 * @property {string} title Empty for a column of buttons.
 * @property {(row: Row) => Content} cell
 * @property {boolean} [numeric]
 * @property {boolean} [wide] It takes a whole line of a card.
 */

const TRAIL_MAX = 1000;

/**
 * The server pages forward only. This maps a page's `after` to that of the page
 * before it.
 * @type {Map<string, string>}
 */
const trail = new Map();

/**
 * @param {{title: string, numeric?: boolean, wide?: boolean}} column
 * @returns {string}
 */
function classes({title, numeric, wide}) {
    return [numeric && 'numeric', wide && 'wide', title === '' && 'buttons']
        .filter(Boolean).join(' ');
}

/**
 * @template Row
 * @param {Column<Row>} column
 * @param {Row} row
 * @returns {HTMLElement}
 */
function cell(column, row) {
    const made = el('td', classes(column), column.cell(row));

    made.dataset.title = column.title;
    // A card leaves out what has no value.
    made.classList.toggle('absent', made.childNodes.length === 1 &&
        made.firstElementChild?.matches('.none') === true);
    return made;
}

/**
 * @template Row
 * @param {object} options
 * @param {string} options.label
 * @param {Column<Row>[]} options.columns
 * @param {Row[]} options.rows
 * @param {(row: Row) => string} [options.key]
 * @param {Content} [options.empty]
 * @returns {HTMLElement}
 */
export function table({label, columns, rows, key, empty}) {
    if (rows.length === 0) {
        return el('div', 'table', empty ?? emptyState('None'));
    }
    const head = el('tr', '', columns.map((column) => withAttributes(
        el('th', classes(column),
            column.title || el('span', 'unseen', 'Actions')), {scope: 'col'})));
    const body = rows.map((row, i) => withAttributes(
        el('tr', '', columns.map((column) => cell(column, row))),
        {'data-key': `${label} ${key ? key(row) : i}`}));

    // It may scroll sideways, which a keyboard can do only with the focus.
    return withAttributes(el('div', 'table', withAttributes(
        el('table', '', el('thead', '', head), el('tbody', '', body)),
        {'aria-label': label})), {'tabindex': 0, 'data-key': label});
}

/**
 * @param {View} view
 * @param {{items: unknown[], next?: string | null, total?: number}} list
 * @param {string} [noun] In the singular.
 * @returns {HTMLElement | null}
 */
export function paging(view, {items, next, total = items.length},
    noun = 'item') {
    const after = view.params.get('after') ?? '';
    /**
     * @param {string} text
     * @param {string | null | undefined} target
     */
    const step = (text, target) => Object.assign(button(text, () => {
        if (target === next && next) {
            trail.set(next, after);
        }
        if (trail.size > TRAIL_MAX) {
            trail.delete([...trail.keys()][0]);
        }
        go(view.path, {...Object.fromEntries(view.params), after: target});
    }), {disabled: typeof target !== 'string'});

    if (!after && !next) {
        return items.length === 0 ? null
            : el('div', 'paging', plural(total, noun));
    }
    return el('div', 'paging',
        el('span', '', `${count(items.length)} of ${plural(total, noun)}`),
        step('First', after ? '' : null), step('Previous', trail.get(after)),
        step('Next', next || null));
}
