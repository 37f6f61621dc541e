/** Compiles a pattern of Lua 5.1 to a list of items. */

const MAX_CAPTURES = 32;
/** The matcher recurses once for each repetition. */
const MAX_REPETITIONS = 1000;

export const KIND = {
  one: 0,
  optional: 1,
  longest: 2,
  shortest: 3,
  open: 4,
  close: 5,
  sameAs: 6,
  balanced: 7,
  frontier: 8,
  end: 9,
  never: 10,
  malformed: 11,
} as const;

/** Has a 1 at each byte that belongs to it. */
type ByteSet = Uint8Array;

export interface Item {
  readonly kind: number;
  readonly set: ByteSet;
  /** The number of a capture, or the two bytes of `%b`. */
  readonly operand: number;
}

export interface Pattern {
  readonly items: readonly Item[];
  readonly isAnchored: boolean;
  readonly captures: readonly ('text' | 'position' | 'unfinished')[];
  /** The error of a malformed item. Lua reports it only if a search gets that far. */
  readonly problem: string;
  /**
   * For each item, the bytes that the pattern from there on begins by repeating, as in `%s+$`. If no
   * match begins at the start of a run of them, none begins within it, which saves a search from
   * taking quadratic time.
   */
  readonly leadingRuns: readonly (ByteSet | null)[];
}

const setOf = (has: (byte: number) => boolean): ByteSet =>
  Uint8Array.from({ length: 256 }, (_, byte) => Number(has(byte)));

const CLASSES: Readonly<Record<string, RegExp>> = {
  a: /[A-Za-z]/,
  c: /[^ -~\x80-\xff]/,
  d: /\d/,
  l: /[a-z]/,
  p: /[!-/:-@[-`{-~]/,
  s: /[ \t-\r]/,
  u: /[A-Z]/,
  w: /[A-Za-z\d]/,
  x: /[A-Fa-f\d]/,
  z: /\0/,
};
const ANY: ByteSet = new Uint8Array(256).fill(1);
const namedSets = new Map<string, ByteSet>();

/** `name` is a character, alone or after `%`. */
function namedSet(name: string): ByteSet {
  let set = namedSets.get(name);
  if (set !== undefined) return set;
  const letter = name.at(-1)!;
  const members = name.length === 2 ? CLASSES[letter.toLowerCase()] : undefined;
  set = setOf((byte) => {
    const character = String.fromCharCode(byte);
    return members ? members.test(character) === letter >= 'a' : character === letter;
  });
  namedSets.set(name, set);
  return set;
}

/** `source` ends at its first zero byte, as in Lua. */
export const compilePattern = (source: string): Pattern => new Compiler(source.split('\0', 1)[0]!);

function findLeadingRuns(items: readonly Item[]): (ByteSet | null)[] {
  // What follows a run could depend on where it began.
  if (items.some(({ kind }) => kind === KIND.sameAs)) return [];
  const pastCaptures = (from: number): number => {
    const kind = items[from]?.kind;
    return kind === KIND.open || kind === KIND.close ? pastCaptures(from + 1) : from;
  };
  return items.map((_, from) => {
    const at = pastCaptures(from);
    const [first, second] = [items[at], items[pastCaptures(at + 1)]];
    const repeated = first?.kind === KIND.one && first.set === second?.set ? second : first;
    return repeated?.kind === KIND.longest || repeated?.kind === KIND.shortest
      ? repeated.set
      : null;
  });
}

class Compiler implements Pattern {
  readonly items: Item[] = [];
  readonly isAnchored: boolean;
  readonly captures: Pattern['captures'][number][] = [];
  readonly leadingRuns: Pattern['leadingRuns'];
  problem = '';
  readonly #text: string;
  #at = 0;
  #repetitions = 0;

  constructor(text: string) {
    this.#text = text;
    this.isAnchored = this.#take('^');
    while (this.#at < text.length && this.problem === '') this.#next();
    this.leadingRuns = findLeadingRuns(this.items);
  }

  #add(kind: number, set = ANY, operand = 0): void {
    this.items.push({ kind, set, operand });
  }

  #refuse(problem: string): null {
    this.problem = problem;
    this.#add(KIND.malformed);
    return null;
  }

  #take(word: string): boolean {
    const isNext = this.#text.startsWith(word, this.#at);
    if (isNext) this.#at += word.length;
    return isNext;
  }

  #next(): void {
    const ahead = this.#text.slice(this.#at, this.#at + 2);
    if (this.#take('(')) this.#open(this.#take(')') ? 'position' : 'unfinished');
    else if (this.#take(')')) this.#close();
    else if (this.#take('%b')) this.#balanced();
    else if (this.#take('%f')) this.#frontier();
    else if (/^%\d/.test(ahead) && this.#take(ahead)) this.#sameAs(Number(ahead[1]) - 1);
    else if (ahead === '$' && this.#take('$')) this.#add(KIND.end);
    else this.#repeated();
  }

  #open(capture: 'position' | 'unfinished'): void {
    if (this.captures.length === MAX_CAPTURES) this.#refuse('too many captures');
    else this.#add(KIND.open, ANY, this.captures.push(capture) - 1);
  }

  #close(): void {
    const capture = this.captures.lastIndexOf('unfinished');
    if (capture < 0) this.#refuse('invalid pattern capture');
    else {
      this.captures[capture] = 'text';
      this.#add(KIND.close, ANY, capture);
    }
  }

  #sameAs(capture: number): void {
    if (this.captures[capture] === 'text') this.#add(KIND.sameAs, ANY, capture);
    else if (this.captures[capture] === 'position') this.#add(KIND.never);
    else this.#refuse('invalid capture index');
  }

  #balanced(): void {
    const [text, at] = [this.#text, this.#at];
    this.#at += 2;
    if (this.#at > text.length) this.#refuse('unbalanced pattern');
    else this.#add(KIND.balanced, ANY, (text.charCodeAt(at) << 8) | text.charCodeAt(at + 1));
  }

  #frontier(): void {
    const set = this.#take('[')
      ? this.#brackets()
      : this.#refuse("missing '[' after '%f' in pattern");
    if (set !== null) this.#add(KIND.frontier, set);
  }

  #repeated(): void {
    const set = this.#set();
    if (set === null) return;
    const mark = ['?', '*', '+', '-'].find((one) => this.#take(one));
    if (mark === undefined || mark === '+') this.#add(KIND.one, set);
    if (mark === undefined) return;
    this.#repetitions += 1;
    if (this.#repetitions > MAX_REPETITIONS)
      this.#refuse(
        `this server takes at most ${MAX_REPETITIONS} quantifiers (? * + -) in a pattern`,
      );
    else this.#add(mark === '?' ? KIND.optional : mark === '-' ? KIND.shortest : KIND.longest, set);
  }

  #set(): ByteSet | null {
    if (this.#take('.')) return ANY;
    if (this.#take('[')) return this.#brackets();
    const from = this.#at;
    this.#at += this.#text[from] === '%' ? 2 : 1;
    if (this.#at > this.#text.length) return this.#refuse("malformed pattern (ends with '%')");
    return namedSet(this.#text.slice(from, this.#at));
  }

  #brackets(): ByteSet | null {
    const text = this.#text;
    const isComplement = this.#take('^');
    // The first character never ends the set.
    let end = this.#at;
    do {
      if (end >= text.length) return this.#refuse("malformed pattern (missing ']')");
      end += text[end] === '%' ? 2 : 1;
    } while (text[end] !== ']');

    const set = new Uint8Array(256);
    for (let at = this.#at; at < end; at += 1) {
      if (text[at] === '%') {
        at += 1;
        const members = namedSet(`%${text[at]}`);
        for (let byte = 0; byte < 256; byte += 1) set[byte]! |= members[byte]!;
      } else {
        const low = text.charCodeAt(at);
        if (text[at + 1] === '-' && at + 2 < end) at += 2;
        set.fill(1, low, text.charCodeAt(at) + 1);
      }
    }
    this.#at = end + 1;
    if (isComplement) for (let byte = 0; byte < 256; byte += 1) set[byte]! ^= 1;
    return set;
  }
}
