/**
 * Searches a string in Lua's memory. It backtracks as Lua's own matcher does, but counts its steps.
 * Nothing could interrupt Lua's, and the length of a text says little about the time of a search.
 */
import type { Steps } from '../limits.ts';
import type { Pointer } from '../lua-module.ts';
import type { Stack } from '../stack.ts';
import { KIND, type Pattern } from './pattern.ts';

const NO_MATCH = -1;

export class Matcher {
  readonly pattern: Pattern;
  readonly first: Pointer;
  readonly end: Pointer;
  /** The bounds of the latest match, and of its captures. */
  from: Pointer = 0;
  to: Pointer = 0;
  readonly starts: Pointer[] = [];
  readonly ends: Pointer[] = [];
  readonly #stack: Stack;
  readonly #steps: Steps;

  constructor(stack: Stack, text: Pointer, pattern: Pattern, steps: Steps) {
    this.pattern = pattern;
    this.first = text;
    this.end = text + stack.length(text);
    this.#stack = stack;
    this.#steps = steps;
  }

  /** Finds the first match that begins at `start` or, unless the pattern is anchored, later. */
  search(start: Pointer): boolean {
    const bytes = this.#stack.heap.bytes();
    const { items, isAnchored, leadingRuns } = this.pattern;
    const leadingRun = leadingRuns[0] ?? null;
    const last = isAnchored ? start : this.end;
    const leading = items[0]?.kind === KIND.one ? items[0].set : null;
    for (let from = start; from <= last; from += 1) {
      if (leading !== null) {
        const skipped = from;
        while (from < last && leading[bytes[from]!] === 0) from += 1;
        this.#steps.scan(from - skipped);
      }
      this.from = from;
      this.to = this.#match(bytes, from, 0);
      if (this.to !== NO_MATCH) return true;
      if (leadingRun !== null && !isAnchored) from = this.#endOfRun(bytes, from, leadingRun);
    }
    return false;
  }

  /** Matches the items from `firstItem` on, and returns where the match ends. */
  #match(bytes: Uint8Array, start: Pointer, firstItem: number): Pointer {
    const { items } = this.pattern;
    const { end } = this;
    let at = start;
    for (let next = firstItem; next < items.length && at !== NO_MATCH;) {
      const { kind, set, operand } = items[next]!;
      next += 1;
      this.#steps.spend(1);
      switch (kind) {
        case KIND.one:
          at = at < end && set[bytes[at]!] === 1 ? at + 1 : NO_MATCH;
          break;
        case KIND.optional: {
          const to = at < end && set[bytes[at]!] ? this.#match(bytes, at + 1, next) : NO_MATCH;
          if (to !== NO_MATCH) return to;
          break;
        }
        case KIND.longest:
          return this.#longest(bytes, at, set, next);
        case KIND.shortest:
          return this.#shortest(bytes, at, set, next);
        case KIND.open:
          this.starts[operand] = at;
          break;
        case KIND.close:
          this.ends[operand] = at;
          break;
        case KIND.sameAs:
          at = this.#sameAs(bytes, at, operand);
          break;
        case KIND.balanced:
          at = this.#balanced(bytes, at, operand >> 8, operand & 0xff);
          break;
        case KIND.frontier:
          if (set[at === this.first ? 0 : bytes[at - 1]!] || !set[bytes[at]!]) return NO_MATCH;
          break;
        case KIND.end:
          return at === end ? at : NO_MATCH;
        case KIND.never:
          return NO_MATCH;
        default:
          this.#stack.fail(this.pattern.problem);
      }
    }
    return at;
  }

  #endOfRun(bytes: Uint8Array, start: Pointer, set: Uint8Array): Pointer {
    const { end } = this;
    let at = start;
    while (at < end && set[bytes[at]!] === 1) at += 1;
    this.#steps.scan(at - start);
    return at;
  }

  #longest(bytes: Uint8Array, start: Pointer, set: Uint8Array, next: number): Pointer {
    for (let at = this.#endOfRun(bytes, start, set); at >= start; at -= 1) {
      const to = this.#match(bytes, at, next);
      if (to !== NO_MATCH) return to;
    }
    return NO_MATCH;
  }

  #shortest(bytes: Uint8Array, start: Pointer, set: Uint8Array, next: number): Pointer {
    const { end } = this;
    const run = this.pattern.leadingRuns[next] ?? null;
    for (let at = start; ; at += 1) {
      const to = this.#match(bytes, at, next);
      if (to !== NO_MATCH) return to;
      // The failed match has already passed over this run, and counted it.
      if (run !== null) while (at < end && run[bytes[at]!] === 1 && set[bytes[at]!] === 1) at += 1;
      if (at === end || set[bytes[at]!] === 0) return NO_MATCH;
    }
  }

  #sameAs(bytes: Uint8Array, at: Pointer, capture: number): Pointer {
    const from = this.starts[capture]!;
    const length = this.ends[capture]! - from;
    if (at + length > this.end) return NO_MATCH;
    const same = commonLength(bytes, from, at, length);
    this.#steps.scan(same);
    return same === length ? at + length : NO_MATCH;
  }

  #balanced(bytes: Uint8Array, start: Pointer, opening: number, closing: number): Pointer {
    if (bytes[start] !== opening) return NO_MATCH;
    let depth = 1;
    let at = start + 1;
    for (; at < this.end && depth > 0; at += 1) {
      if (bytes[at] === closing) depth -= 1;
      else if (bytes[at] === opening) depth += 1;
    }
    this.#steps.scan(at - start);
    return depth === 0 ? at : NO_MATCH;
  }
}

export function commonLength(
  bytes: Uint8Array,
  one: Pointer,
  other: Pointer,
  most: number,
): number {
  let length = 0;
  while (length < most && bytes[one + length] === bytes[other + length]) length += 1;
  return length;
}
