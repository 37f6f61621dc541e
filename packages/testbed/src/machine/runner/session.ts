/** The state that all copies of a runner share: each version's leader, and the work counters. */

import type { Plan } from '../../../../../sim/src/index.ts';
import {
  Executor,
  LocalLeader,
  type Outcome,
  type RowView,
  type Task,
} from '../../../../machine/src/index.ts';
import { PRODUCTION } from '../../../../replica/src/index.ts';
import type { RunParts, TableApplication } from '../tables/application.ts';
import type { Reads } from '../tables/sorted-rows.ts';
import type { Version } from '../tables/version.ts';
import { WatchedRows } from './rows.ts';

type Around = (task: Task, run: () => Outcome) => Outcome;

/** Reading this many rows, or bytes, takes about as long as running a small handler. */
const ROWS_PER_OPERATION = 16;
const BYTES_PER_OPERATION = 2000;
/** A password hash takes as long as hundreds of handlers. */
const COST_OF_BLOCKING_CALL = 200;
/** The first calls are free, so that a key derived once per process does not change a search. */
const FREE_BLOCKING_CALLS = 3;

/** Returns the table of a row, index entry or count. The fields and the catalog count as tables. */
export const tableOfName = (name: string): string =>
  name.length === 1 ? name : name.slice(1, name.indexOf('\0') + 1);

export class Session {
  readonly application: TableApplication;
  readonly parts: RunParts;
  readonly reads: Reads = { rows: 0, bytes: 0 };
  /** The number of commands, queries and timers that have run. */
  operations = 0;
  /** Other work, in units of an operation. */
  overhead = 0;
  /** Whether any handler has read a clock. Until then, skew can make no difference. */
  readsClocks = false;
  /** This hook wraps each task. The runner that is taking a step sets it. */
  around: Around = (_, run) => run();
  readonly #leaders = new Map<Version, LocalLeader>();
  /** For each invariant, all tables that it has ever read. */
  readonly #readTables = new Map<string, Set<string>>();

  constructor(application: TableApplication, limits?: Plan['tables']) {
    this.application = application;
    this.parts = application.forRun(limits);
  }

  /**
   * The work so far, in operations. Budgets use this instead of time, which depends on the host.
   * After a deadline it exceeds every budget.
   */
  get cost(): number {
    const { rows, bytes } = this.reads;
    const reading = rows / ROWS_PER_OPERATION + bytes / BYTES_PER_OPERATION;
    const cost =
      this.operations + this.overhead + reading + COST_OF_BLOCKING_CALL * this.blockingCalls;
    return this.application.deadline?.hasPassed(cost) ? Infinity : cost;
  }

  get blockingCalls(): number {
    return Math.max(0, this.parts.checker.watch.slowCalls - FREE_BLOCKING_CALLS);
  }

  leader(version: Version): LocalLeader {
    let leader = this.#leaders.get(version);
    if (leader === undefined) {
      const executor = new Executor(version.spec, version.spec.state(), version.tuning);
      executor.around = (task, run) => this.around(task, run);
      leader = new LocalLeader(executor, PRODUCTION.raft.maxEntryBytes);
      this.#leaders.set(version, leader);
    }
    return leader;
  }

  /** Returns null if the invariant cannot have changed, since it reads no changed table. */
  rowsFor(invariant: string, rows: RowView, changed: ReadonlySet<string>): RowView | null {
    const known = this.#readTables.get(invariant);
    if (known?.isDisjointFrom(changed)) return null;
    const read = known ?? new Set();
    this.#readTables.set(invariant, read);
    let last = '\0';
    return new WatchedRows(rows, (name) => {
      if (name.startsWith(last, 1)) return;
      last = tableOfName(name);
      read.add(last);
    });
  }
}
