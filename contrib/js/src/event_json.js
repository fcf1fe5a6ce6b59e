// SPDX-License-Identifier: Apache-2.0
// Encodes an event, and refuses one that JSON.stringify() would silently turn
// into something else, such as a Map into {} or NaN into null.

// Their content is not in their members, even if they have some.
const OPAQUE = /^(Map|Set|Error|Blob|File)$/;
const BOXED = /^(String|Number|Boolean)$/;
const BINARY = /Array|Buffer|DataView|Blob|File/;

/**
 * @param {any} value An object that is no array.
 * @returns {string | undefined} Its type, if JSON would lose its content.
 */
function lostType(value) {
    // Unlike instanceof, the tag also works for the objects of another frame.
    const type = Object.getPrototypeOf(value) === Object.prototype ? 'Object'
        : Object.prototype.toString.call(value).slice(8, -1);

    if (typeof value.toJSON === 'function') {
        // That is its JSON form, but a Buffer's is no use to a reader.
        return value.constructor?.isBuffer?.(value) ? 'Buffer'
            : type === 'Date' && Number.isNaN(+value) ? 'Invalid Date'
                : undefined;
    }
    if (typeof value.then === 'function') {
        return 'Promise';
    }
    if (type === 'Error' && Object.keys(value).includes('message')) {
        return undefined; // its author has made it fit for JSON
    }
    return type !== 'Object' && !BOXED.test(type) &&
        (ArrayBuffer.isView(value) || OPAQUE.test(type) ||
            Object.keys(value).length === 0) ? type : undefined;
}

/**
 * @param {any} value
 * @returns {string | undefined} The first such part, as the end of a sentence
 *     that begins with the value's name.
 */
function findLoss(value) {
    const type = typeof value;

    if (type !== 'object' || value === null) {
        const becomesNull = value === undefined ||
            type === 'number' && !Number.isFinite(value);

        return type === 'function' || type === 'symbol' ? ` is a ${type}`
            : becomesNull ? ` is ${value}` : undefined;
    }
    const list = Array.isArray(value);
    const lost = !list && lostType(value);

    if (lost) {
        return ` is of type ${lost}` + (lost === 'Promise' ? ' (await it)'
            : BINARY.test(lost) ? ' (encode it as text, such as base64)' : '');
    }
    if (typeof value.toJSON === 'function') {
        return undefined;
    }
    const names = list ? null : Object.keys(value);

    for (let n = 0; n < (names ?? value).length; n++) {
        const member = names ? value[names[n]] : value[n];
        // A reader does not miss an object's unset members and methods.
        const loss = (list ||
            member !== undefined && typeof member !== 'function') &&
            findLoss(member);

        if (loss) {
            return `.${names?.[n] ?? n}${loss}`;
        }
    }
    return undefined;
}

/**
 * @param {unknown} event
 * @param {boolean} [raw] The event is JSON already.
 */
export function encodeEvent(event, raw) {
    // This comes first because it throws for a cycle. A replacer function
    // could do the check too, but would make it several times slower.
    const text = raw ? event : JSON.stringify(event);
    const loss = findLoss(event);

    if (loss) {
        throw new TypeError(`weir: event${loss}, which JSON cannot represent`);
    }
    if (typeof text !== 'string') {
        throw new TypeError('weir: an event is not JSON');
    }
    return text;
}
