// SPDX-License-Identifier: Apache-2.0
// What code imports from @aws-appsync/utils, which on npm is types alone.
const DIGITS = '0123456789';
const UPPER = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ';
const BASE64 = `${UPPER}${UPPER.toLowerCase()}${DIGITS}+/`;
const KSUID_EPOCH_S = 1400000000;
const CONSOLE_LINES_MAX = 100; // of one invocation
const CONSOLE_LINE_MAX = 1000;

function modeOf(identity) {
  if (!identity) return 'API Key';
  if ('handlerContext' in identity) return 'Lambda';
  if ('userArn' in identity) return 'IAM';
  if ('defaultAuthStrategy' in identity) return 'User Pool';
  return 'claims' in identity ? 'Open ID Connect' : 'Client Certificate';
}

function spell(hex, alphabet, length) {
  const base = BigInt(alphabet.length);
  let text = '';
  for (let rest = BigInt(`0x${hex}`); text.length < length; rest /= base) {
    text = alphabet[rest % base] + text;
  }
  return text;
}

// In both, escape() and unescape() stand between UTF-8 and one byte a letter.
const base64Encode = (text) => unescape(encodeURIComponent(text))
  .replace(/[^]{1,3}/g, (three) => {
    const bits = three.charCodeAt(0) << 16 | three.charCodeAt(1) << 8 |
      three.charCodeAt(2);
    return [18, 12, 6, 0].map((shift, i) =>
      (i > three.length ? '=' : BASE64[bits >> shift & 63])).join('');
  });

const base64Decode = (text) => decodeURIComponent(escape(
  text.replace(/-/g, '+').replace(/_/g, '/').replace(/[^\w+/]/g, '')
    .replace(/.{1,4}/g, (four) => {
      const bits = [...four.padEnd(4, 'A')]
        .reduce((sum, letter) => sum << 6 | BASE64.indexOf(letter), 0);
      return String.fromCharCode(bits >> 16, bits >> 8 & 255, bits & 255)
        .slice(0, four.length - 1);
    })));

const hexOf = (letter, width) =>
  padded(letter.charCodeAt(0).toString(16).toUpperCase(), width);
const mapValues = (object, change) => Object.fromEntries(
  Object.entries(object).map(([name, value]) => [name, change(value)]));

let moduleBodies = null;
const loadedModules = new Map();

// require() for the embedded modules. They are parsed on first use, so that a
// worker whose handlers do not need them starts no slower.
function loadModule(name) {
  if (!moduleBodies) {
    const shared = {
      currentDigits, frozen, hostLog, lenientJson, mapValues, unsupported, util,
      DAYS, MONTHS, intlZoneName, knownTime, padded,
    };
    const head = `"use strict"; ({${Object.keys(shared)}}) => `;
    moduleBodies = hostEvaluateOwn(head + hostModulesText())(shared);
  }
  if (!loadedModules.has(name)) {
    const loaded = {};
    moduleBodies[name](loaded, loadModule);
    loadedModules.set(name, loaded.exports);
  }
  return loadedModules.get(name);
}

function warnOnce(error, text) {
  const line = `warning: ${placeOf(error)}: ${text}`;
  if (!current.warned.has(line)) hostLog(line);
  current.warned.add(line);
}

// Calls `exact`, which reads a pattern as Java does. If that refuses, the
// function `name` of lenient.js decides, and each place in the code gets one
// warning. The warning omits the pattern, which may come from a payload.
function readPattern(exact, name, args) {
  try {
    return exact(...args);
  } catch (error) {
    let result;
    if (error.noFallback) throw error;
    try {
      result = loadModule('./lenient.js')[name](...args);
    } catch {
      throw error;
    }
    warnOnce(error, 'AWS would refuse this call or read its pattern ' +
      'differently; weir uses a lenient reading instead');
    return result;
  }
}

const regexOf = (...args) => readPattern(javaPattern, 'pattern', args);

// Functions that AWS has and weir lacks, each of which fails with its name.
const unsupported = (owner, ...names) => Object.fromEntries(names.map((name) =>
  [name, () => {
    throw new Error(`weir does not support ${owner}.${name}`);
  }]));

// Rejects the request of code that has asked for a restriction which would not
// apply. An ordinary exception could be caught, or pass with `fail = open`.
function refuse(text) {
  warnOnce(new Error(), text);
  endWith({ answer: { error: text } });
}

// Functions for GraphQL APIs. With events, they restrict nobody, even at AWS.
const restricting = (name, advice) => ({
  [name]: () => refuse(
    `extensions.${name}() cannot restrict the readers of events: ${advice}`),
});
const USE_RECHECK = 'deny the reader in onSubscribe, and request a recheck';

const util = {
  error: (message, errorType) =>
    endWith({ answer: { error: String(message), errorType } }),
  unauthorized: () =>
    endWith({ answer: { errorType: 'UnauthorizedException' } }),
  notBefore(notBefore) {
    invocation.withholds ||= notBefore !== null;
    return { notBefore };
  },
  appendError(message, errorType) {
    invocation.ctx.outErrors.push({ message: String(message), errorType });
  },
  authType: () => `${modeOf(invocation.ctx?.identity)} Authorization`,
  autoId: () => randomHex(4).replace(/(.{8})(.{4}).(.{3})(.)(.{3})/,
    (_, a, b, c, d, e) =>
      `${a}-${b}-4${c}-${'89ab'[parseInt(d, 16) & 3]}${e}-`),
  autoUlid: () => spell(Date.now().toString(16) + randomHex(3).slice(4),
    DIGITS + UPPER.replace(/[ILOU]/g, ''), 26),
  autoKsuid: () => spell(
    (time.nowEpochSeconds() - KSUID_EPOCH_S).toString(16) + randomHex(4),
    DIGITS + UPPER + UPPER.toLowerCase(), 27),
  urlEncode: (text) => encodeURIComponent(text)
    .replace(/[!'()~]/g, (letter) => `%${hexOf(letter, 2)}`)
    .replace(/%20/g, '+'),
  urlDecode: (text) => decodeURIComponent(text.replace(/\+/g, ' ')),
  base64Encode,
  base64Decode,
  escapeJavaScript: (text) => JSON.stringify(text).slice(1, -1)
    .replace(/['/]/g, '\\$&')
    .replace(/[^ -\x7f]/g, (letter) => `\\u${hexOf(letter, 4)}`),
  matches: (pattern, text) =>
    regexOf(String(pattern), 'whole', text).test(text),
  time,
  str: { normalize: (text, form) => text.normalize(form.toUpperCase()) },
  math: {
    roundNum: Math.round,
    minVal: Math.min,
    maxVal: Math.max,
    randomDouble: Math.random,
    randomWithinRange: (least, most) =>
      least + Math.floor(Math.random() * (most - least + 1)),
  },
  http: {
    copyHeaders: (headers) => Object.fromEntries(Object.entries(headers)
      .filter(([name]) => !OWN_FIELDS.test(name) &&
        !/^(x-api-key|authorization|content-type)$/i.test(name))),
    ...unsupported('util.http', 'addResponseHeader', 'addResponseHeaders'),
  },
  rds: unsupported('util.rds', 'toJsonObject'),
  xml: unsupported('util.xml', 'toMap', 'toJsonString'),
  get dynamodb() { return loadModule('./dynamodb_helpers.js').dynamodb; },
  get transform() { return loadModule('./dynamodb_helpers.js').transform; },
};

// It does not call getters, which would load their modules.
function frozen(object) {
  for (const name of Object.keys(object)) {
    const { value } = Object.getOwnPropertyDescriptor(object, name);
    if (value instanceof Object) frozen(value);
  }
  return Object.freeze(object);
}

const library = frozen({
  util,
  runtime: { earlyReturn: (value) => endWith({ value }) },
  extensions: {
    evictFromApiCache() {}, // weir has no such cache
    ...restricting('setSubscriptionFilter', 'give each audience its own ' +
      'channel, and call util.unauthorized() for other readers'),
    ...restricting('setSubscriptionInvalidationFilter', USE_RECHECK),
    ...restricting('invalidateSubscriptions', USE_RECHECK),
  },
});

const console = frozen(mapValues(
  { log: '', info: '', debug: '', warn: 'warning: ', error: 'error: ' },
  (prefix) => (...values) => {
    if (invocation.lines++ >= CONSOLE_LINES_MAX) return;
    hostLog(prefix + values.map((value) =>
      (typeof value === 'object' ? JSON.stringify(value) : String(value)))
      .join(' ').slice(0, CONSOLE_LINE_MAX));
  }));

// Code has no `try`, so what is no JSON is an empty text.
const lenientJson = frozen({
  stringify: stringifyExact,
  parse(text) {
    try {
      return JSON.parse(text);
    } catch {
      return '';
    }
  },
});
