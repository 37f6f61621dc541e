/** The violation of a rule of `logRules` about one entry. It carries that entry's history. */
import { Violation } from './violation.ts';

export interface EntryStep {
  readonly member: string;
  /** The number of steps that the member had taken in the run. */
  readonly steps: number;
  /** What the step did, such as `drops entry 3 of term 2`. */
  readonly did: string;
}

export interface EntryHistory {
  readonly index: number;
  readonly steps: readonly EntryStep[];
}

export class BrokenEntry extends Violation {
  readonly history: EntryHistory;

  constructor(rule: string, message: string, history: EntryHistory) {
    super(rule, message);
    this.history = history;
  }
}
