// SPDX-License-Identifier: Apache-2.0
// Checks the names of options, for the client and all its adapters. A call that
// ignored a misspelled option would do something else than its caller asked.

/**
 * The number of insertions, deletions and replacements between two names.
 * @param {string} a
 * @param {string} b
 */
function editDistance(a, b) {
    let row = [...Array(b.length + 1).keys()];

    for (let i = 0; i < a.length; i++) {
        const above = row;

        row = [i + 1];
        for (let k = 0; k < b.length; k++) {
            row.push(Math.min(row[k] + 1, above[k + 1] + 1,
                above[k] + Number(a[i] !== b[k])));
        }
    }
    return row[b.length];
}

/**
 * @param {string} name
 * @param {string[]} known
 * @returns {string} What to write instead of the unknown name.
 */
function adviceFor(name, known) {
    /** @param {string} text */
    const plain = (text) => text.toLowerCase().replace(/^.*\.|[_-]/g, '');
    const distances = known.map((it) => editDistance(plain(name), plain(it)));
    const least = Math.min(...distances);

    if (least > Math.min(2, name.length / 3)) {
        return `its options are ${
            known.filter((it) => !it.includes('.')).join(', ')}`;
    }
    const [outer, inner] = known[distances.indexOf(least)].split('.');

    return `write ${outer}: ${inner ? `{${inner}: ...}` : '...'}`;
}

/**
 * Throws a TypeError for an unknown option, unless its value is undefined.
 * @param {string} call As the message names it.
 * @param {any} options
 * @param {string[]} known With "a.b", the option `a` can be an object with the
 *     member `b`. Other objects, such as a page of history, are not examined.
 */
export function checkOptions(call, options, known) {
    if (!options) {
        return;
    }
    if (typeof options !== 'object' || Array.isArray(options)) {
        throw new TypeError(`weir: the options of ${call} must be an object`);
    }
    for (const name of Object.keys(options)) {
        const value = options[name];

        if (value !== undefined &&
            (!known.includes(name) || name.includes('.'))) {
            const shown = name.slice(0, 100);

            throw new TypeError(`weir: ${call} has no option ${
                JSON.stringify(shown)}; ${adviceFor(shown, known)}`);
        }
        if (typeof value === 'object') {
            const members = known.filter((it) => it.startsWith(`${name}.`))
                .map((it) => it.slice(name.length + 1));

            if (members.length > 0) {
                checkOptions(`"${name}" in ${call}`, value, members);
            }
        }
    }
}
