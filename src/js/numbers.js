// SPDX-License-Identifier: Apache-2.0
// JSON.parse() rounds a number to a double. A handler that only filters or
// extends events must not change their 64-bit IDs, so a number that leaves
// with the value that it came with is written with its original digits.
const MAY_ROUND = /[:,[]\s*-?(?:[\d.]{16}|[\d.]+[eE][+-]?\d{3})/;
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/**
 * The twin of an object has the text of each number in the number's place.
 * @typedef {object} Digits
 * @property {Map<unknown, any>} twins by object, and by event ID
 * @property {Map<number, string | null>} byValue null if several texts have it
 */

/**
 * @param {string} text
 * @param {{events?: {id: string}[]}} ctx parsed from `text`, and unchanged
 * @returns {Digits | null} null if parsing has rounded nothing
 */
// eslint-disable-next-line no-unused-vars
function digitsOf(text, ctx) {
  if (!MAY_ROUND.test(text)) return null;

  const twins = new Map();
  const byValue = new Map();
  /** @type {(value: any, twin: any) => void} */
  const visit = (value, twin) => {
    if (typeof value === 'number') {
      const clear = !byValue.has(value) || byValue.get(value) === twin;
      byValue.set(value, clear ? twin : null);
    } else if (typeof value === 'object' && value !== null) {
      twins.set(value, twin);
      for (const key of Object.keys(value)) {
        if (typeof value[key] === 'string') twin[key] = null;
        visit(value[key], twin[key]);
      }
    }
  };

  visit(ctx, JSON.parse(text.replace(STRING_OR_NUMBER,
    (token) => (token[0] === '"' ? token : `"${token}"`))));
  for (const event of ctx.events ?? []) twins.set(event.id, twins.get(event));
  return { twins, byValue };
}

/**
 * JSON.stringify() that looks for a number's digits at its place in its event,
 * and else by its value.
 * @param {unknown} root
 * @param {Digits} digits
 * @param {string} mark hexadecimal digits that no string in `root` starts with
 * @param {string | number} [space]
 */
// eslint-disable-next-line no-unused-vars
function stringifyDigits(root, { twins, byValue }, mark, space) {
  const copies = new Map(); // twins of the objects that the code has made

  /** @type {(this: unknown, key: string, value: any) => unknown} */
  function restore(key, value) {
    const twin = (twins.get(this) ?? copies.get(this))?.[key];
    if (typeof value === 'object' && value !== null) {
      copies.set(value, ('payload' in value && twins.get(value.id)) || twin);
    }
    if (typeof value !== 'number') return value;
    if (typeof twin === 'string' && Number(twin) === value) return mark + twin;

    const moved = !Number.isSafeInteger(value) && byValue.get(value);
    return moved ? mark + moved : value;
  }

  // A regular expression for each mark would have to be compiled each time.
  return JSON.stringify(root, restore, space)?.split(`"${mark}`)
    .map((part, i) => (i === 0 ? part : part.replace('"', ''))).join('');
}
