/** Calls the checks of a run, and knows what is running, so that an exception can be blamed. */
import { type Operation, Rejection, SnapshotError, type Spec, UnstorableError } from '#machine';
import { locationOf, MachineFailure } from '#simulator';
import { restored, type Step, stepText } from '../step.ts';
import type { HookArguments, Hooks, MachineCheck, Thrown } from './hooks.ts';
import { Watch } from './watch.ts';

/** In one step. A timer that stays due runs far more often before the machine gives up. */
const CHECKED_TIMER_RUNS = 1_000;

const NO_SOURCE = {
  deadlineOf: null,
  canReject: false,
  hasTables: false,
  limit: null,
  isMigration: false,
  isRollback: false,
};

/** All methods throw MachineFailure at a finding. */
export class Checker {
  readonly watch = new Watch();
  /** The index in the log that a finding names. */
  index = 0;
  /** The timer that ran last in the current step, if any. */
  timer: string | null = null;
  readonly #checks: readonly MachineCheck[];
  /** Null while a machine starts. */
  #step: Step | null = null;
  #timerRuns = 0;

  constructor(checks: readonly MachineCheck[]) {
    this.#checks = checks;
  }

  call<Hook extends keyof HookArguments>(hook: Hook, given: HookArguments[Hook]): void {
    for (const check of this.#checks) {
      const finding = (check as Hooks)[hook]?.(given);
      if (finding) throw new MachineFailure(this.index, check.id, finding);
    }
  }

  /** Says what runs next: a step, or with null `state()`. */
  begin(step: Step | null, timer: string | null = null): void {
    this.#step = step;
    this.timer = timer;
    this.#timerRuns = 0;
    this.watch.failedTimer = null;
  }

  /** Runs code of the user, and blames what it throws on what has begun. */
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
   * The definition, with `checkState` after each accepted command and each run of a timer. A step
   * can have several of these, and a later one could hide what an earlier one broke.
   */
  withStateChecks(spec: Spec, access: 'copy' | 'in place'): Spec {
    const checkState = (state: object): void => this.checkState(spec, state, access);
    const commands = Array.from(spec.commands, ([name, command]) => {
      const run: Operation['run'] = (state, input, context) => {
        const returned = command.run(state, input, context);
        if (!(returned instanceof Rejection)) checkState(state);
        return returned;
      };
      return [name, { ...command, run }] as const;
    });
    const timers = Array.from(spec.timers, ([name, timer]) => {
      const run: typeof timer.run = (state, context) => {
        this.timer = name;
        timer.run(state, context);
        this.#timerRuns += 1;
        if (this.#timerRuns <= CHECKED_TIMER_RUNS) checkState(state);
      };
      return [name, { ...timer, run }] as const;
    });
    return { ...spec, commands: new Map(commands), timers: new Map(timers) };
  }

  /** Members do not run invariants, so one that sorts a list must get a copy. */
  checkState({ invariants }: Spec, state: object, access: 'copy' | 'in place'): void {
    let given = access === 'copy' ? null : state;
    this.call('onState', {
      operation: this.#running,
      state: () => state,
      invariants: [...invariants.keys()],
      evaluate: (name) => {
        given ??= restored(state);
        try {
          return this.watch.anywhere(`the invariant "${name}"`, () =>
            invariants.get(name)!(given!),
          );
        } catch (thrown) {
          this.blame(`the invariant "${name}" after ${this.#running()}`, thrown);
        }
      },
    });
  }

  readonly #running = (): string => stepText(this.#step, this.timer);
}

/** The machine's own errors say what is wrong, and their place is of no use. */
function userLocationOf(thrown: unknown): string | null {
  if (!(thrown instanceof Error)) return null;
  const frame = /^\s+at .*/m.exec(thrown.stack ?? '')?.[0] ?? '';
  return /packages[/\\]machine[/\\](src|dist)[/\\]/.test(frame) ? null : locationOf(thrown);
}
