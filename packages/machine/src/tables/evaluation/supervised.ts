/**
 * Runs the user's code under the member's timeout, and tells the member how each task has ended.
 */
import { isError } from '../../../../codec/src/index.ts';
import type { Supervisor, TransactionReport } from '../../../../replica/src/index.ts';
import { Rejection } from '../../rejection.ts';
import { decodeKey } from '../rows/keys.ts';
import { describeThrown } from './answers.ts';
import { BuiltInAnswer, type Executor, type Outcome, type Task } from './executor.ts';
import type { FairShare } from './time/fair-share.ts';
import { HeldWork } from './time/held-work.ts';
import { Job, type Timed } from './time/job.ts';
import { Timeouts } from './time/timeouts.ts';

/** The supervisor for use outside a member. It enforces no time limit and reports nothing. */
export const UNSUPERVISED: Supervisor = {
  timeout: Infinity,
  inTime(action) {
    action();
    return true;
  },
  now: () => 0,
  cpuTime: () => 0,
  onTransaction() {},
  onRecovered() {},
  wake() {},
  propose() {},
};

export function errorOf(thrown: unknown, prefix = ''): NonNullable<TransactionReport['error']> {
  const stack = isError(thrown) ? String(thrown.stack) : '';
  return { message: prefix + describeThrown(thrown), frames: stack.match(/^ +at .*/gm) ?? [] };
}

export class Supervised {
  readonly executor: Executor;
  supervisor = UNSUPERVISED;
  readonly held = new HeldWork(() => this.supervisor);
  readonly #clearCaches: () => void;
  readonly #timeouts = new Timeouts(this.held);

  constructor(executor: Executor, clearCaches: () => void) {
    this.executor = executor;
    this.#clearCaches = clearCaches;
  }

  /**
   * Returns null if `work` has returned. After a timeout it returns the failure of the task that
   * was running, and the caller may keep only the results of the tasks that had ended.
   */
  runJob(budget: number, share: FairShare | null, work: (job: Job) => void): Timed | null {
    const job = new Job(this.supervisor, this.#timeouts, budget);
    const isStopped = !job.perform(this.executor, work);
    if (isStopped) {
      // A hard stop skips `finally`, and can strike in the middle of an update of a cache.
      this.executor.abort();
      this.#clearCaches();
      this.supervisor.onHardStop?.(job.runningTask);
    }
    return job.end(isStopped, share);
  }

  report(
    { kind, name, subject }: Task,
    { returned, failure }: Outcome,
    milliseconds: number,
  ): void {
    if (returned instanceof BuiltInAnswer || failure?.kind === 'postponed') return;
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
    const hasRow = typeof subject === 'string' && kind !== 'command' && kind !== 'query';
    const row = hasRow ? JSON.stringify(decodeKey(subject)) : undefined;
    const error = errorOf(thrown, hasRow ? `the row ${row}: ` : '');
    this.supervisor.onTransaction({ kind, name, milliseconds, outcome: 'failed', error, row });
  }

  recovered({ kind, name }: Pick<Task, 'kind' | 'name'>): void {
    this.supervisor.onRecovered(kind === 'deadline' ? 'timer' : kind, name);
  }
}
