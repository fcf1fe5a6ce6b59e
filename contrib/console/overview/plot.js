// SPDX-License-Identifier: Apache-2.0
// Line plots over time. The SVG stretches to any width, so the labels are HTML.

import {card, el, moment, none, table, withAttributes} from '../kit/kit.js';

/** @import {Step} from './samples.js' */
/**
 * @typedef {object} Plot
 * @property {string} title
 * @property {(value: number) => string} format
 * @property {(value: number) => string} [axis] If it differs from `format`.
 * @property {{name: string, of: (step: Step) => number | null}[]} lines
 * @property {string} idle Shown while it has no values.
 */

const WINDOWS_MS = [20000, 60000, 120000, 240000];
const TABLE_ROWS = 15;

/**
 * @param {string} tag
 * @param {Record<string, string | number>} attributes
 * @returns {SVGElement}
 */
function svg(tag, attributes) {
    return withAttributes(
        document.createElementNS('http://www.w3.org/2000/svg', tag), attributes);
}

/**
 * @param {number} value
 * @returns {number} The top of an axis that holds it, and whose half is also a
 *     round number.
 */
export function axisTop(value) {
    const unit = 10 ** (Math.ceil(Math.log10(Math.max(value, 2))) - 1);

    return unit * ([2, 4, 6, 8, 10].find((n) => n * unit >= value) ?? 10);
}

/**
 * @param {Step[]} steps
 * @param {(number | null)[]} values One for each step. Null breaks the line.
 * @param {number} windowMs
 * @param {number} top
 * @returns {string} A path in a box of 100 by 100.
 */
function path(steps, values, windowMs, top) {
    const end = steps[steps.length - 1].at;

    return values.map((value, i) => {
        if (value === null) {
            return '';
        }
        const point = [100 - 100 * (end - steps[i].at) / windowMs,
            100 - 100 * value / top].map((n) => n.toFixed(2)).join(' ');

        // "h0" makes a dot of a value that has no neighbor.
        return steps[i].joined && (values[i - 1] ?? null) !== null
            ? `L${point}` : `M${point}h0`;
    }).join('');
}

/**
 * @param {Plot} plot
 * @param {(number | null)[][]} values Of each line.
 * @returns {string}
 */
function inWords({lines, format}, values) {
    return lines.map(({name}, i) => {
        const known = values[i].filter((value) => value !== null);

        return known.length === 0 ? `${name}: no values.`
            : `${name}: between ${format(Math.min(...known))} and ` +
                `${format(Math.max(...known))}.`;
    }).join(' ');
}

/**
 * @param {Plot} plot
 * @param {number | null | undefined} value
 * @returns {string | HTMLElement}
 */
function shown({format}, value) {
    return typeof value === 'number' ? format(value) : none();
}

/**
 * @param {Plot} plot
 * @param {Step[]} steps Not empty.
 * @param {number} windowMs
 * @returns {HTMLElement}
 */
function figure(plot, steps, windowMs) {
    const values = plot.lines.map(({of}) => steps.map(of));
    const known = values.flat().filter((value) => value !== null);
    const top = axisTop(Math.max(0, ...known));
    const drawing = svg('svg',
        {viewBox: '0 0 100 100', preserveAspectRatio: 'none'});
    const back = (/** @type {number} */ ms) =>
        ms < 60000 ? `${ms / 1000} s ago` : `${ms / 60000} min ago`;

    drawing.append(svg('path', {class: 'grid', d: 'M0 0H100M0 50H100'}),
        svg('path', {class: 'axis', d: 'M0 100H100'}),
        ...values.map((line, i) => svg('path',
            {class: `series series${i}`, d: path(steps, line, windowMs, top)})),
        ...values.map((line, i) => svg('path', {class: `latest series${i}`,
            d: path(steps.slice(-1), line.slice(-1), windowMs, top)})));
    return card(plot.title,
        el('ul', 'legend', plot.lines.map(({name}, i) =>
            el('li', `series${i}`, `${name} `,
                el('strong', '', shown(plot, values[i].at(-1)))))),
        withAttributes(el('div', 'plot',
            el('div', 'y', [top, top / 2, 0].map((value) =>
                el('span', '', value === 0 ? '0'
                    : (plot.axis ?? plot.format)(value)))),
            drawing,
            known.length === 0 && el('p', '',
                steps.length < 2 ? 'Measuring…' : plot.idle),
            el('div', 'x', [back(windowMs), back(windowMs / 2), 'now']
                .map((text) => el('span', '', text)))),
        {'role': 'img', 'aria-label': `${plot.title} since ` +
            `${back(windowMs)}. ${inWords(plot, values)}`}));
}

/**
 * @param {Plot[]} all
 * @param {Step[]} steps Not empty.
 * @returns {HTMLElement[]} The plots, and their latest values as a table.
 */
export function plots(all, steps) {
    const end = steps[steps.length - 1].at;
    const windowMs = WINDOWS_MS.find((ms) => end - steps[0].at <= ms) ??
        Math.max(...WINDOWS_MS);
    const inView = steps.filter(({at}) => end - at <= windowMs);
    const columns = all.flatMap((plot) => plot.lines.map(({name, of}) => ({
        title: plot.lines.length > 1 ? `${plot.title}, ${name}` : plot.title,
        numeric: true,
        cell: (/** @type {Step} */ step) => shown(plot, of(step)),
    })));

    return [
        el('div', 'pair plots',
            all.map((plot) => figure(plot, inView, windowMs))),
        withAttributes(el('details', 'values',
            el('summary', '', 'Latest values as a table'),
            table({
                label: 'Latest values',
                columns: [{title: 'Time', cell: ({at}) => moment(at)},
                    ...columns],
                rows: steps.slice(-TABLE_ROWS).reverse(),
            })), {'data-key': 'values'}),
    ];
}
