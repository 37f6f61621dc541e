/**
 * Runs the user's code under the member's timeout, and tells the member how each task has ended.
 */
import type { Supervisor, TransactionReport } from 'seedraft/replica';
import { Rejection } from '../../rejection.ts';
import { decodeKey } from '../rows/keys.ts';
import { exceeded, SMALLER_STEPS } from '../transactions/limits.ts';
import { describeThrown } from './answers.ts';
import { BuiltInAnswer, type Executor, failed, type Outcome, type Task } from './executor.ts';

/** In the simulator and in tools nothing is timed. */
export const UNSUPERVISED: Supervisor = {
  timeout: Infinity,
  inTime(action) {
    action();
    return true;
  },
  now: () => 0,
  onTransaction() {},
  onRecovered() {},
  wake() {},
  propose() {},
};

export function errorOf(thrown: unknown, prefix = ''): NonNullable<TransactionReport['error']> {
  const stack = thrown instanceof Error ? String(thrown.stack) : '';
  return { message: prefix + describeThrown(thrown), frames: stack.match(/^ +at .*/gm) ?? [] };
}

export class Supervised {
  readonly executor: Executor;
  supervisor = UNSUPERVISED;
  readonly #clearCaches: () => void;

  constructor(executor: Executor, clearCaches: () => void) {
    this.executor = executor;
    this.#clearCaches = clearCaches;
  }

  /** A timeout skips `finally`, and can strike in the middle of an update of a cache. */
  inTime(action: () => void): boolean {
    if (this.supervisor.inTime(action)) return true;
    this.executor.abort();
    this.#clearCaches();
    return false;
  }

  /** Gives one task the whole time. */
  alone(run: () => Outcome): Outcome {
    let outcome: Outcome | undefined;
    const isInTime = this.inTime(() => {
      outcome = run();
    });
    const { timeout } = this.supervisor;
    return isInTime
      ? outcome!
      : failed(exceeded(`it has not returned within ${timeout} ms. ${SMALLER_STEPS}`));
  }

  report(
    { kind, name, subject }: Task,
    { returned, failure }: Outcome,
    milliseconds: number,
  ): void {
    if (returned instanceof BuiltInAnswer) return;
    if (failure === null) {
      const outcome = returned instanceof Rejection ? 'rejected' : 'ok';
      this.supervisor.onTransaction({ kind, name, milliseconds, outcome });
      return;
    }

    const { thrown } = failure;
    const isCallersFault =
      kind === 'command' && thrown instanceof Rejection && thrown.code !== 'LIMIT_EXCEEDED';
    if (isCallersFault) {
      this.supervisor.onTransaction({ kind, name, milliseconds, outcome: 'rejected' });
      return;
    }
    const row =
      typeof subject === 'string' && kind !== 'command' && kind !== 'query'
        ? `the row ${JSON.stringify(decodeKey(subject))}: `
        : '';
    const error = errorOf(thrown, row);
    this.supervisor.onTransaction({ kind, name, milliseconds, outcome: 'failed', error });
  }

  recovered({ kind, name }: Pick<Task, 'kind' | 'name'>): void {
    this.supervisor.onRecovered(kind === 'deadline' ? 'timer' : kind, name);
  }
}
