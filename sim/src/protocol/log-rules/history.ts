/** What members have done at each index, from which a failure is explained. */
import type { EntryHistory } from '../../violations/broken-entry.ts';
import { type Entry, entryText, valueText } from './ledger.ts';
import type { Change, TrackedMember } from './member.ts';

interface Noted {
  readonly member: string;
  readonly steps: number;
  /** A change, or the entry that the member was the first to commit. */
  readonly what: Change | Entry;
}

/** Of one index, only this many of the newest notes are told. */
const MAX_TOLD = 20;

export class History {
  readonly #notes = new Map<number, Noted[]>();

  note({ name, steps }: TrackedMember, what: Change | Entry): void {
    this.#notes.getOrInsertComputed(what.index, () => []).push({ member: name, steps, what });
  }

  of(index: number): EntryHistory {
    const notes = this.#notes.get(index)?.slice(-MAX_TOLD) ?? [];
    return { index, steps: notes.map(({ what, ...step }) => ({ ...step, did: textOf(what) })) };
  }
}

function textOf(what: Change | Entry): string {
  if ('value' in what) return `is the first to commit ${entryText(what)}`;
  const { before, after } = what;
  if (after === undefined) return `drops ${entryText(before!)}`;
  const replaced = before === undefined ? '' : ` in place of ${entryText(before)}`;
  return `has ${entryText(after)}${replaced}: ${valueText(after)}`;
}
