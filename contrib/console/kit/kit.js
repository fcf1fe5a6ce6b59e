// SPDX-License-Identifier: Apache-2.0
// Everything that a page is built from, in one import.

/** @typedef {import('./dom.js').Content} Content */
/** @typedef {import('./parts.js').Tone} Tone */
/** @typedef {import('./filters.js').Field} Field */
/** @typedef {import('./live.js').Get} Get */
/**
 * @template Row
 * @typedef {import('./table.js').Column<Row>} Column
 */
/**
 * One visit of a page. Each change of the address starts a new one.
 * @typedef {object} View
 * @property {HTMLElement} root The place for the page's content.
 * @property {HTMLElement} actions The place for buttons beside the heading.
 * @property {string} path
 * @property {URLSearchParams} params
 * @property {AbortSignal} signal Aborted when the visit ends.
 * @property {(text: string, parent?: boolean) => void} setTitle With `parent`,
 *     a link leads back to the page without parameters.
 * @property {(...content: Content[]) => void} describe A line below the heading.
 * @property {() => void} loaded Call it when the content has arrived.
 */
/**
 * @typedef {object} Page
 * @property {string} path
 * @property {string} title
 * @property {(view: View) => void} show
 */

export {address, go, link} from './address.js';
export {confirm} from './confirm.js';
export {button, copy, el, toast, withAttributes} from './dom.js';
export {eraseButton} from './erase.js';
export {apiField, filters} from './filters.js';
export {ago, bytes, capitalized, count, duration, labelOf, moment, nameOf,
    nodeTime, none, plural} from './format.js';
export {live} from './live.js';
export {badge, banner, card, code, copyable, empty, facts, missing, nodeLink,
    nodeName, pre, soft, tiles} from './parts.js';
export {RequestError, adminOnly, catalog, get, isAdmin, post}
    from './request.js';
export {paging, table} from './table.js';
