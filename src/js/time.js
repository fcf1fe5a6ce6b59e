// SPDX-License-Identifier: Apache-2.0
// util.time. Patterns are those of Java's DateTimeFormatter in US English,
// where a week starts on Sunday. Whatever is not supported throws a RangeError.
const MONTHS = ['January', 'February', 'March', 'April', 'May', 'June', 'July',
  'August', 'September', 'October', 'November', 'December'];
const DAYS = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday',
  'Saturday'];
const QUARTERS = ['1st', '2nd', '3rd', '4th'].map((nth) => `${nth} quarter`);
const TIME_PIECE = /'((?:[^']|'')*)'|(p*)(([A-Za-oq-z])\4*)|[^]/g;
const DAY_MS = 86400000;

const padded = (number, width) => String(number).padStart(width, '0');

function badTime(why) {
  throw new RangeError(why);
}

// The time itself is invalid, so a lenient reading would give a wrong result.
function badValue(why) {
  throw Object.assign(new RangeError(why), { noFallback: true });
}

// Unlike Date.UTC(), this takes the years 0 to 99 as they are.
const dayMs = (year, month, day) =>
  new Date(0).setUTCFullYear(year, month, day);

// The seconds of "+8", "+08:00" or "-033000"; undefined for other text.
function fixedOffset(text) {
  const [, sign, hours, , minutes = 0, seconds = 0] =
    /^([+-])(\d\d?)(?:(:?)([0-5]\d)(?:\3([0-5]\d))?)?$/.exec(text) ?? [];
  const size = hours * 3600 + minutes * 60 + Number(seconds);
  if (size > 18 * 3600) badTime('a zone offset exceeds 18 hours');
  return sign && (sign === '-' ? 0 - size : size);
}

// [prefix, seconds] of "Z", "UTC" or "GMT+08:00"; undefined for a region.
function fixedZone(zone) {
  const [, prefix, rest] = /^(UTC|GMT|UT|Z$|)([^]*)$/.exec(zone);
  const seconds = prefix && !rest ? 0 : fixedOffset(rest);
  return seconds === undefined ? undefined : [prefix, seconds];
}

// Making a formatter takes much longer than using it.
const FORMATTERS_KEPT_MAX = 100;
const formatters = new Map();

function intlZoneName(timeZone, ms, timeZoneName, locale = 'en-US') {
  const key = `${locale} ${timeZoneName} ${timeZone}`;
  if (!formatters.has(key)) {
    if (formatters.size === FORMATTERS_KEPT_MAX) formatters.clear();
    formatters.set(key,
      new Intl.DateTimeFormat(locale, { timeZone, timeZoneName }));
  }
  return formatters.get(key).formatToParts(ms)
    .find(({ type }) => type === 'timeZoneName').value;
}

const offsetSeconds = (zone, ms) => (fixedZone(zone) ??
  fixedZone(intlZoneName(zone, ms, 'longOffset')))[1];

// As the letter x, n times.
function offsetText(offset, n) {
  const size = Math.abs(offset);
  const parts = [size / 3600, size / 60 % 60, size % 60].map(Math.floor);
  const count = n === 1 ? 1 + (parts[1] > 0) : 2 + (n > 3 && parts[2] > 0);
  const shown = parts.slice(0, count);
  return (offset < 0 && shown.some(Boolean) ? '-' : '+') +
    shown.map((part) => padded(part, 2)).join(n % 2 && n > 1 ? ':' : '');
}

const offsetOrZ = (offset, n) =>
  offsetText(offset, n).replace(/^\+[0:]+$/, 'Z');
const gmtText = (offset, n) => `GMT${offset === 0 ? '' : offsetText(offset, 5)}`
  .replace(n === 4 ? /$/ : /(?<=[+-])0|(?<=^GMT.\d\d):00$/g, '');

function zoneId(zone) {
  const [prefix, offset] = fixedZone(zone) ?? [zone, 0];
  return offset === 0 ? prefix || 'Z' : prefix + offsetText(offset, 5);
}

// A locale has abbreviations only for the zones of its own part of the world,
// and these are the ones that agree with Java's.
const ABBREVIATIONS = {
  'en-US': /^(UTC|([ECMPHA]|AK|HA)[SD]T)$/,
  'en-GB': /^([WCE]ES?T|BST)$/,
  'en-AU': /^(A[ECW]|NZ)[SD]T$/,
  'en-CA': /^N[SD]T$/,
  'en-IN': /^IST$/,
  'en-SG': /^SGT$/,
  'en-ZA': /^(SAST|[WE]AT)$/,
  'ja-JP': /^JST$/,
};

// Common zones that no locale abbreviates, by the start of their long name.
const STANDARD_NAMES = new Map(Object.entries({
  Arabian: 'AST', Argentina: 'ART', Bangladesh: 'BDT', Brasilia: 'BRT',
  China: 'CST', Colombia: 'COT', Gulf: 'GST', 'Hong Kong': 'HKT',
  Indochina: 'ICT', Korean: 'KST', Malaysia: 'MYT', Moscow: 'MSK',
  Pakistan: 'PKT', Peru: 'PET', Philippine: 'PST', Taipei: 'CST',
  'Western Indonesia': 'WIB',
}));

function zoneName(zone, ms, n) {
  const id = zoneId(zone);
  if (fixedZone(zone) && id !== 'UTC' && id !== 'GMT') return id;
  const long = id === 'GMT' ? 'Greenwich Mean Time'
    : intlZoneName(zone, ms, 'long');
  if (n === 4 && !long.startsWith('GMT')) return long;
  if (long === 'Greenwich Mean Time') return 'GMT';
  for (const [locale, form] of n < 4 ? Object.entries(ABBREVIATIONS) : []) {
    const name = intlZoneName(zone, ms, 'short', locale);
    if (form.test(name)) return name;
  }
  return STANDARD_NAMES.get(long.replace(/( Standard)? Time$/, '')) ??
    badTime(`the letter 'z' is not supported for the zone ${zone}`);
}

// What the letters are computed from; `ms` is local time.
function calendarOf(ms) {
  const at = new Date(ms);
  const [year, weekday] = [at.getUTCFullYear(), at.getUTCDay()];
  const saturday = new Date(ms + (6 - weekday) * DAY_MS);
  const daysSince = (date) => Math.floor(
    (date - dayMs(date.getUTCFullYear(), 0, 1)) / DAY_MS);
  if (Number.isNaN(year)) badValue('invalid time');
  return {
    G: Number(year > 0), u: year, y: year > 0 ? year : 1 - year,
    Y: saturday.getUTCFullYear(), w: Math.floor(daysSince(saturday) / 7) + 1,
    W: Math.ceil((at.getUTCDate() + 6 - weekday) / 7),
    Q: Math.floor(at.getUTCMonth() / 3) + 1, M: at.getUTCMonth() + 1,
    d: at.getUTCDate(), D: daysSince(at) + 1, E: weekday + 1,
    a: Number(at.getUTCHours() >= 12), H: at.getUTCHours(),
    k: at.getUTCHours() || 24, K: at.getUTCHours() % 12,
    h: at.getUTCHours() % 12 || 12, m: at.getUTCMinutes(),
    s: at.getUTCSeconds(), n: at.getUTCMilliseconds() * 1e6,
    A: (ms % DAY_MS + DAY_MS) % DAY_MS,
    N: (ms % DAY_MS + DAY_MS) % DAY_MS * 1e6,
  };
}

// The letters that are supported, and how often each may stand in a row.
const LETTER_RUN = new RegExp('^([uyYAnN]{1,19}|S{1,9}|[GMLQqEeXxZ]{1,5}|' +
  'z{1,4}|D{1,3}|[adwHkKhms]{1,2}|c(c{2,4})?|O(OOO)?|VV|W)$');
const SAME_FIELD = { L: 'M', q: 'Q', e: 'E', c: 'E' };

// The words for a field's values, by value; undefined if it is a number.
function wordsOf(letter, n) {
  const cut = (names) => ['', ...names.map((name) =>
    (n === 4 ? name : name.slice(0, n === 5 ? 1 : 3)))];
  if (letter === 'a') return ['AM', 'PM'];
  if (letter === 'G') {
    return { 4: ['Before Christ', 'Anno Domini'], 5: ['B', 'A'] }[n] ??
      ['BC', 'AD'];
  }
  if (letter === 'E' || ('ec'.includes(letter) && n > 2)) return cut(DAYS);
  if ('ML'.includes(letter) && n > 2) return cut(MONTHS);
  if (!'Qq'.includes(letter) || n < 3) return undefined;
  return n === 3 ? ['', 'Q1', 'Q2', 'Q3', 'Q4'] : cut(QUARTERS);
}

// Each is { text }, { bracket } or { letter, n, width }.
function timePieces(pattern) {
  let depth = 0;
  return [...pattern.matchAll(TIME_PIECE)].map(
    ([piece, quoted, pad, run, letter]) => {
      depth += (piece === '[') - (piece === ']');
      if (quoted !== undefined) {
        return { text: quoted.replace(/''/g, "'") || "'" };
      }
      if (letter ? !LETTER_RUN.test(run)
        : /^['#{}p]/.test(piece) || depth < 0) {
        badTime(`unsupported '${piece}' in the time pattern ${pattern}`);
      }
      if (letter) return { letter, n: run.length, width: pad.length };
      return '[]'.includes(piece) ? { bracket: piece } : { text: piece };
    });
}

function formatField({ letter, n }, calendar) {
  const value = calendar[SAME_FIELD[letter] ?? letter];
  if (letter === 'S') return padded(calendar.n, 9).slice(0, n);
  if (!'uyY'.includes(letter)) {
    return wordsOf(letter, n)?.[value] ?? padded(value, n);
  }
  if (n === 2) return padded(Math.abs(value) % 100, 2);
  return (value < 0 ? '-' : n > 3 && value >= 10 ** n ? '+' : '') +
    padded(Math.abs(value), n);
}

function formatTime(ms, pattern, zone = 'UTC') {
  const offset = offsetSeconds(zone, ms);
  const calendar = calendarOf(Math.floor(ms) + offset * 1000);
  const zones = {
    Z: (n) => (n < 4 ? offsetText(offset, 2)
      : n === 4 ? gmtText(offset, 4) : offsetOrZ(offset, 5)),
    X: (n) => offsetOrZ(offset, n),
    x: (n) => offsetText(offset, n),
    O: (n) => gmtText(offset, n),
    V: () => zoneId(zone),
    z: (n) => zoneName(zone, ms, n),
  };
  return timePieces(pattern).map((piece) => {
    const { letter, n, width } = piece;
    if (!letter) return piece.text ?? '';
    const text = zones[letter]?.(n) ?? formatField(piece, calendar);
    if (width > 0 && text.length > width) badTime('a field exceeds its width');
    return text.padStart(width);
  }).join('');
}

// The expression for a field. An offset may have any of Java's forms.
function fieldForm({ letter, n }) {
  const offset = '[+-]\\d\\d(?:(?::\\d\\d){1,2}|(?:\\d\\d){1,2})?';
  const gmt = `(?:[+-]\\d\\d?(?::\\d\\d){0,2})?`;
  const words = wordsOf(letter, n);
  if (words && n === 5) badTime('a one-letter name cannot be parsed');
  if (words) return words.filter(Boolean).join('|');
  if (letter === 'O' || (letter === 'Z' && n === 4)) return `GMT${gmt}`;
  if ('ZXx'.includes(letter)) return `Z|${offset}`;
  if (letter === 'z') return `Z|${offset}|(?:UTC|GMT)${gmt}`;
  if (letter === 'V') return `${offset}|(?:UTC?|GMT)${gmt}|[A-Za-z][\\w/+-]*`;
  if ('AnN'.includes(letter) || (letter === 'D' && n < 3)) return `\\d{${n},}`;
  if ('uyY'.includes(letter) && n !== 2) {
    return n < 4 ? `-?\\d{${n},}` : `-?\\d{${n}}|[+-]\\d{${n + 1},}`;
  }
  return n > 1 || 'SWec'.includes(letter) ? `\\d{${n}}` : '\\d+';
}

// [field, value] of a piece's text.
function parseField({ letter, n }, text) {
  const field = SAME_FIELD[letter] ?? letter;
  const words = wordsOf(letter, n);
  if (words) return [field, words.indexOf(text)];
  if ('ZXxO'.includes(letter)) return ['offset', offsetSeconds(text)];
  if ('Vz'.includes(letter)) return ['zone', text];
  if (letter === 'S') return ['n', Number(text.padEnd(9, '0'))];
  return [field, Number(text) + ('uyY'.includes(letter) && n === 2 ? 2000 : 0)];
}

function timeFields(text, pattern) {
  const pieces = timePieces(pattern);
  const count = (bracket) => pieces.filter((p) => p.bracket === bracket).length;
  const form = pieces.map((piece) => {
    if (piece.bracket) return piece.bracket === '[' ? '(?:' : ')?';
    if (!piece.letter) return piece.text.replace(/\W/g, '\\$&');
    const padding = piece.width ? ` {0,${piece.width - 1}}` : '';
    return `${padding}(${fieldForm(piece)})`;
  }).join('') + ')?'.repeat(count('[') - count(']'));
  const found = new RegExp(`^${form}$`).exec(text) ??
    badTime(`the text does not match the time pattern ${pattern}`);
  const fields = {};
  pieces.filter(({ letter }) => letter).forEach((piece, i) => {
    if (found[i + 1] === undefined) return;
    const [field, value] = parseField(piece, found[i + 1]);
    fields[field] ??= value;
    if (fields[field] !== value) badTime('the fields of a time conflict');
  });
  return fields;
}

// Every field that was read must describe the result.
function checkFields(fields, ms, names) {
  const calendar = calendarOf(ms);
  for (const name of names) {
    if (name in fields && fields[name] !== calendar[name]) {
      badValue(`invalid or conflicting value for '${name}' in a time`);
    }
  }
  return ms;
}

// As in Java, a day up to 31 becomes the last one of a shorter month.
function parsedDay(fields) {
  const { G = 1, y, u = G ? y : 1 - y, D } = fields;
  if (Number.isNaN(u + 0)) badTime("a time needs a year ('y' or 'u')");
  if (['w', 'W', 'Q'].some((name) => name in fields) && !fields.d && !D) {
    badTime('weeks and quarters are supported only next to a day');
  }
  const { M = 1, d = 1 } = fields;
  const last = new Date(dayMs(u, M, 0)).getUTCDate();
  const day = d <= 31 ? Math.min(d, last) : d;
  return checkFields({ ...fields, ...('d' in fields && { d: day }) },
    D === undefined ? dayMs(u, M - 1, day) : dayMs(u, 0, D), 'GuyYwWQMdDE');
}

// Milliseconds since midnight. 24:00 is the next midnight.
function parsedTimeOfDay(fields) {
  const { a, h, K = h % 12, k, A, N, m = 0, s = 0, n = 0 } = fields;
  const { H = k === undefined ? (K || 0) + (a ? 12 : 0) : k % 24 } = fields;
  if (('h' in fields || 'K' in fields) &&
      !['a', 'H', 'k'].some((name) => name in fields)) {
    badTime("an hour of 'h' or 'K' needs 'a'");
  }
  const ms = A ?? Math.floor((N ?? n) / 1e6) +
    (N === undefined ? ((H * 60 + m) * 60 + s) * 1000 : 0);
  if (ms === DAY_MS && H === 24) return ms;
  if (ms >= DAY_MS || n > 999999999) badValue('invalid time of day');
  return checkFields(
    { ...fields, ...(h === 0 && { h: 12 }), ...(k === 0 && { k: 24 }) },
    ms, 'aHkKhms');
}

// A local time that a change of the clocks skips or repeats has the offset from
// before that change.
function parseTime(text, pattern, zone = 'UTC') {
  const fields = timeFields(text, pattern);
  const local = parsedDay(fields) + parsedTimeOfDay(fields);
  const offsetMs = (ms) => {
    const ofZone = offsetSeconds(fields.zone ?? zone, ms); // or it throws
    return 1000 * (fields.offset ?? ofZone);
  };
  const [before, after] = [local - DAY_MS, local + DAY_MS].map(offsetMs);
  const fits = (offset) => offsetMs(local - offset) === offset;
  return local - (fits(before) || !fits(after) ? before : after);
}

function knownTime(ms) {
  return Number.isNaN(ms) ? badTime('invalid time') : ms;
}

const formatted = (...args) => readPattern(formatTime, 'formatTime', args);

const time = {
  nowISO8601: () => new Date().toISOString(),
  nowEpochSeconds: () => Math.floor(Date.now() / 1000),
  nowEpochMilliSeconds: () => Date.now(),
  nowFormatted: (pattern, zone) => formatted(Date.now(), pattern, zone),
  parseFormattedToEpochMilliSeconds: (...args) =>
    readPattern(parseTime, 'parseTime', args),
  parseISO8601ToEpochMilliSeconds: (text) => knownTime(Date.parse(text)),
  epochMilliSecondsToSeconds: (ms) => Math.floor(ms / 1000),
  epochMilliSecondsToISO8601: (ms) => new Date(ms).toISOString(),
  epochMilliSecondsToFormatted: formatted,
};
