/**
 * Finds the optional texts of an input with which a command is never accepted. Such a text usually
 * goes to a parser, so all code behind that parser is untested although the command succeeds.
 */
import { type HandlerCount, isRecord } from '../../../../sim/src/index.ts';
import { inputOf, type Request } from '../../../machine/src/index.ts';

/** Fewer rejections may be chance. */
const MIN_REJECTED = 20;
/** After this many calls, they are looked at only while a text has not been accepted. */
const SAMPLED_CALLS = 100;
/** The keys of a record are countless. */
const MAX_FIELDS = 32;

interface Counts {
  accepted: number;
  rejected: number;
}

export class TextFields {
  readonly #command: string;
  readonly #calls: Counts = { accepted: 0, rejected: 0 };
  readonly #fields = new Map<string, Counts>();
  #isSettled = false;

  constructor(command: string) {
    this.#command = command;
  }

  take(request: Request, outcome: keyof Counts): void {
    if (this.#isSettled) return;
    this.#calls[outcome] += 1;
    for (const path of textsIn(inputOf(request), 'input')) {
      if (this.#fields.size < MAX_FIELDS && !this.#fields.has(path))
        this.#fields.set(path, { accepted: 0, rejected: 0 });
      const counts = this.#fields.get(path);
      if (counts !== undefined) counts[outcome] += 1;
    }
    const isSampled = this.#calls.accepted + this.#calls.rejected >= SAMPLED_CALLS;
    this.#isSettled = isSampled && this.#fields.values().every(({ accepted }) => accepted > 0);
  }

  /** A text that is in every accepted call is left out, since the command's own count covers it. */
  get counts(): HandlerCount[] {
    return [...this.#fields]
      .filter(([, { accepted }]) => accepted < this.#calls.accepted)
      .filter(([, { accepted, rejected }]) => accepted > 0 || rejected >= MIN_REJECTED)
      .map(([path, counts]) => ({
        kind: 'check',
        name: `${this.#command}.${path}`,
        sentence: `the command ${this.#command} was never accepted with a text as ${path}. Give it an input with a valid one: examples: [...]`,
        ...counts,
      }));
  }
}

function textsIn(value: unknown, path: string): string[] {
  // A handler may treat a blank text like none.
  if (typeof value === 'string') return value.trim() === '' ? [] : [path];
  if (!isRecord(value)) return [];
  return Object.entries(value).flatMap(([key, part]) => textsIn(part, `${path}.${key}`));
}
