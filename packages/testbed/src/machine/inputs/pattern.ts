/**
 * Makes strings for a regular expression. Lookarounds and back references are ignored, so the
 * caller must test each string.
 */

/** Returns a number below `limit`. */
export type Below = (limit: number) => number;

/** `extra` is how often a repeated part may occur beyond its minimum. */
type Part = (below: Below, extra: number) => string;

const GROUP = /\((\?(?:[:=!]|<[=!]|<\w+>))?/y;
const ANCHOR = /[$^]|\\[bB]/y;
const CHARACTER = /\[(?:\\.|[^\]\\])*\]|\\[pPu]\{.*?\}|\\u\w{4}|\\x\w\w|\\.|./suy;
const QUANTIFIER = /(?:([*+?])|\{(\d+)(,(\d*))?\})\??/y;

const ALPHANUMERIC = [...'abcdefghijklmnopqrstuvwxyz0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ'];
const OTHERS = [...' !"#$%&\'()*+,-./:;<=>?@[\\]^_`{|}~\t\néя中😀'];
const MAX_REPEATS = 1_000;

export function stringsFor(pattern: string): Part {
  return new Parser(pattern).alternatives();
}

class Parser {
  readonly #pattern: string;
  #at = 0;

  constructor(pattern: string) {
    this.#pattern = pattern;
  }

  alternatives(): Part {
    const options = [this.#sequence()];
    while (this.#take(/\|/y) !== null) options.push(this.#sequence());
    return (below, extra) => options[below(options.length)]!(below, extra);
  }

  #sequence(): Part {
    const parts: Part[] = [];
    while (!'|)'.includes(this.#pattern[this.#at] ?? ')')) parts.push(this.#repeated(this.#atom()));
    return (below, extra) => parts.map((part) => part(below, extra)).join('');
  }

  #atom(): Part {
    const group = this.#take(GROUP);
    if (group !== null) {
      const inner = this.alternatives();
      this.#at += 1;
      return /[=!]$/.test(group[0]) ? () => '' : inner;
    }
    if (this.#take(ANCHOR) !== null) return () => '';

    const [text] = this.#take(CHARACTER)!;
    const single = new RegExp(`^${text}$`, /\\[pPu]\{/.test(text) ? 'u' : '');
    const matching = [ALPHANUMERIC, OTHERS].map((all) => all.filter((one) => single.test(one)));
    const characters = matching.find(({ length }) => length > 0) ?? [text];
    return (below) => characters[below(characters.length)]!;
  }

  #repeated(part: Part): Part {
    const quantifier = this.#take(QUANTIFIER);
    if (quantifier === null) return part;

    const [, sign, from, range, to] = quantifier;
    const least = Math.min(Number(from ?? (sign === '+' ? 1 : 0)), MAX_REPEATS);
    const isExact = sign === undefined && range === undefined;
    const most = isExact ? least : sign === '?' ? 1 : Number(to || Infinity);
    return (below, extra) => {
      const length = least + below(Math.min(most - least, extra) + 1);
      // Inner repetitions are kept short, since the lengths of nested ones multiply.
      return Array.from({ length }, () => part(below, Math.min(extra, 2))).join('');
    };
  }

  #take(token: RegExp): RegExpExecArray | null {
    token.lastIndex = this.#at;
    const match = token.exec(this.#pattern);
    if (match !== null) this.#at = token.lastIndex;
    return match;
  }
}
