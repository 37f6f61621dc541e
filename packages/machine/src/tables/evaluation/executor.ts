/**
 * Runs one function of a definition as a transaction over given rows. It keeps no state of its own.
 */
import { MemberStopped, type TransactionKind } from 'seedraft/replica';
import { type Answer, encodeAnswer } from '../../protocol.ts';
import { Rejection } from '../../rejection.ts';
import type { Spec } from '../../spec.ts';
import type { Call } from '../operations.ts';
import { CATALOG, type RowView } from '../rows/layout.ts';
import { declarationsOf, stateFor } from '../state.ts';
import { type Catalog, decodeCatalog } from '../transactions/catalog.ts';
import type { Declarations } from '../transactions/declarations.ts';
import { isSameBytes } from '../transactions/stored-row.ts';
import { type Change, type Setting, Transaction } from '../transactions/transaction.ts';

export interface Task {
  readonly kind: TransactionKind;
  /** Of the command, query, timer or table. */
  readonly name: string;
  /** The request of a command or query, or the encoded key of the row to migrate. */
  readonly subject?: unknown;
  /** The date that it gets. */
  readonly time: number;
  readonly mode: Setting['mode'];
  /** Of a command or query: what a member has added to the request. */
  readonly call?: Call | undefined;
  /** Of a command with an idempotency key, or with the result of an effect. */
  readonly record?: Recording | undefined;
  run(state: object, transaction: Transaction): unknown;
}

/** Records how a command has ended, in the same entry, even if the command changes nothing. */
export interface Recording {
  /** The most that it adds to the entry, besides the command's answer. */
  readonly bytes: number;
  /** Null if nothing is to be recorded. */
  taskFor(outcome: Outcome): Task | null;
}

/** What a task returns if it has answered without a handler. */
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
  /**
   * What was thrown: by the user's code, or by a table. A Rejection here is no handler's, but a
   * limit or a duplicate key.
   */
  readonly failure: { readonly thrown: unknown } | null;
  readonly rowsRead: number;
}

export type Surroundings = Pick<Setting, 'view' | 'maxBytes' | 'changedIndexes'>;

export const NO_CHANGE: Change = { writes: [], bytes: 0, growth: 0 };

export function failed(thrown: unknown, rowsRead = 0): Outcome {
  return { returned: undefined, answer: null, failure: { thrown }, rowsRead, ...NO_CHANGE };
}

export class Executor {
  readonly spec: Spec;
  readonly declarations: Declarations;
  /** Surrounds each task. The simulator seeds the clock and randomness here. */
  around: (task: Task, run: () => Outcome) => Outcome = (_, run) => run();
  /** A job sets this while it runs. */
  isLate: Setting['isLate'];
  readonly #state: object;
  #running: Transaction | null = null;
  #catalog = { bytes: undefined as Uint8Array | undefined, decoded: decodeCatalog(undefined) };

  /** `initial` is what `state()` has returned. Throws TypeError. */
  constructor(spec: Spec, initial: object) {
    this.spec = spec;
    this.declarations = declarationsOf(spec, initial);
    this.#state = stateFor(this.declarations, () => {
      if (this.#running !== null) return this.#running;
      throw new Error('the state can be used only until its handler returns');
    });
  }

  /** The same object for as long as the row is the same. */
  catalogOf(view: RowView): Catalog {
    const bytes = view.get(CATALOG);
    if (!isSameBytes(bytes, this.#catalog.bytes))
      this.#catalog = { bytes, decoded: decodeCatalog(bytes) };
    return this.#catalog.decoded;
  }

  /** Throws MemberStopped for a damaged row, whatever the handler makes of that. */
  run(
    task: Task,
    surroundings: Surroundings,
    catalog = this.catalogOf(surroundings.view),
  ): Outcome {
    const { declarations, isLate } = this;
    if (catalog.version > declarations.version) {
      const versions = `version ${declarations.version} met rows of version ${catalog.version}`;
      throw new MemberStopped('NEWER_MACHINE', `a handler of ${versions}: start the later version`);
    }
    const { view, maxBytes, changedIndexes } = surroundings;
    const setting = {
      declarations,
      view,
      catalog,
      mode: task.mode,
      maxBytes,
      changedIndexes,
      isLate,
    };
    return this.around(task, () => this.#transact(task, new Transaction(setting)));
  }

  #transact(task: Task, transaction: Transaction): Outcome {
    this.#running = transaction;
    try {
      if (task.kind !== 'bookkeeping') assertSameKinds(transaction.setting);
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
      // `throw reject(...)` leaves nested functions; only `return` gives the caller its type.
      if (!(thrown instanceof Rejection) || !isAnswered(task)) throw thrown;
      returned = thrown;
    }
    transaction.assertOpen();
    if (!(returned instanceof Promise)) return returned;
    // Whatever it does with the state later throws, and must not end the process.
    returned.catch(() => {});
    throw new TypeError('it returned a promise. Handlers must be synchronous');
  }

  /** Ends the running transaction. A hard stop skips `finally`, so this is called after one too. */
  abort(): void {
    this.#running?.close();
    this.#running = null;
  }
}

/** The data would seem to be gone. */
function assertSameKinds({ declarations, catalog }: Setting): void {
  const name =
    declarations.tables.find(({ name }) => catalog.fields.includes(name))?.name ??
    catalog.tables.find(({ name }) => declarations.fields.includes(name))?.name;
  if (name === undefined) return;
  throw new TypeError(
    `state.${name} cannot change between a table and another field: give the new one another name, and move the data by a command`,
  );
}

const answerFor = (returned: unknown): Answer =>
  returned instanceof BuiltInAnswer ? returned.answer : encodeAnswer(returned);

const isAnswered = ({ kind }: Task): boolean => kind === 'command' || kind === 'query';
