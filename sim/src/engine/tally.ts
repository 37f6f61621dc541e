/**
 * Counts operations, and numbers their beginnings and ends in one common order, which the check of
 * histories uses.
 */

export interface OperationCounts {
  invoked: number;
  acknowledged: number;
  reads: number;
  writes: number;
  failed: number;
  info: number;
  open: number;
}

export type Completion = 'ok' | 'fail' | 'info';

/** The fields of an operation that are counted. */
interface Counted {
  readonly readOnly: boolean;
  outcome: 'open' | Completion;
  /** Position in the order; Infinity until it is answered. */
  returned: number;
}

const MARKS: Readonly<Record<Completion, number>> = { ok: 1, fail: 2, info: 3 };

export class Tally {
  readonly counts: OperationCounts = {
    invoked: 0,
    acknowledged: 0,
    reads: 0,
    writes: 0,
    failed: 0,
    info: 0,
    open: 0,
  };
  #position = 0;
  #processes: number;

  /** `processes` is the initial number of client processes. */
  constructor(processes: number) {
    this.#processes = processes;
  }

  /** Counts an invocation, and returns its position in the order. */
  begin(): number {
    this.counts.invoked += 1;
    return this.#location();
  }

  end(operation: Counted, outcome: Completion): void {
    operation.outcome = outcome;
    if (outcome === 'fail') this.counts.failed += 1;
    else if (outcome === 'info') this.counts.info += 1;
    else {
      operation.returned = this.#location();
      this.counts.acknowledged += 1;
      this.counts[operation.readOnly ? 'reads' : 'writes'] += 1;
    }
  }

  /** Replaces a process whose operation has an unknown outcome, and which must not continue. */
  newProcess(): number {
    this.#processes += 1;
    return this.#processes - 1;
  }

  /** Counts open operations at the end of a run. */
  finish(operations: readonly Counted[]): void {
    this.counts.open = operations.filter(({ outcome }) => outcome === 'open').length;
  }

  #location(): number {
    this.#position += 1;
    return this.#position - 1;
  }
}

/** The number that stands for the end of an operation in the choice log. */
export function markOf(id: number, outcome: Completion): number {
  return (id << 2) | MARKS[outcome];
}
