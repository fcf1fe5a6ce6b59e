// SPDX-License-Identifier: Apache-2.0
// Reformats valid JSON without parsing its values, because JSON.parse() rounds
// large numbers, reorders numeric names and drops repeated ones.

const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/g;

/**
 * @param {string} token
 * @returns {number} How the token changes the depth of nesting.
 */
function step(token) {
    if (token === '{' || token === '[') {
        return 1;
    }
    return token === '}' || token === ']' ? -1 : 0;
}

/**
 * @param {string} text
 * @returns {string[]} The items of an array, or else the one value, each
 *     without white space.
 */
export function items(text) {
    const tokens = text.match(TOKENS) ?? [];

    if (tokens[0] !== '[') {
        return [tokens.join('')];
    }
    const found = tokens.length > 2 ? [''] : [];
    let depth = 0;

    for (const token of tokens.slice(1, -1)) {
        depth += step(token);
        if (token === ',' && depth === 0) {
            found.push('');
        } else {
            found[found.length - 1] += token;
        }
    }
    return found;
}

/**
 * @param {string} text
 * @returns {string} The same JSON with one member or item on each line.
 */
export function indented(text) {
    let result = '';
    let depth = 0;
    let previous = '';

    for (const token of text.match(TOKENS) ?? []) {
        const opened = step(previous) > 0;
        const closes = step(token) < 0;

        depth += Number(opened) - Number(closes);
        if (previous === ',' || opened !== closes) {
            result += `\n${'  '.repeat(depth)}`;
        }
        result += token === ':' ? ': ' : token;
        previous = token;
    }
    return result;
}

/**
 * @param {string[]} texts JSON without white space.
 * @returns {boolean} Whether JavaScript values can stand for all of them.
 */
export function surviveParsing(texts) {
    return texts.every((text) => JSON.stringify(JSON.parse(text)) === text);
}
