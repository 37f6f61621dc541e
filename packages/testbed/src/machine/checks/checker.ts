/** Calls the checks of a run. It tracks which handler is running, to attribute exceptions to it. */

import { HeldFinding, locationOf, MachineFailure } from '../../../../../sim/src/index.ts';
import { ownPath, parseFrame } from '../../../../basics/src/index.ts';
import { isError } from '../../../../codec/src/index.ts';
import {
  type Operation,
  Rejection,
  SnapshotError,
  type Spec,
  UnstorableError,
} from '../../../../machine/src/index.ts';
import { type MachineStep, restored, stepText } from '../step.ts';
import { MACHINE_CHECKS } from './checks.ts';
import type { HookArguments, Hooks, Thrown } from './hooks.ts';
import type { CheckedKind } from './kinds.ts';
import { Watch } from './watch.ts';

/** At most this many timer runs per step are checked, since a stuck timer runs far more often. */
const CHECKED_TIMER_RUNS = 1_000;

const NO_SOURCE = {
  deadlineOf: null,
  canReject: false,
  limit: null,
  isMigration: false,
  isRollback: false,
};

/** All methods throw MachineFailure when a check fails. */
export class Checker {
  readonly watch = new Watch();
  /** The log index to report in a finding. */
  index = 0;
  /** The timer that ran last in the current step, if any. */
  timer: string | null = null;
  readonly #kind: CheckedKind;
  /** The current step, or null while a machine is being created. */
  #step: MachineStep | null = null;
  #timerRuns = 0;
  readonly #held = new HeldFinding();
  #isTogether = false;
  /** The user's invariant or rule that is being checked. */
  #rule: string | undefined;
  /** Whether `#held` had a finding, not yet thrown, after the last `checkState` of this step. */
  #isBroken = false;

  constructor(kind: CheckedKind) {
    this.#kind = kind;
  }

  call<Hook extends keyof HookArguments>(hook: Hook, given: HookArguments[Hook]): void {
    // Do not report a mismatch if the machine was already found to keep state in module variables,
    // since that state causes the mismatch.
    if (hook === 'onMismatch' && this.#held.finding?.check === 'MACHINE.module-state') return;
    for (const check of MACHINE_CHECKS) {
      const finding = (check as Hooks)[hook]?.(given, this.#kind);
      if (!finding) continue;
      const failure = new MachineFailure(this.index, check.id, finding);
      // The checks of `onThrow` and `onMismatch` are alternative explanations of one failure, so
      // only the first match counts.
      if (hook === 'onThrow') throw failure;
      this.#held.hold(failure, this.#rule);
      if (hook === 'onMismatch') break;
    }
    if (!this.#isTogether) this.#held.release();
  }

  /**
   * Runs the checks of one step. A finding that the config lists as `known` is thrown only after
   * the remaining checks and `postponed` have run. `postponed` runs the checks that would normally
   * wait for a later step.
   */
  together(checks: () => void, postponed?: () => void): void {
    const isNested = this.#isTogether;
    this.#isTogether = true;
    try {
      this.#held.attempt(checks);
      if (postponed !== undefined && this.#held.finding !== null) this.#held.attempt(postponed);
    } finally {
      this.#isTogether = isNested;
    }
    if (!isNested) this.#held.release();
  }

  /** Whether the current step has a `known` finding, which will be thrown when the step ends. */
  get holdsFinding(): boolean {
    return this.#held.finding !== null;
  }

  /**
   * Checks each of the user's invariants or rules. If one fails with a bug that the config lists as
   * `known`, the rest are still checked, and a cluster's run goes on without that one.
   */
  each(names: Iterable<string>, check: (name: string) => void): void {
    this.together(() => {
      try {
        for (const name of names) {
          this.#rule = name;
          this.#held.attempt(() => check(name), name);
        }
      } finally {
        this.#rule = undefined;
      }
    });
  }

  /** Declares which step runs next. Null stands for `state()`. */
  begin(step: MachineStep | null, timer: string | null = null): void {
    this.#step = step;
    this.timer = timer;
    this.#timerRuns = 0;
    this.watch.failedTimer = null;
    this.#isBroken = false;
  }

  /** Runs user code, and attributes any exception to the step given to `begin`. */
  guarded<T>(action: () => T, isEarlier = false): T {
    try {
      return action();
    } catch (thrown) {
      if (thrown instanceof MachineFailure) throw thrown;
      const step = this.#step;
      this.blame(this.#running() + (isEarlier ? ' of the earlier version' : ''), thrown, {
        deadlineOf: this.watch.failedTimer,
        canReject: this.timer === null && step !== null && step.kind !== 'timers',
      });
    }
  }

  blame(operation: string, thrown: unknown, source: Partial<Thrown> = {}): never {
    this.call('onThrow', {
      thrown,
      operation,
      location: userLocationOf(thrown),
      unstorable: thrown instanceof UnstorableError ? thrown.path : null,
      isUnreadable: thrown instanceof SnapshotError,
      ...NO_SOURCE,
      ...source,
    });
    throw thrown;
  }

  /**
   * Wraps a definition so that `checkState` runs after each accepted command and each run of a
   * timer. One step can contain several of these, and a later one could repair what an earlier one
   * broke.
   */
  withStateChecks(spec: Spec, access: 'copy' | 'in place'): Spec {
    const checkState = (state: object): void => this.checkState(spec, state, access);
    const commands = Array.from(spec.commands, ([name, command]) => {
      const run: Operation['run'] = (state, input, context) => {
        if (this.#isBroken) this.#held.release();
        const returned = command.run(state, input, context);
        if (!(returned instanceof Rejection)) checkState(state);
        return returned;
      };
      return [name, { ...command, run }] as const;
    });
    const timers = Array.from(spec.timers, ([name, timer]) => {
      const run: typeof timer.run = (state, context) => {
        // If an invariant is already broken, throw that failure now, so that this timer is not
        // blamed for it.
        if (this.#isBroken) this.#held.release();
        this.timer = name;
        timer.run(state, context);
        this.#timerRuns += 1;
        if (this.#timerRuns <= CHECKED_TIMER_RUNS) checkState(state);
      };
      return [name, { ...timer, run }] as const;
    });
    return { ...spec, commands: new Map(commands), timers: new Map(timers) };
  }

  /**
   * Invariants may mutate the state, as by sorting a list. Members never run them, hence `copy`.
   */
  checkState({ invariants }: Spec, state: object, access: 'copy' | 'in place'): void {
    let given = access === 'copy' ? null : state;
    this.each(invariants.keys(), (name) =>
      this.call('onState', {
        operation: this.#running,
        state: () => state,
        invariant: name,
        evaluate: () => {
          given ??= restored(state);
          try {
            return this.watch.anywhere(`the invariant "${name}"`, () =>
              invariants.get(name)!(given!),
            );
          } catch (thrown) {
            this.blame(`the invariant "${name}" after ${this.#running()}`, thrown);
          }
        },
      }),
    );
    this.#isBroken = this.#held.finding !== null;
  }

  readonly #running = (): string => stepText(this.#step, this.timer);
}

/** Returns null for seedraft's own errors, whose source location would not help the user. */
function userLocationOf(thrown: unknown): string | null {
  if (!isError(thrown)) return null;
  const [top = ''] = /^\s+at .*/m.exec(thrown.stack ?? '') ?? [];
  const isOfEngine = ownPath(parseFrame(top)?.file ?? '')?.startsWith('packages/machine/');
  return isOfEngine ? null : locationOf(thrown);
}
