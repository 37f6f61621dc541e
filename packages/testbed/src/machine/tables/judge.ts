/**
 * Reports the transactions of a definition with tables to the checks in ../checks/checks.ts. Both
 * `TableReference`, in a cluster, and `Runner`, without one, use it.
 */

import { type Difference, firstDifferingPart, shown } from '../../../../../sim/src/index.ts';
import {
  answerOf,
  DueTimers,
  decodeAnswer,
  type Failure,
  FIELDS,
  layoutOf,
  type Outcome,
  Rejection,
  type RowView,
  STAYS_DUE,
  type Task,
  type Write,
} from '../../../../machine/src/index.ts';
import { BuiltInChanged } from '../checks/built-ins.ts';
import type { Checker } from '../checks/checker.ts';
import { RESULT, type ReferenceStep } from '../checks/hooks.ts';
import { LateCallback } from '../checks/promises.ts';
import { showReturned } from '../view.ts';
import type { RunParts } from './application.ts';
import { hasRefusedResult } from './harsh-effects.ts';
import { misindexed } from './indexes.ts';
import { blameLibrary } from './library-state.ts';
import { readLast } from './read-last.ts';
import { type CommittedRows, stateOf } from './rows.ts';
import { isSameAnswer, isSameWrites } from './same.ts';
import { hadNoTime } from './slow-handlers.ts';
import type { ListedRows } from './sorted-rows.ts';
import { type CommittedStep, evaluateRule, hasRunHandler } from './step-rules.ts';
import { isHeldBack, isOfOtherVersion, named, taskText } from './tasks.ts';
import type { Conditions, Version } from './version.ts';

/** A task that a member has run. */
export interface Ran extends Conditions {
  readonly task: Task;
  readonly outcome: Outcome;
  /** The task was held back or timed out, so there is no complete run to repeat. */
  readonly hadNoTime?: true;
}

/** Our own tests mark an exception with this symbol if it must not end the run. */
const EXPECTED = Symbol.for('seedraft.expected');
/** This exceeds the number of rows that a run writes, all of which may share one deadline. */
const MAX_RUNS_AT_ONE_TIME = 10_000;

/** All methods throw MachineFailure when a check fails. */
export class Judge {
  readonly #parts: RunParts;
  readonly #checker: Checker;
  /** For each stored table, its name in the state. */
  readonly #tables: Map<string, string>;
  readonly #dueTimers = new DueTimers();
  /** The versions that have written rows. */
  readonly #writers: Set<Version>;
  /** The invariants and handlers that already fail in the earlier version, without any upgrade. */
  readonly #known: Set<string>;

  /** If `from` is given, the new judge is a copy of it, for a checkpoint. */
  constructor(parts: RunParts, from?: Judge) {
    this.#parts = parts;
    this.#checker = parts.checker;
    this.#tables = new Map(from ? from.#tables : []);
    this.#writers = new Set(from ? from.#writers : []);
    this.#known = new Set(from ? from.#known : []);
  }

  /** Creates the machine of a member, which calls `state()`. */
  start<Machine>(version: Version, create: () => Machine): Machine {
    try {
      for (const { name, property } of version.executor.declarations.tables)
        if (!version.isEarlier || !this.#tables.has(name)) this.#tables.set(name, property);
      return create();
    } catch (thrown) {
      return this.#checker.blame(named('state()', version), thrown);
    }
  }

  guarded(task: Task, run: () => Outcome): Outcome {
    try {
      return run();
    } catch (thrown) {
      if (!(thrown instanceof BuiltInChanged || thrown instanceof LateCallback)) throw thrown;
      return this.#checker.blame(taskText(task), thrown);
    }
  }

  noteWriter(version: Version, { kind }: Task): void {
    if (kind !== 'catalog') this.#writers.add(version);
  }

  /** Whether a version lacks a timer of the current one, which a model then must not run. */
  lacksTimers({ spec, isEarlier }: Version): boolean {
    return (
      isEarlier &&
      [...this.#parts.current.spec.timers.keys()].some((name) => !spec.timers.has(name))
    );
  }

  stateOf(rows: ListedRows): object {
    const prefixes = [FIELDS, ...[...this.#tables.keys()].map((name) => layoutOf(name).rows)];
    return stateOf(
      [...this.#tables],
      prefixes.flatMap((prefix) => rows.list(prefix)),
    );
  }

  /** The state from which inputs are drawn, until the next write. */
  pickableStateOf(rows: CommittedRows): object {
    return rows.pickableState([...this.#tables]);
  }

  /** Reports the failure of a task, unless it is an ordinary answer. */
  checkFailure(
    version: Version,
    task: Task,
    failure: Failure,
    previous = (): string => 'state()',
  ): void {
    const { kind, name } = task;
    const { thrown } = failure;
    const isCall = kind === 'command' || kind === 'query';
    const limit =
      thrown instanceof Rejection && thrown.code === 'LIMIT_EXCEEDED'
        ? String(thrown.details)
        : null;
    const isOrdinary =
      failure.kind !== 'error' ||
      hadNoTime(thrown) ||
      isHeldBack(thrown) ||
      isOfOtherVersion(version, task) ||
      hasRefusedResult(task) ||
      (isCall && thrown instanceof Rejection && limit === null);
    if (isOrdinary || (thrown as Record<symbol, unknown> | null)?.[EXPECTED] === true) return;

    const { current } = this.#parts;
    const isRollback =
      version.isEarlier && this.#writers.has(current) && !this.#known.has(`${kind} ${name}`);
    if (version.isEarlier && !isRollback) {
      this.#excuse(
        `${kind} ${name}`,
        `${kind === 'deadline' ? 'the timer' : `the ${kind}`} ${name} fails in the earlier version`,
      );
      return;
    }
    const error =
      thrown instanceof Rejection
        ? Object.assign(new Error(String(thrown.details)), { name: thrown.code, stack: '' })
        : thrown;
    this.#checker.blame(kind === 'deadline' ? previous() : named(taskText(task), version), error, {
      deadlineOf: kind === 'deadline' ? name : null,
      canReject: isCall,
      limit,
      isMigration: kind === 'dry run' || kind === 'migration',
      isRollback,
    });
  }

  /** A bug of the earlier version is only a warning, since the current version may be its fix. */
  #excuse(key: string, warning: string): void {
    this.#known.add(key);
    this.#checker.watch.warn(key, () => warning);
  }

  isExcused({ isEarlier }: Version, { kind, name }: Task, { failure }: Outcome): boolean {
    return failure !== null && isEarlier && this.#known.has(`${kind} ${name}`);
  }

  /** Runs a task again on the rows that it should have seen, and compares the outcomes. */
  repeat(version: Version, ran: Ran, view: RowView): ReferenceStep {
    const { task } = ran;
    const take = (): Outcome => this.guarded(task, () => version.run(task, view, ran));
    const outcome = take();
    const operation = (): string => named(taskText(task), version);
    const repeat = (): Difference | null => this.#difference(view, outcome, take());
    const start = {
      operation,
      repeat,
      usesHost: false,
      difference: null,
      isShared: false,
      isEarlier: false,
    };
    const kind = task.kind === 'command' || task.kind === 'query' ? task.kind : 'timers';
    const cause = (): string | null => blameLibrary(take);
    const reference: ReferenceStep = {
      kind,
      operation,
      repeat,
      cause,
      usesHost: false,
      restart: () => start,
    };

    const difference = this.#difference(view, outcome, ran.outcome);
    if (difference === null) return reference;
    const isDuplicateKey = [outcome, ran.outcome].some(
      ({ failure }) =>
        failure?.thrown instanceof Rejection && failure.thrown.code === 'DUPLICATE_KEY',
    );
    this.#checker.call('onMismatch', {
      reference,
      difference,
      isEarlier: false,
      isReordered: false,
      isDuplicateKey,
    });
    return reference;
  }

  #difference(view: RowView, expected: Outcome, actual: Outcome): Difference | null {
    const [one, other] = [resultOf(expected), resultOf(actual)];
    if (!isSameAnswer(one, other)) {
      const [first, second] = [one, other].map((answer) =>
        Array.isArray(answer) ? showReturned(decodeAnswer(answer)) : shown(answer),
      );
      return { path: RESULT, expected: first!, actual: second! };
    }
    if (isSameWrites(expected.writes, actual.writes)) return null;
    // A row that only one of the two runs wrote or deleted keeps its old value in the other run.
    const unwritten = [...expected.writes, ...actual.writes].map(
      ([name]): Write => [name, view.get(name) ?? null],
    );
    const [before, after] = [expected, actual].map(({ writes }) =>
      stateOf([...this.#tables], new Map([...unwritten, ...writes])),
    );
    if (shown(before, Infinity) !== shown(after, Infinity))
      return firstDifferingPart('state', before, after);
    const names = ({ writes }: Outcome): string => shown(writes.map(([name]) => name));
    return { path: 'the list of written rows', expected: names(expected), actual: names(actual) };
  }

  /**
   * Detects a timer that stays due. The leader's own limit is too high for a simulation to reach.
   */
  checkTimer(version: Version, task: Task, outcome: Outcome): void {
    if (this.#dueTimers.note(task, outcome, task.time) <= MAX_RUNS_AT_ONE_TIME) return;
    const thrown = new Error(STAYS_DUE);
    this.checkFailure(version, { ...task, kind: 'timer' }, { kind: 'error', thrown });
  }

  /** Whether a timer has run so often for one deadline that it may stay due forever. */
  get hasStuckTimer(): boolean {
    return this.#dueTimers
      .counts()
      .some((runs) => runs > MAX_RUNS_AT_ONE_TIME / 10 && runs <= MAX_RUNS_AT_ONE_TIME);
  }

  /** `rowsFor` may return null for an invariant that need not run. */
  checkState(
    writer: Version,
    rows: ListedRows,
    date: number,
    operation: () => string,
    rowsFor = (_invariant: string): RowView | null => rows,
  ): void {
    const { current } = this.#parts;
    const evaluate = (version: Version, name: string, view: RowView): Outcome =>
      version.inspect(`the invariant "${name}"`, view, date, version.spec.invariants.get(name)!);
    const checkedOf = ({ spec }: Version): string[] =>
      [...spec.invariants.keys()].filter((name) => !this.#known.has(`invariant ${name}`));

    for (const name of writer.isEarlier ? checkedOf(writer) : []) {
      const { failure, returned } = evaluate(writer, name, rows);
      if (returned || failure !== null || this.#writers.has(current)) continue;
      this.#excuse(
        `invariant ${name}`,
        `the earlier version breaks its own invariant "${name}", which is then not checked`,
      );
    }
    // Until the version switch, the rows do not have the shape that the current invariants expect.
    if (writer.spec.version !== current.spec.version) return;

    this.#checker.each(checkedOf(current), (name) =>
      this.#checker.call('onState', {
        operation,
        state: () => this.stateOf(rows),
        invariant: name,
        readLast: () => readLast(current, name, rows, date, this.stateOf(rows)),
        evaluate: () => {
          const view = rowsFor(name);
          const subject = (): string => `the invariant "${name}" after ${operation()}`;
          return view === null || this.#returnedBy(evaluate(current, name, view), subject);
        },
      }),
    );
  }

  /** Rules and `sometimes` see only the steps in which a handler of the current version has run. */
  checkStep(version: Version, step: CommittedStep): void {
    const { rules, sometimes, progress } = this.#parts;
    if (rules.size + sometimes.size === 0 || version.isEarlier || !hasRunHandler(version, step))
      return;
    const { task, outcome } = step;
    const operation = (): string => taskText(task);
    this.#checker.each(rules.keys(), (name) =>
      this.#checker.call('onStep', {
        operation,
        answer: () =>
          task.kind === 'timer' ? null : showReturned(decodeAnswer(answerOf(outcome))),
        rule: name,
        evaluate: () =>
          this.#returnedBy(
            evaluateRule(version, name, rules.get(name)!, step),
            () => `the rule "${name}" for ${operation()}`,
          ),
      }),
    );
    this.#checker.each(sometimes.keys(), (name) => {
      const evaluated = evaluateRule(version, name, sometimes.get(name)!, step);
      // Unlike a rule, a moment does not hold merely because an index is not built yet.
      if (evaluated.failure?.kind === 'index not built') return;
      if (this.#returnedBy(evaluated, () => `the moment "${name}" for ${operation()}`))
        progress.reached(name);
    });
  }

  #returnedBy({ failure, returned }: Outcome, subject: () => string): unknown {
    if (failure === null) return returned;
    if (failure.kind === 'index not built') return true;
    return this.#checker.blame(subject(), failure.thrown);
  }

  /** Recomputes the index entries of the named rows, or of all rows if `names` is null. */
  checkRows(
    version: Version,
    rows: ListedRows,
    date: number,
    operation: () => string,
    names: readonly string[] | null,
  ): void {
    if (names?.length === 0) return;
    // A pause can defer the version switch to a later entry. All rows are checked at that entry.
    if (version.executor.catalogOf(rows).version < version.spec.version) return;
    const { current } = this.#parts;
    this.#checker.call('onRows', {
      operation,
      isRedeployed: [...this.#writers].some(
        (one) => one !== version && one.spec.version === current.spec.version,
      ),
      misindexed: () => {
        // An exception from `migrate` is ignored here, since the migration reports it.
        const { returned } = version.inspect('the function of an index', rows, date, (state) =>
          misindexed(version, rows, names, state),
        );
        return (returned as ReturnType<typeof misindexed> | undefined) ?? null;
      },
    });
  }
}

/** An answer, or the deadline of a timer. */
const resultOf = (outcome: Outcome): unknown =>
  (outcome.failure ?? outcome.answer)
    ? answerOf(outcome)
    : typeof outcome.returned === 'number'
      ? outcome.returned
      : null;
