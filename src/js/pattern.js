// SPDX-License-Identifier: Apache-2.0
// Regular expressions as java.util.regex.Pattern of Java 17 reads them. Each is
// parsed and rewritten for JavaScript, which gives much of the same syntax
// another meaning. Whatever cannot be rewritten exactly throws a SyntaxError.
//
// The result never uses the flags m and s, since Java's can change midway.

/**
 * A set of characters: the inside of brackets, or else an expression that
 * matches one character.
 * @typedef {{inside: string, expression?: undefined} |
 *   {expression: string, inside?: undefined}} CharSet
 */

/** @type {(table: string) => Map<string, string>} */
const tableOf = (table) => new Map(table.trim().split(/\s+/)
  .map((row) => /** @type {[string, string]} */ (row.split('='))));

const UNICODE_WORD = String.raw`\p{Alphabetic}\p{M}\p{Nd}\p{Pc}\p{Join_C}`;
const ASCII_CLASSES = tableOf(String.raw`
  d=0-9 w=0-9A-Za-z_ s=\t-\r\x20 v=\n-\r\x85\u2028\u2029
  h=\t\x20\xa0\u1680\u180e\u2000-\u200a\u202f\u205f\u3000
  Lower=a-z Upper=A-Z Alpha=A-Za-z Digit=0-9 Alnum=0-9A-Za-z ASCII=\x00-\x7f
  Punct=!-\/:-@\[-\x60\{-~ Graph=!-~ Print=\x20-~ Blank=\t\x20
  Cntrl=\x00-\x1f\x7f XDigit=0-9A-Fa-f Space=\t-\r\x20 L1=\x00-\xff
  LD=\p{L}\p{Nd} all=\p{Any} javaLetter=\p{L} javaDigit=\p{Nd}
  javaLetterOrDigit=\p{L}\p{Nd} javaLowerCase=\p{Lowercase}
  javaUpperCase=\p{Uppercase} javaAlphabetic=\p{Alphabetic}
  javaSpaceChar=\p{Z}`);
// What follows "Is", and the POSIX names under (?U), in any letter case.
const UNICODE_CLASSES = tableOf(String.raw`
  alpha=\p{Alphabetic} alphabetic=\p{Alphabetic} letter=\p{L} digit=\p{Nd}
  alnum=\p{Alphabetic}\p{Nd} lower=\p{Lowercase} lowercase=\p{Lowercase}
  upper=\p{Uppercase} uppercase=\p{Uppercase} titlecase=\p{Lt} punct=\p{P}
  punctuation=\p{P} cntrl=\p{Cc} control=\p{Cc} space=\p{White_Space}
  whitespace=\p{White_Space} white_space=\p{White_Space} blank=\p{Zs}\t
  ideographic=\p{Ideographic} word=${UNICODE_WORD}`);
const UNICODE_ESCAPES = tableOf('d=digit w=word s=space');
const POSIX_NAME =
  /^(Lower|Upper|Alpha|X?Digit|Alnum|Punct|Graph|Print|Blank|Cntrl|Space)$/;
const CATEGORY =
  /^(L[ultmoC]?|M[nce]?|N[dlo]?|P[cdseifo]?|S[mcko]?|Z[slp]?|C[cfson]?)$/;
const CONTROL_ESCAPES = new Map(Object.entries(
  { t: 9, n: 10, f: 12, r: 13, a: 7, e: 27 }));
const UNMATCHED =
  'unsupported back reference to a group that may not have matched';
const AT_START = '(?<![^])';
const AT_END = '(?![^])';
const OUTSIDE_CRLF = String.raw`(?!(?<=\r)\n)`;

/** @type {(code: number) => string} */
const codeEscape = (code) => `\\u{${code.toString(16)}}`;
/** @type {(set: CharSet) => string} */
const setSource = (set) => set.expression ?? `[${set.inside}]`;
/** @type {(set: CharSet) => CharSet} */
const complement = (set) => ({
  expression: set.expression
    ? `(?:(?!${set.expression})[^])` : `[^${set.inside}]`,
});

/** @type {(sets: CharSet[]) => CharSet} */
function union(sets) {
  if (sets.length === 1) return sets[0];
  return sets.some((set) => set.expression)
    ? { expression: `(?:(?=${sets.map(setSource).join('|')})[^])` }
    : { inside: sets.map((set) => set.inside).join('') };
}

/** @type {(before: string, after?: string) => string} */
const boundary = (before, after = before) =>
  `(?:(?<=${before})(?!${after})|(?<!${before})(?=${after}))`;

// A combining mark belongs to the word of the letter before it.
const MARKED_LETTER = String.raw`[\p{L}\p{Nd}]\p{Mn}*`;
const WORD_BOUNDARY = boundary(`${MARKED_LETTER}|_`,
  String.raw`[\p{L}\p{Nd}_]|(?<=${MARKED_LETTER})\p{Mn}`);

class JavaPattern {
  /**
   * @param {string} text
   * @param {boolean} lenient a brace that starts no repetition is a character
   */
  constructor(text, lenient) {
    this.text = text;
    this.lenient = lenient;
    this.rest = text.replace(/\\Q([^]*?)(?:\\E|$)|\\[^]/g, (all, quoted) =>
      quoted?.replace(/[^]/gu, (/** @type {string} */ letter) =>
        `\\x{${letter.codePointAt(0)?.toString(16)}}`) ?? all);
    this.flags = '';
    /** @type {string[]} the names of the groups, by Java's numbers */
    this.groups = [];
    /** @type {Set<string>} those that have certainly matched by now */
    this.matched = new Set();
    /** @type {Set<string>} those that are empty only if they have not matched,
     * and whose text JavaScript keeps for as long as Java does */
    this.testable = new Set();
    this.tests = 0; // back references that rely on that
    this.beyondAscii = false; // a part can tell non-ASCII letters apart
    /** @type {Set<string>} how the parts so far treat letter case */
    this.cases = new Set();
    this.needsIgnoreCase = false;
    this.helpers = 0; // groups that Java does not have
    this.lookbehinds = 0;
    this.source = this.alternatives();
    if (this.rest) this.fail("unmatched ')'");
    if (this.needsIgnoreCase && this.cases.size > 1) {
      this.fail('(?iu), and (?i) with a back reference, are supported only ' +
        'for the whole pattern');
    }
  }

  /**
   * @param {string} why
   * @param {boolean} noFallback Java accepts it, and JavaScript would misread it
   * @returns {never}
   */
  fail(why, noFallback = false) {
    throw Object.assign(new SyntaxError(`${why}, in the pattern ${this.text}`),
      { noFallback });
  }

  /** @param {string} flag */
  has(flag) {
    return this.flags.includes(flag);
  }

  /** Consumes what `form` matches at the front. @param {RegExp} form */
  take(form) {
    const found = form.exec(this.rest);
    if (found) this.rest = this.rest.slice(found[0].length);
    return found;
  }

  /** The same after any comments. @param {RegExp} form */
  token(form) {
    if (this.has('x')) {
      this.take(this.has('d') ? /^(?:[\t-\r ]|#[^\n]*)+/
        : /^(?:[\t-\r ]|#[^\n\r\x85\u2028\u2029]*)+/);
    }
    return this.take(form);
  }

  /** @returns {string} */
  alternatives() {
    const before = [...this.matched];
    const branches = [];
    /** @type {string[] | undefined} */
    let everywhere;
    do {
      let branch = '';
      this.matched = new Set(before);
      while (!this.token(/^(?=[|)]|$)/)) branch += this.repetition();
      branches.push(branch);
      everywhere = (everywhere ?? [...this.matched])
        .filter((name) => this.matched.has(name));
    } while (this.take(/^\|/));
    this.matched = new Set(everywhere);
    return branches.join('|');
  }

  /** @param {string} source that is never matched in another way */
  atomic(source) {
    if (this.lookbehinds > 0) {
      this.fail('unsupported atomic part in a lookbehind');
    }
    this.helpers += 1;
    return `(?=(?<$a${this.helpers}>${source}))\\k<$a${this.helpers}>`;
  }

  /** @returns {string} */
  repetition() {
    const before = new Set(this.matched);
    if (this.token(/^\(\?(?=[a-zA-Z-]*\))/)) {
      this.setFlags();
      this.take(/^\)/);
      return '';
    }
    const [first, tests] = [this.groups.length, this.tests];
    const atom = this.atom();
    const count = this.token(/^(?:[*+?]|\{(\d+)(?:,(\d*))?\})/);
    if (!count) return atom;
    if (count[2] && Number(count[2]) < Number(count[1])) {
      this.fail('illegal repetition range');
    }
    const kind = this.token(/^[?+]/)?.[0];
    if (count[0] !== '?' || kind === '+') {
      // JavaScript clears the groups in each round.
      if (this.tests > tests) this.fail(UNMATCHED);
      this.groups.slice(first)
        .filter((name) => kind === '+' || !atom.startsWith(`(?<${name}>`))
        .forEach((name) => this.testable.delete(name));
    }
    if (count[0] !== '+' && !(Number(count[1]) > 0)) this.matched = before;
    const source = `(?:${atom})${count[0]}`;
    return kind === '+' ? this.atomic(source) : source + (kind ?? '');
  }

  setFlags() {
    const [, on = '', off = ''] =
      this.take(/^([idmsuxU]*)(?:-([idmsuxU]*))?(?=[:)])/) ??
      this.fail('unknown group or flag');
    const cleared = off.replace('U', 'Uu');
    this.flags = [...new Set(this.flags + on.replace('U', 'Uu'))]
      .filter((flag) => !cleared.includes(flag)).join('');
  }

  /** @returns {string} */
  group() {
    const { flags } = this;
    const first = this.groups.length;
    const before = new Set(this.matched);
    const [, kind, named] =
      this.take(/^\?(<?[=!]|>|<([a-zA-Z][a-zA-Z0-9]*)>)/) ?? [];
    const behind = kind === '<=' || kind === '<!';
    let name;
    if (!kind && this.take(/^\?/)) {
      this.setFlags();
      this.take(/^:/);
    } else if (!kind || named) {
      name = named ?? `$${this.groups.length + 1}`;
      if (this.groups.includes(name)) this.fail(`two groups are named ${name}`);
      this.groups.push(name);
    }
    this.lookbehinds += Number(behind);
    const inner = this.alternatives();
    this.lookbehinds -= Number(behind);
    if (!this.take(/^\)/)) this.fail('unclosed group');
    this.flags = flags;
    if (behind || kind === '!') this.matched = before;
    if (!name) {
      this.groups.slice(kind ? first : Infinity)
        .forEach((inside) => this.testable.delete(inside));
      return kind === '>' ? this.atomic(inner) : `(?${kind ?? ':'}${inner})`;
    }
    this.matched.add(name);
    if (!/\(\?<?[=!]|\\k/.test(inner) && !new RegExp(inner, 'u').test('')) {
      this.testable.add(name);
    }
    return `(?<${name}>${inner})`;
  }

  /** JavaScript lets a group that has not matched match the empty text. Only
   * such a group can match at the end of the subject.
   * @param {string | undefined} name */
  reference(name) {
    if (!name || this.lookbehinds > 0 ||
        !(this.matched.has(name) || this.testable.has(name))) {
      this.fail(UNMATCHED);
    }
    this.noteCase();
    this.needsIgnoreCase ||= this.has('i');
    if (this.matched.has(name)) return `\\k<${name}>`;
    this.tests += 1;
    return `\\k<${name}>(?![^]*${AT_END}\\k<${name}>)`;
  }

  /** @param {string} symbol */
  anchor(symbol) {
    const unix = this.has('d');
    const ends = unix ? '\\n' : String.raw`\n\r\x85\u2028\u2029`;
    const whole = unix ? '' : OUTSIDE_CRLF;
    const word = this.has('U') ? boundary(`[${UNICODE_WORD}]`) : WORD_BOUNDARY;
    const last = `${whole}(?=(?:${unix ? '' : '\\r\\n|'}[${ends}])?${AT_END})`;
    const lines = this.has('m');
    return {
      '.': this.has('s') ? '[^]' : `[^${ends}]`,
      '^': lines ? `(?<![^${ends}])${whole}(?=[^])` : AT_START,
      '$': lines ? `${whole}(?![^${ends}])` : last,
      '\\A': AT_START,
      '\\z': AT_END,
      '\\Z': last,
      '\\b': word,
      '\\B': `(?!${word})`,
      '\\R': `(?:\\r\\n|[${ASCII_CLASSES.get('v')}])`,
    }[symbol] ?? '';
  }

  /** @returns {string} */
  atom() {
    const anchor = this.take(/^(?:[.^$]|\\[AzZBR]|\\b(?!\{g))/);
    if (anchor) return this.anchor(anchor[0]);
    if (this.take(/^\(/)) return this.group();
    if (this.take(/^\[/)) return setSource(this.bracket());
    const named = this.take(/^\\k<([a-zA-Z0-9]+)>/);
    if (named) return this.reference(named[1]);
    let number = this.take(/^\\([1-9])/)?.[1];
    if (number) {
      while (/^\d/.test(this.rest) &&
             Number(number + this.rest[0]) <= this.groups.length) {
        number += this.take(/^\d/)?.[0];
      }
      return this.reference(this.groups[Number(number) - 1]);
    }
    const misplaced = this.lenient ? /^(?:[*+?]|\{\d+,?\d*\})/ : /^[*+?{]/;
    if (misplaced.test(this.rest)) {
      this.fail(`misplaced '${this.rest[0]}'`);
    }
    const set = this.namedClass();
    if (set) return setSource(set);
    const code = this.character();
    return setSource(this.range(code, code));
  }

  noteCase() {
    const how = this.has('u') ? 'unicode' : 'ascii';
    this.cases.add(this.has('i') ? how : 'exact');
    this.needsIgnoreCase ||= this.has('i') && this.has('u');
  }

  /** (?i) alone ignores the case of ASCII letters only.
   * @param {number} from @param {number} to @returns {CharSet} */
  range(from, to) {
    const ranges = [[from, to]];
    if (to < from) this.fail('illegal character range');
    if (to >= 65) this.noteCase();
    this.beyondAscii ||= to > 0x7f;
    for (const [first, shift] of this.has('i') ? [[65, 32], [97, -32]] : []) {
      const [low, high] = [Math.max(from, first), Math.min(to, first + 25)];
      if (low <= high) ranges.push([low + shift, high + shift]);
    }
    return {
      inside: ranges.map((ends) => [...new Set(ends)].map(codeEscape).join('-'))
        .join(''),
    };
  }

  /** @returns {number} the code point of a literal or an escape */
  character() {
    const pair = this.take(
      /^\\u([dD][89abAB]\p{AHex}{2})\\u([dD][c-fC-F]\p{AHex}{2})/u);
    if (pair) {
      return 0x10000 + (parseInt(pair[1], 16) - 0xd800) * 0x400 +
        parseInt(pair[2], 16) - 0xdc00;
    }
    const hex =
      this.take(/^\\(?:x(\p{AHex}{2})|x\{(\p{AHex}+)\}|u(\p{AHex}{4}))/u);
    if (hex) return parseInt(hex[1] ?? hex[2] ?? hex[3], 16);
    const octal = this.take(/^\\0([0-3][0-7]{2}|[0-7]{1,2})/);
    if (octal) return parseInt(octal[1], 8);
    const control = this.take(/^\\c([^])/);
    if (control) return control[1].charCodeAt(0) ^ 64;
    const letter = this.take(/^\\([a-zA-Z0-9])/)?.[1];
    if (letter) {
      return CONTROL_ESCAPES.get(letter) ??
        this.fail(`unsupported escape \\${letter}`, 'GXN'.includes(letter));
    }
    return this.take(/^(?:\\|(?!\\))([^])/u)?.[1].codePointAt(0) ??
      this.fail('unexpected end');
  }

  /** @param {string} name as in \p{name} @returns {string | undefined} */
  property(name) {
    const [, key, value] = /^(?:(Is|\w+=))?([^]*)$/.exec(name) ?? [];
    const kind = key?.toLowerCase();
    if (!key && this.has('U') && POSIX_NAME.test(name)) {
      return UNICODE_CLASSES.get(name.toLowerCase());
    }
    if (key === 'Is' && UNICODE_CLASSES.has(value.toLowerCase())) {
      return UNICODE_CLASSES.get(value.toLowerCase());
    }
    if ([undefined, 'is', 'gc=', 'general_category='].includes(kind) &&
        CATEGORY.test(value)) {
      return `\\p{${value}}`;
    }
    if (!key) return ASCII_CLASSES.get(name.length > 1 ? name : '');
    if (!['is', 'sc=', 'script='].includes(kind) || !/^\w+$/.test(value)) {
      return undefined;
    }
    const script = `\\p{Script=${value.toLowerCase()
      .replace(/(?<![a-z])[a-z]/g, (letter) => letter.toUpperCase())}}`;
    try {
      return new RegExp(script, 'u').source;
    } catch {
      return undefined;
    }
  }

  /** \d, \p{...} and their like. @returns {CharSet | undefined} */
  namedClass() {
    const found = this.take(/^\\(?:([dswhv])|(p)(?:\{([^}]*)\}|([^])))/i);
    if (!found) return undefined;
    const letter = found[1] ?? found[2];
    const lower = letter.toLowerCase();
    const unicode = this.has('U') && UNICODE_ESCAPES.get(lower);
    let inside =
      unicode ? UNICODE_CLASSES.get(unicode) : ASCII_CLASSES.get(lower);
    if (found[2]) {
      this.noteCase();
      this.beyondAscii = true;
      inside = this.property(found[3] ?? found[4]);
    }
    if (!inside) this.fail(`unsupported character property ${found[0]}`);
    if (this.has('i')) {
      inside = inside.replace(/^(a-z|A-Z)$/, 'A-Za-z')
        .replace(/^\\p\{(Lowercase|Uppercase)\}$/, '\\p{Cased}')
        .replace(/^\\p\{L[ult]\}$/, '\\p{LC}');
    }
    return letter === lower ? { inside } : complement({ inside });
  }

  /** One character, range or class between brackets. @returns {CharSet} */
  bracketItem() {
    if (this.take(/^\[/)) return this.bracket();
    const set = this.namedClass();
    if (set) return set;
    const from = this.character();
    if (!this.token(/^-(?![[\]])/)) return this.range(from, from);
    this.token(/^/);
    return this.range(from, this.character());
  }

  /** After the opening bracket. @returns {CharSet} */
  bracket() {
    const negated = this.take(/^\^/);
    /** @type {CharSet[][]} the operands of && */
    const parts = [[]];
    while (parts.flat().length === 0 || !this.token(/^\]/)) {
      if (this.token(/^$/)) this.fail('unclosed character class');
      if (this.take(/^&&/)) {
        parts.push([]);
      } else {
        parts[parts.length - 1].push(this.bracketItem());
      }
    }
    if (parts.some((part) => part.length === 0)) {
      this.fail('&& lacks an operand');
    }
    const sets = parts.map(union);
    const set = sets.length === 1 ? sets[0] : {
      expression:
        `(?:${sets.map((one) => `(?=${setSource(one)})`).join('')}[^])`,
    };
    return negated ? complement(set) : set;
  }
}

/**
 * Whether it matters that JavaScript also ignores the case of other letters
 * than those of ASCII.
 * @param {string} subject
 * @param {boolean} beyondAscii
 */
function caseMatters(subject, beyondAscii) {
  const letters = [...new Set(subject.match(/(?!\p{ASCII})\p{Cased}/gu))];
  const folded = letters.map((one) => one.toLowerCase().toUpperCase());
  return (beyondAscii && letters.length > 0) ||
    new Set(folded).size < letters.length || /[\u017f\u212a]/.test(subject);
}

const PATTERNS_KEPT_MAX = 200;
/** @type {Map<string,
 *   {expression: RegExp, asciiOnly: boolean, beyondAscii: boolean}>} */
const keptPatterns = new Map();

/**
 * The expression with which to search `subject`.
 * @param {string} text Java's pattern
 * @param {'whole' | 'first' | 'all'} use util.matches, replace or replaceAll
 * @param {string} subject
 * @returns {RegExp}
 */
// eslint-disable-next-line no-unused-vars
function javaPattern(text, use, subject) {
  let kept = keptPatterns.get(use + text);
  if (!kept) {
    const parsed = new JavaPattern(text, use !== 'whole');
    if (use !== 'whole' && parsed.helpers > 0 && parsed.groups.length > 0) {
      parsed.fail('replace() does not support groups next to atomic parts');
    }
    kept = {
      expression: new RegExp(
        use === 'whole' ? `^(?:${parsed.source})$` : parsed.source,
        `u${use === 'all' ? 'g' : ''}${parsed.needsIgnoreCase ? 'i' : ''}`),
      asciiOnly: parsed.needsIgnoreCase && parsed.cases.has('ascii'),
      beyondAscii: parsed.beyondAscii,
    };
    if (keptPatterns.size === PATTERNS_KEPT_MAX) keptPatterns.clear();
    keptPatterns.set(use + text, kept);
  }
  if (kept.asciiOnly && caseMatters(String(subject), kept.beyondAscii)) {
    throw new RangeError('(?i) with a back reference supports only ASCII ' +
      `letters; use (?iu) in the pattern ${text}`);
  }
  return kept.expression;
}
