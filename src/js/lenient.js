// SPDX-License-Identifier: Apache-2.0
// A lenient reading of the patterns that pattern.js and time.js refuse. Stored
// handlers depend on these exact results, including the odd ones.
/// <reference path="time.js" />
/* global DAYS, MONTHS, intlZoneName, knownTime, padded */

const PIECE = /'([^']*)'|([A-Za-z])\2*|[^]/g;
const MINUTE_MS = 60000;

/**
 * JavaScript's own syntax, with Java's flags in front, as in "(?i)yes".
 * @param {string} text
 * @param {'whole' | 'first' | 'all'} use
 */
function pattern(text, use) {
  const [, flags = '', source] = /^(?:\(\?([ims]+)\))?([^]*)$/.exec(text) ?? [];
  return new RegExp(use === 'whole' ? `(?:${source})(?![^])` : source,
    { whole: 'y', first: '', all: 'g' }[use] + flags +
    (/\\p\{/i.test(source) ? 'u' : ''));
}

/** @type {(zone: string, ms: number) => number} */
function offsetMinutes(zone, ms) {
  const fixed = /^(?:Z|UTC|GMT)?(?:([+-])(\d\d?):?(\d\d)?(?::\d\d)?)?$/
    .exec(zone);
  if (!fixed) return offsetMinutes(intlZoneName(zone, ms, 'longOffset'), ms);
  const [, sign, hours = 0, minutes = 0] = fixed;
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
}

/** @type {(letter: string) => never} */
function unknown(letter) {
  throw new RangeError(`unsupported letter ${letter}`);
}

/** @type {(ms: number, form: string, zone?: string) => string} */
function formatTime(ms, form, zone = 'UTC') {
  const offset = offsetMinutes(zone, ms);
  const at = new Date(ms + offset * MINUTE_MS);
  const [year, hours] = [at.getUTCFullYear(), at.getUTCHours()];
  /** @type {(name: string, n: number) => string} */
  const word = (name, n) => (n > 3 ? name : name.slice(0, 3));
  /** @type {(n: number) => string} */
  const ahead = (n) => (offset < 0 ? '-' : '+') +
    padded(Math.floor(Math.abs(offset) / 60), 2) + (n > 2 ? ':' : '') +
    (n > 1 || offset % 60 ? padded(Math.abs(offset) % 60, 2) : '');
  /** @type {Record<string, (n: number) => number | string>} */
  const letters = {
    y: (n) => (n === 2 ? year % 100 : year),
    M: (n) => (n < 3 ? at.getUTCMonth() + 1
      : word(MONTHS[at.getUTCMonth()], n)),
    d: () => at.getUTCDate(),
    D: () => Math.floor((+at - Date.UTC(year)) / (1440 * MINUTE_MS)) + 1,
    E: (n) => word(DAYS[at.getUTCDay()], n),
    a: () => (hours < 12 ? 'AM' : 'PM'),
    H: () => hours,
    h: () => hours % 12 || 12,
    m: () => at.getUTCMinutes(),
    s: () => at.getUTCSeconds(),
    S: (n) => padded(at.getUTCMilliseconds(), 3).padEnd(n, '0').slice(0, n),
    Z: () => ahead(2),
    X: (n) => (offset === 0 ? 'Z' : ahead(n)),
    x: ahead,
    z: () => intlZoneName(zone, ms, 'short'),
  };
  return form.replace(PIECE, (piece, quoted, letter) => {
    if (!letter) return quoted === '' ? "'" : quoted ?? piece;
    const value = (letters[letter] ?? unknown(letter))(piece.length);
    return typeof value === 'number' ? padded(value, piece.length) : value;
  });
}

/** Without `a`, an hour of `h` is before noon.
 * @type {(text: string, form: string, zone?: string) => number} */
function parseTime(text, form, zone = 'UTC') {
  const source = form.replace(PIECE, (piece, quoted, letter) => {
    const n = piece.length;
    if (!letter) return ((quoted ?? piece) || "'").replace(/\W/g, '\\$&');
    if ('ZXx'.includes(letter)) return '(?<Z>Z|[+-][\\d:]+)';
    if ('Ea'.includes(letter) || (letter === 'M' && n > 2)) {
      return `(?<${letter}>[A-Za-z]+)`;
    }
    return 'yMdHhmsS'.includes(letter)
      ? `(?<${letter}>\\d${n > 1 ? `{${n}}` : '+'})` : unknown(letter);
  });
  const { y, M = '1', d = 1, h = 0, a, H = +h % 12 + (a === 'PM' ? 12 : 0),
    m = 0, s = 0, S = '', Z = zone } =
    new RegExp(`^${source}$`).exec(text)?.groups ?? {};
  const month = MONTHS.findIndex((name) => name.startsWith(M)) + 1 || +M;
  const local = knownTime(Date.UTC(Number(y?.length === 2 ? `20${y}` : y),
    month - 1, +d, +H, +m, +s, +S.padEnd(3, '0').slice(0, 3)));
  const about = local - offsetMinutes(Z, local) * MINUTE_MS;
  return local - offsetMinutes(Z, about) * MINUTE_MS;
}

module.exports = { formatTime, parseTime, pattern };
