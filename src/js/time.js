// SPDX-License-Identifier: Apache-2.0
// util.time. Patterns are those of Java's DateTimeFormatter, in English.
const MONTHS = ['January', 'February', 'March', 'April', 'May', 'June', 'July',
  'August', 'September', 'October', 'November', 'December'];
const DAYS = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday',
  'Saturday'];
const TIME_PIECE = /'([^']*)'|([A-Za-z])\2*|[^]/g;
const MINUTE_MS = 60000;

const padded = (number, width) => String(number).padStart(width, '0');

// Of "Z", "+08:00" or "Australia/Perth", at that time.
function offsetMinutes(zone, ms) {
  const fixed = /^(?:Z|UTC|GMT)?(?:([+-])(\d\d?):?(\d\d)?(?::\d\d)?)?$/
    .exec(zone);
  if (fixed) {
    const [, sign, hours = 0, minutes = 0] = fixed;
    return (sign === '-' ? -1 : 1) * (hours * 60 + Number(minutes));
  }
  return offsetMinutes(zoneName(zone, ms, 'longOffset'));
}

const zoneName = (timeZone, ms, timeZoneName) =>
  new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName })
    .formatToParts(ms).find(({ type }) => type === 'timeZoneName').value;

function noLetter(letter) {
  throw new RangeError(`unsupported letter '${letter}' in a time pattern`);
}

function formatTime(ms, pattern, zone = 'UTC') {
  const offset = offsetMinutes(zone, ms);
  const at = new Date(ms + offset * MINUTE_MS);
  const [year, hours] = [at.getUTCFullYear(), at.getUTCHours()];
  const word = (name, n) => (n > 3 ? name : name.slice(0, 3));
  const ahead = (n) => (offset < 0 ? '-' : '+') +
    padded(Math.floor(Math.abs(offset) / 60), 2) + (n > 2 ? ':' : '') +
    (n > 1 || offset % 60 ? padded(Math.abs(offset) % 60, 2) : '');
  const letters = {
    y: (n) => (n === 2 ? year % 100 : year),
    M: (n) => (n < 3 ? at.getUTCMonth() + 1
      : word(MONTHS[at.getUTCMonth()], n)),
    d: () => at.getUTCDate(),
    D: () => Math.floor((at - Date.UTC(year)) / (1440 * MINUTE_MS)) + 1,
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
    z: () => zoneName(zone, ms, 'short'),
  };
  return pattern.replace(TIME_PIECE, (piece, quoted, letter) => {
    if (!letter) return quoted === '' ? "'" : quoted ?? piece;
    const value = (letters[letter] ?? noLetter(letter))(piece.length);
    return typeof value === 'number' ? padded(value, piece.length) : value;
  });
}

// What each letter of the pattern stands for in the text.
function timeFields(text, pattern) {
  const form = pattern.replace(TIME_PIECE, (piece, quoted, letter) => {
    const n = piece.length;
    if (!letter) return ((quoted ?? piece) || "'").replace(/\W/g, '\\$&');
    if ('ZXx'.includes(letter)) return '(?<Z>Z|[+-][\\d:]+)';
    if ('Ea'.includes(letter) || (letter === 'M' && n > 2)) {
      return `(?<${letter}>[A-Za-z]+)`;
    }
    return 'yMdHhmsS'.includes(letter)
      ? `(?<${letter}>\\d${n > 1 ? `{${n}}` : '+'})` : noLetter(letter);
  });
  return new RegExp(`^${form}$`).exec(text)?.groups;
}

function knownTime(ms) {
  if (Number.isNaN(ms)) throw new RangeError('invalid time');
  return ms;
}

function parseTime(text, pattern, zone = 'UTC') {
  const { y, M = 1, d = 1, h = 0, a, H = h % 12 + (a === 'PM' ? 12 : 0),
    m = 0, s = 0, S = '', Z = zone } = timeFields(text, pattern) ?? {};
  const month = MONTHS.findIndex((name) => name.startsWith(M)) + 1 || M;
  const local = knownTime(Date.UTC(y?.length === 2 ? `20${y}` : y, month - 1,
    d, H, m, s, S.padEnd(3, '0').slice(0, 3)));
  const about = local - offsetMinutes(Z, local) * MINUTE_MS;
  return local - offsetMinutes(Z, about) * MINUTE_MS;
}

const time = {
  nowISO8601: () => new Date().toISOString(),
  nowEpochSeconds: () => Math.floor(Date.now() / 1000),
  nowEpochMilliSeconds: () => Date.now(),
  nowFormatted: (pattern, zone) => formatTime(Date.now(), pattern, zone),
  parseFormattedToEpochMilliSeconds: parseTime,
  parseISO8601ToEpochMilliSeconds: (text) => knownTime(Date.parse(text)),
  epochMilliSecondsToSeconds: (ms) => Math.floor(ms / 1000),
  epochMilliSecondsToISO8601: (ms) => new Date(ms).toISOString(),
  epochMilliSecondsToFormatted: formatTime,
};
