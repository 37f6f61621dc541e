/**
 * The violation of the rule `logsAgree`: two different entries were committed at one index. It
 * carries both entries, so that a diagnosis can trace them.
 */
import { shown } from '../values/show.ts';
import { Violation } from './violation.ts';

const MAX_ENTRY_LENGTH = 120;

/** A committed entry, and where it was seen. */
export interface SeenEntry {
  readonly member: string;
  /** The number of steps that the member had taken in the run. */
  readonly steps: number;
  /** The entry's index in the member's list, or its key in a map. */
  readonly place: unknown;
  readonly value: unknown;
}

export interface LogConflict {
  /** The position of the conflict as text, such as `index 3`. */
  readonly index: string;
  readonly entries: readonly [first: SeenEntry, later: SeenEntry];
}

export class LogsDiffer extends Violation {
  readonly conflict: LogConflict;

  constructor(rule: string, conflict: LogConflict) {
    super(rule, sentenceOf(conflict));
    this.conflict = conflict;
  }
}

function sentenceOf({ index, entries: [first, later] }: LogConflict): string {
  const [before, now] = [first, later].map(({ value }) => shown(value, MAX_ENTRY_LENGTH));
  const other = first.member === later.member ? 'it' : first.member;
  return `${later.member} has committed ${now} at ${index}, but ${other} had committed ${before} there`;
}
