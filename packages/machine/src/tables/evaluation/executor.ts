/**
 * Runs one function of a definition as a transaction over given rows. It keeps no state of its own.
 */

import { isPromise } from '../../../../codec/src/index.ts';
import { MemberStopped, type TransactionKind } from '../../../../replica/src/index.ts';
import { markOwnError } from '../../hidden-errors.ts';
import { type Answer, encodeAnswer } from '../../protocol.ts';
import { Rejection } from '../../rejection.ts';
import type { Spec } from '../../spec.ts';
import type { Call } from '../operations.ts';
import { CATALOG, type RowView } from '../rows/layout.ts';
import { TUNING, type Tuning } from '../rows/tuning.ts';
import { declarationsOf, stateFor } from '../state.ts';
import { type Catalog, decodeCatalog } from '../transactions/catalog.ts';
import { describeConflict } from '../transactions/conflicts.ts';
import type { Declarations } from '../transactions/declarations.ts';
import { isSameBytes } from '../transactions/stored-row.ts';
import { type Change, Transaction, type TransactionContext } from '../transactions/transaction.ts';
import { classifyFailure, type Failure } from './failure.ts';
import { assertSameDefinition } from './same-definition.ts';
import type { TimerRow } from './timers/row-timers.ts';

export interface Task {
  readonly kind: TransactionKind;
  /** The name of the command, query, timer or table. */
  readonly name: string;
  /** The request of a command or query, or the encoded key of a migration's or timer's row. */
  readonly subject?: unknown;
  /** This is set for work that the cluster starts by itself. See `Work.item`. */
  readonly item?: string | undefined;
  /** The date that the handler sees as `time`. */
  readonly time: number;
  readonly mode: TransactionContext['mode'];
  /** The request of a command or query with what the member has added, such as the caller. */
  readonly call?: Call | undefined;
  /** This is set if a command has an idempotency key or delivers the result of an effect. */
  readonly record?: Recording | undefined;
  /** This is set if a timer runs for one row. */
  readonly row?: TimerRow | undefined;
  run(state: object, transaction: Transaction): unknown;
}

/** Records how a command has ended, in the same entry, even if the command changes nothing. */
export interface Recording {
  /** The maximum bytes that the record adds to the entry, besides the command's answer. */
  readonly bytes: number;
  /** Returns the task that writes the record, or null if this outcome is not recorded. */
  taskFor(outcome: Outcome): Task | null;
}

/** A task returns this if it has produced its answer without running a handler. */
export class BuiltInAnswer {
  readonly answer: Answer;

  constructor(answer: Answer) {
    this.answer = answer;
  }
}

/** A task that was rejected or has failed has no writes. */
export interface Outcome extends Change {
  readonly returned: unknown;
  /** The encoded result of a command or query. */
  readonly answer: Answer | null;
  /** A handler's own rejection is not a failure, and is in `returned`. */
  readonly failure: Failure | null;
  readonly rowsRead: number;
}

export type TaskContext = Pick<
  TransactionContext,
  'view' | 'maxBytes' | 'changedIndexes' | 'uncheckedIndexes'
>;

export const NO_CHANGE: Change = { writes: [], bytes: 0, growth: 0 };

export function failed(thrown: unknown, rowsRead = 0): Outcome {
  return {
    returned: undefined,
    answer: null,
    failure: classifyFailure(thrown),
    rowsRead,
    ...NO_CHANGE,
  };
}

export class Executor {
  /** `replaceCode` replaces these two, so nothing may keep their functions beyond a job. */
  spec: Spec;
  declarations: Declarations;
  readonly tuning: Tuning;
  /** This hook wraps each task. The simulator uses it to seed the clock and randomness. */
  around: (task: Task, run: (onBegin?: (begun: Transaction) => void) => Outcome) => Outcome = (
    _,
    run,
  ) => run();
  /** Tells whether the running task has passed its deadline. It is set only during a job. */
  isLate: TransactionContext['isLate'];
  readonly #state: object;
  #running: Transaction | null = null;
  #catalog = { bytes: undefined as Uint8Array | undefined, decoded: decodeCatalog(undefined) };
  #compared: { readonly catalog: Catalog; readonly conflict: string | null } | null = null;

  /** `initial` is what `state()` has returned. Throws TypeError. */
  constructor(spec: Spec, initial: object, tuning = TUNING) {
    this.tuning = tuning;
    this.spec = spec;
    this.declarations = declarationsOf(spec, initial);
    this.#state = stateFor(this.declarations, () => {
      if (this.#running !== null) return this.#running;
      return Transaction.refuseLateUse('the state can be used only until its handler returns');
    });
  }

  /** See `Evaluation.replaceCode`. */
  replaceCode({ spec, declarations }: Executor): void {
    assertSameDefinition(this, { spec, declarations });
    // The declarations of tables keep their identity, since scans in progress refer to them.
    for (const [at, { indexes }] of this.declarations.tables.entries())
      for (const [n, index] of indexes.entries())
        index.keyOf = declarations.tables[at]!.indexes[n]!.keyOf;
    this.declarations = { ...declarations, tables: this.declarations.tables };
    this.spec = spec;
  }

  /** Returns the decoded catalog, which is the same object until the catalog's row changes. */
  catalogOf(view: RowView): Catalog {
    const bytes = view.get(CATALOG);
    if (!isSameBytes(bytes, this.#catalog.bytes))
      this.#catalog = { bytes, decoded: decodeCatalog(bytes) };
    return this.#catalog.decoded;
  }

  /** Explains why this code must not run on rows with this catalog, or returns null. */
  conflictWith(catalog: Catalog): string | null {
    if (this.#compared?.catalog !== catalog)
      this.#compared = { catalog, conflict: describeConflict(this.declarations, catalog) };
    return this.#compared.conflict;
  }

  /**
   * Runs a task in a transaction. A damaged row throws MemberStopped, even if the handler catches
   * the error.
   */
  run(task: Task, taskContext: TaskContext, catalog = this.catalogOf(taskContext.view)): Outcome {
    const { declarations, isLate } = this;
    if (catalog.version > declarations.version) {
      const versions = `this member runs version ${declarations.version} of the machine, but the rows have version ${catalog.version}`;
      throw new MemberStopped(
        'NEWER_MACHINE',
        `${versions}. Start the member with the later version`,
      );
    }
    const { view, maxBytes, changedIndexes, uncheckedIndexes } = taskContext;
    const context = {
      declarations,
      view,
      catalog,
      tuning: this.tuning,
      mode: task.mode,
      maxBytes,
      changedIndexes,
      uncheckedIndexes,
      isLate,
    };
    return this.around(task, (onBegin) => {
      const transaction = new Transaction(context);
      onBegin?.(transaction);
      return this.#transact(task, transaction);
    });
  }

  #transact(task: Task, transaction: Transaction): Outcome {
    this.#running = transaction;
    try {
      const conflict = this.conflictWith(transaction.context.catalog);
      if (conflict !== null && task.kind !== 'bookkeeping') throw new TypeError(conflict);
      const returned = this.#call(task, transaction);

      const answer = isAnswered(task) ? answerFor(returned) : null;
      const commits = task.mode === 'write' && !(returned instanceof Rejection);
      const { writes, bytes, growth } = commits ? transaction.commit() : NO_CHANGE;
      const { rowsRead } = transaction;
      return { returned, answer, failure: null, rowsRead, writes, bytes, growth };
    } catch (error) {
      const thrown = transaction.failure === null ? error : transaction.failure.thrown;
      if (thrown instanceof MemberStopped) throw thrown;
      return failed(thrown, transaction.rowsRead);
    } finally {
      this.abort();
    }
  }

  #call(task: Task, transaction: Transaction): unknown {
    let returned: unknown;
    try {
      returned = task.run(this.#state, transaction);
    } catch (thrown) {
      // A handler may throw a rejection to leave nested functions. That counts as returning it.
      if (!(thrown instanceof Rejection) || !isAnswered(task)) throw thrown;
      returned = thrown;
    }
    transaction.assertOpen();
    if (!isPromise(returned)) return returned;
    // The promise rejects if the handler uses the state later. That must not crash the process.
    returned.catch(() => {});
    throw new TypeError('it returned a promise. Handlers must be synchronous');
  }

  /** Ends the running transaction. A hard stop skips `finally`, so this is called after one too. */
  abort(): void {
    this.#running?.close();
    this.#running = null;
  }
}

const answerFor = (returned: unknown): Answer =>
  returned instanceof BuiltInAnswer ? returned.answer : encodeAnswer(markOwnError(returned));

const isAnswered = ({ kind }: Task): boolean => kind === 'command' || kind === 'query';
