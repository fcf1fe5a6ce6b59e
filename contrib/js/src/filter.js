// SPDX-License-Identifier: Apache-2.0
// Checks the options `filter` and `intervalMs`. The node applies them
// (proto/appsync/filter.h).
/** @import * as api from '../weir.js' */
import {quote} from './errors.js';

const CONDITIONS_MAX = 8;
const VALUES_MAX = 100; // in all conditions together
const INTERVAL_MS_MAX = 60000;

/** @param {unknown} value */
function isObject(value) {
    return Object.prototype.toString.call(value) === '[object Object]';
}

/**
 * @param {string} name
 * @param {any} condition
 * @returns {{name: string, negated: boolean, values: unknown[]}}
 */
function readCondition(name, condition) {
    const negated = isObject(condition) &&
        Object.keys(condition).join() === 'not';
    const values = negated ? condition.not : condition;
    /** @param {string} rule */
    const wrong = (rule) =>
        new TypeError(`weir: the filter's member ${quote(name)} ${rule}`);

    if (!Array.isArray(values)) {
        throw wrong('must be a list of values, or {not: [...]} with such a ' +
            'list');
    }
    for (const value of values) {
        if (!(value === null || Number.isFinite(value) ||
            ['string', 'boolean'].includes(typeof value))) {
            throw wrong('can list only strings, finite numbers, true, false ' +
                'and null');
        }
        // A node compares long integers digit by digit.
        if (Number.isInteger(value) && !Number.isSafeInteger(value)) {
            throw wrong('has an integer that JavaScript may have rounded');
        }
    }
    return {name, negated, values: [...values]};
}

// A checked copy of the application's filter.
export class Filter {
    #conditions;

    /** @param {api.Filter} filter */
    constructor(filter) {
        if (!isObject(filter)) {
            throw new TypeError('weir: the filter must be an object, such as ' +
                '{"region": ["eu"]}');
        }
        this.#conditions = Object.entries(filter)
            .filter(([, condition]) => condition !== undefined)
            .map(([name, condition]) => readCondition(name, condition));
        if (this.#conditions.length > CONDITIONS_MAX ||
            this.#conditions.flatMap((it) => it.values).length > VALUES_MAX) {
            throw new TypeError(`weir: a filter can have ${CONDITIONS_MAX} ` +
                `members and ${VALUES_MAX} values in all`);
        }
    }

    /** @param {api.Filter | null | undefined} option */
    static of(option) {
        return option === undefined || option === null ? null
            : new Filter(option);
    }

    toJSON() {
        return Object.fromEntries(this.#conditions.map(
            ({name, negated, values}) =>
                [name, negated ? {not: values} : values]));
    }
}

/**
 * @param {number | null | undefined} option
 * @returns {number} 0 for no interval.
 */
export function readInterval(option) {
    const ms = option ?? 0;

    if (!Number.isInteger(ms) || ms < 0 || ms > INTERVAL_MS_MAX) {
        throw new TypeError('weir: intervalMs must be a whole number from 0 ' +
            `to ${INTERVAL_MS_MAX}`);
    }
    return ms;
}
