/** Replaces secrets in a text with the names of their variables: `<STRIPE_KEY>`. */

/** A shorter value, such as `3000` or `production`, also occurs by chance. */
export const MIN_LENGTH = 12;
/** A password is masked from this length on, if it is no word or number. */
export const MIN_PASSWORD_LENGTH = 8;

/** One way in which a secret may be written. */
export interface Spelling {
  readonly name: string;
  readonly text: string;
  /** True for a URL, whose scheme and host are no secret on their own. */
  readonly isOnlyWhole: boolean;
}

interface Position {
  readonly spelling: Spelling;
  readonly offset: number;
}

interface Found {
  readonly name: string;
  readonly from: number;
  readonly to: number;
}

/** A part of a secret that is this long is masked, even if the part consists of words. */
const LONG_PART = 24;
/** What a preview has left of a secret is masked from this length on. */
const MIN_REMAINDER = 4;
/** Of a longer spelling, only every twelfth position is indexed, which finds each long part. */
const MAX_DENSE = 1024;
/** Where a preview has left something out. */
const CUT = /['"]? ?(?:…|\.\.\.) ?['"]?/g;

const WORD_OR_NUMBER = /^([A-Z]?[a-z]+|[A-Z]+|\d+)$/;
/** A generated key has at least this many characters in other parts than words and numbers. */
const MIN_RANDOM = 8;

const looksRandom = (part: string): boolean =>
  /\d/.test(part) && /[a-z]/i.test(part) && !/\s/.test(part);

/** Whether a text has the form of a generated key, unlike a name such as `model-3-20241022`. */
export const isToken = (text: string): boolean =>
  /^[\w+=-][\w+/=-]{19,}$/.test(text) &&
  looksRandom(text) &&
  text
    .split(/[-_]/)
    .filter((part) => !WORD_OR_NUMBER.test(part))
    .join('').length >= MIN_RANDOM;

/** Many secrets begin with a word, such as `test` or `secret`, that messages use too. */
const isShortWord = (part: string): boolean => /^[A-Z]?[a-z]{1,7}$/.test(part);

const strideOf = (text: string): number => (text.length > MAX_DENSE ? MIN_LENGTH : 1);

/** A cheap hash of the text from `at` on, which rules most positions out. */
const slotAt = (text: string, at: number): number =>
  ((text.charCodeAt(at) << 9) ^ (text.charCodeAt(at + 5) << 5) ^ text.charCodeAt(at + 11)) & 0xffff;

export class Masks {
  readonly #texts = new Set<string>();
  /** The names of the secrets, by their short beginnings and by their short ends. */
  readonly #heads = new Map<string, string>();
  readonly #tails = new Map<string, string>();
  /** Where each sequence of `MIN_LENGTH` characters occurs in the spellings. */
  readonly #positions = new Map<string, Position[]>();
  /** The spellings that are too short for that index. */
  readonly #short: Spelling[] = [];
  readonly #usedSlots = new Uint8Array(0x10000);

  constructor(spellings: readonly Spelling[] = []) {
    this.add(spellings);
  }

  add(spellings: readonly Spelling[]): void {
    for (const spelling of spellings) {
      const { name, text, isOnlyWhole } = spelling;
      if (text.length < MIN_PASSWORD_LENGTH || this.#texts.has(text)) continue;
      this.#texts.add(text);
      if (text.length < MIN_LENGTH) {
        this.#short.push(spelling);
        continue;
      }
      for (let length = MIN_REMAINDER; length < LONG_PART && !isOnlyWhole; length += 1) {
        const [head, tail] = [text.slice(0, length), text.slice(-length)];
        if (!isShortWord(head)) this.#heads.set(head, name);
        if (!isShortWord(tail)) this.#tails.set(tail, name);
      }
      const last = isOnlyWhole ? 0 : text.length - MIN_LENGTH;
      for (let offset = 0; offset <= last; offset += strideOf(text)) {
        const key = text.slice(offset, offset + MIN_LENGTH);
        if (!this.#positions.has(key)) this.#positions.set(key, []);
        this.#positions.get(key)!.push({ spelling, offset });
        this.#usedSlots[slotAt(key, 0)] = 1;
      }
    }
  }

  occursIn(text: string): boolean {
    return this.#occurrences(text).length > 0;
  }

  /** Masks the secrets in `text`, or those of them that `isMasked` selects. */
  apply(text: string, isMasked: (secret: string) => boolean = () => true): string {
    const found = [...this.#occurrences(text), ...this.#remainders(text)];
    let [result, done] = ['', 0];
    for (const { name, from, to } of found.sort((a, b) => a.from - b.from || b.to - a.to)) {
      if (to <= done || !isMasked(text.slice(from, to))) continue;
      result += `${text.slice(done, Math.max(done, from))}<${name}>`;
      done = to;
    }
    return result + text.slice(done);
  }

  /** Finds whole secrets, and parts that cannot be ordinary words. */
  #occurrences(text: string): Found[] {
    const found: Found[] = [];
    for (const { name, text: short } of this.#short) {
      for (let at = text.indexOf(short); at >= 0; at = text.indexOf(short, at + 1))
        found.push({ name, from: at, to: at + short.length });
    }
    for (let at = 0; at + MIN_LENGTH <= text.length; at += 1) {
      if (this.#usedSlots[slotAt(text, at)] === 0) continue;
      const positions = this.#positions.get(text.slice(at, at + MIN_LENGTH)) ?? [];
      for (const { spelling, offset } of positions) {
        const { name, text: secret, isOnlyWhole } = spelling;
        const agrees = (index: number): boolean =>
          text[index] !== undefined && text[index] === secret[index - at + offset];
        let [from, to] = [at, at + MIN_LENGTH];
        while (at - from < strideOf(secret) && agrees(from - 1)) from -= 1;
        // The part includes the previous position of the index, and has been judged there.
        if (at - from === strideOf(secret)) continue;
        while (agrees(to)) to += 1;
        const isTelling = to - from >= LONG_PART || looksRandom(text.slice(from, to));
        if (to - from === secret.length || (isTelling && !isOnlyWhole))
          found.push({ name, from, to });
      }
    }
    return found;
  }

  /** Finds the beginning of a secret before a cut, and the end of a secret after a cut. */
  #remainders(text: string): Found[] {
    const found: Found[] = [];
    for (const { 0: cut, index: before } of text.matchAll(CUT)) {
      const after = before + cut.length;
      for (let length = MIN_REMAINDER; length < LONG_PART; length += 1) {
        const head = this.#heads.get(text.slice(Math.max(0, before - length), before));
        if (head && length <= before) found.push({ name: head, from: before - length, to: before });
        const tail = this.#tails.get(text.slice(after, after + length));
        if (tail) found.push({ name: tail, from: after, to: after + length });
      }
    }
    return found;
  }
}
