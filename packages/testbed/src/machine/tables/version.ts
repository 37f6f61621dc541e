/** One version of a definition with tables, run with the simulated clock and seeded randomness. */

import {
  AmbientAccess,
  type ClockReading,
  FIRST_DATE,
  failingIfRefused,
  withSubstitutes,
} from '../../../../../sim/src/index.ts';
import {
  callTask,
  Executor,
  failed,
  type Outcome,
  Rejection,
  type Request,
  type RowView,
  type Spec,
  Table,
  type Task,
  type Transaction,
  type Tuning,
} from '../../../../machine/src/index.ts';
import type { Watch } from '../checks/watch.ts';
import type { DrawnEffects } from './endings.ts';
import { clocksAt, type Seed, seeded } from './seeded.ts';

/** Everything besides the rows on which the outcome of a task depends. */
export interface Conditions {
  readonly seed: Seed;
  readonly maxBytes: number;
  readonly changedIndexes: ReadonlySet<string>;
  /** This is called when the task uses the clock or randomness. */
  readonly onAmbient?: () => void;
  /**
   * Returns the clock values for the task's first execution; repeats take them from `seed`. By
   * default, the clocks show the task's `time`.
   */
  readonly clocks?: () => ClockReading;
}

export const NO_CONDITIONS: Conditions = {
  seed: [0, 0],
  maxBytes: Infinity,
  changedIndexes: new Set(),
};

/** Rows, with the version that runs on them and the current date. */
export interface VersionedRows {
  readonly version: Version;
  readonly rows: RowView;
  readonly time: number;
}

/** Matches calls of the synchronous password functions of bcrypt and argon2. */
const BLOCKING_CALL = /\b(hashSync|compareSync|verifySync)\)?\(/;
const SEEDED: ReadonlySet<Task['kind']> = new Set(['command', 'query', 'timer']);

export class Version {
  readonly spec: Spec;
  readonly isEarlier: boolean;
  readonly effects: DrawnEffects;
  readonly tuning: Tuning;
  /** Whether an invariant, a rule or other code that inspects rows has read the clock. */
  inspectsClock = false;
  readonly #inspecting: Conditions = {
    ...NO_CONDITIONS,
    onAmbient: () => {
      this.inspectsClock = true;
    },
  };
  /** For each operation, the blocking library function that appears in its source. */
  readonly #blocking = new Map<string, string>();
  readonly #watch: Watch;
  #executor: Executor | undefined;
  #second: Executor | undefined;

  constructor(spec: Spec, isEarlier: boolean, watch: Watch, effects: DrawnEffects, tuning: Tuning) {
    const migrations = Array.from(spec.migrations, ([name, one]) => [name, pure(one)] as const);
    const state = (): object =>
      watch.anywhere('state()', () =>
        withPureIndexes(
          withSubstitutes(
            seeded(NO_CONDITIONS.seed, () => clocksAt(FIRST_DATE)),
            spec.state,
          ),
        ),
      );
    this.spec = { ...spec, state, migrations: new Map(migrations) };
    this.isEarlier = isEarlier;
    this.effects = effects;
    this.tuning = tuning;
    this.#watch = watch;
    for (const [f, { run }] of [...spec.commands, ...spec.queries]) {
      const [, called] = BLOCKING_CALL.exec(String(run)) ?? [];
      if (called !== undefined) this.#blocking.set(f, `${called}()`);
    }
  }

  /**
   * The executor for the simulator's own checks and dry runs. Simulated leaders do not use it; each
   * has a separate one.
   */
  get executor(): Executor {
    this.#executor ??= new Executor(this.spec, this.spec.state(), this.tuning);
    return this.#executor;
  }

  /** Every task runs through this, on a member and in the reference. */
  around(
    task: Task,
    seed: Seed,
    run: Parameters<Executor['around']>[1],
    { onAmbient, clocks = () => clocksAt(task.time) }: Partial<Conditions> = {},
  ): Outcome {
    const isSeeded = SEEDED.has(task.kind) || (task.kind === 'bookkeeping' && task.name === 'salt');
    const substitutes = isSeeded ? seeded(seed, clocks, onAmbient) : null;
    const handler =
      task.mode === 'inspect'
        ? task.name
        : task.kind === 'deadline'
          ? `at() of the timer ${task.name}`
          : `the ${task.kind} ${task.name}`;
    const called = this.#blocking.get(task.name);
    if (called !== undefined && substitutes !== null) this.#watch.noteBlocking(handler, called);
    let transaction: Transaction | undefined;
    const onBegin = (begun: Transaction): void => {
      transaction = begun;
    };
    // Only a leader's own run is judged, and not its repetitions by `run`. A bug of the earlier
    // version is no finding, since the current one may be its fix.
    const held = ({ failure }: Outcome): unknown[] | null => {
      if (transaction === undefined || failure !== null || this.isEarlier) return null;
      return task.mode === 'write' ? transaction.objects : [];
    };
    return this.#watch.anywhere(
      handler,
      () => withSubstitutes(substitutes, () => unlessRefused(() => run(onBegin))),
      held,
    );
  }

  run(task: Task, view: RowView, conditions: Conditions): Outcome {
    const { seed, maxBytes, changedIndexes } = conditions;
    const run = (): Outcome => this.executor.run(task, { view, maxBytes, changedIndexes });
    return this.around(task, seed, run, conditions);
  }

  /**
   * Reads the rows as a query does, but without its limits. `name` labels the reader in messages.
   */
  inspect(name: string, view: RowView, time: number, run: Task['run']): Outcome {
    let returned: unknown;
    // The result bypasses the task's answer, so it does not have to be storable.
    const read: Task['run'] = (...given) => {
      returned = run(...given);
    };
    const task: Task = { kind: 'query', name, time, mode: 'inspect', run: read };
    const outcome = this.run(task, view, this.#inspecting);
    return { ...outcome, returned };
  }

  /** Like `inspect`, but it returns or throws what `read` does. */
  read<T>(name: string, view: RowView, time: number, read: (state: object) => T): T {
    const { failure, returned } = this.inspect(name, view, time, (state) => read(state));
    if (failure !== null) throw failure.thrown;
    return returned as T;
  }

  /** Tries a command or query without keeping its changes, and returns whether it was rejected. */
  rejects(request: Request, caller: Uint8Array | undefined, view: RowView, time: number): boolean {
    const kind = this.spec.commands.has(request[0]) ? 'command' : 'query';
    const task = callTask(this.spec, kind, caller ? { call: request, caller } : request, { time });
    const { returned, failure } = this.run(task, view, NO_CONDITIONS);
    return (failure?.thrown ?? returned) instanceof Rejection;
  }

  /**
   * Reads other rows during `inspect`, which takes a second executor. Throws what `read` throws.
   */
  inspectOther(view: RowView, read: (state: object) => unknown): unknown {
    this.#second ??= new Executor(this.spec, this.spec.state());
    const task: Task = { kind: 'deadline', name: '', time: 0, mode: 'inspect', run: read };
    const { maxBytes, changedIndexes } = NO_CONDITIONS;
    const { failure, returned } = this.#second.run(task, { view, maxBytes, changedIndexes });
    if (failure !== null) throw failure.thrown;
    return returned;
  }
}

/** A task fails if the simulator has refused one of its calls, also if it has caught the error. */
function unlessRefused(run: () => Outcome): Outcome {
  try {
    return failingIfRefused(run);
  } catch (thrown) {
    if (thrown instanceof AmbientAccess) return failed(thrown);
    throw thrown;
  }
}

/** Denies a function the clock and randomness, even when it runs inside a handler that has them. */
function pure<Given extends unknown[]>(run: (...given: Given) => unknown): typeof run {
  return (...given) => withSubstitutes(null, () => run(...given));
}

/** This avoids wrapping a table twice, which would happen if it is declared outside `state()`. */
const watched = new WeakSet<object>();

function withPureIndexes(state: object): object {
  for (const table of Object.values(state)) {
    if (!(table instanceof Table) || watched.has(table)) continue;
    watched.add(table);
    for (const [at, index] of table.indexes.entries())
      table.indexes[at] = { ...index, keyOf: pure(index.keyOf), sourceHash: undefined };
  }
  return state;
}
