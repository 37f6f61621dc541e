/** Runs a job while a lock is held, and stops it on a signal or when the lock is lost. */
import type { Lock } from '../../../../client/src/index.ts';
import { EXIT, UsageError } from '../../../../support/src/index.ts';
import { note } from '../output.ts';
import { Job } from './job.ts';
import type { StopSignals } from './stop-signals.ts';

/**
 * After the lock is lost, SIGKILL follows SIGTERM after this fraction of the ttl. The client gives
 * up a lock by more than this margin before it can expire in the cluster.
 */
const KILL_AFTER = 1 / 25;
/** Time for a job to handle the terminal's own Ctrl-C before it gets SIGTERM, ms. */
const TERMINAL_DELAY = 1000;
/** Processes that outlive the first one are mentioned after this time, ms. */
const NOTE_DELAY = 1000;

/**
 * Resolves when all processes of the job are gone: to its exit code, or 69 if the lock was lost.
 */
export async function runLocked(
  command: readonly string[],
  lock: Lock,
  ttl: number,
  stop: StopSignals,
): Promise<number> {
  const { job, exitCode } = start(command, lock);
  const timers: NodeJS.Timeout[] = [];
  const after = (delay: number, action: () => void) => timers.push(setTimeout(action, delay));
  const over = new AbortController();
  const on = (signal: AbortSignal, action: () => void) =>
    signal.addEventListener('abort', action, { signal: over.signal });

  on(stop.first, () => {
    const isFromKeys = job.sharesTerminal && ['SIGINT', 'SIGQUIT'].includes(stop.first.reason);
    after(isFromKeys ? TERMINAL_DELAY : 0, () => job.terminate());
    after(TERMINAL_DELAY + NOTE_DELAY, () =>
      note(`holding ${lock.name} until ${command[0]} has ended; a second signal kills it`),
    );
  });
  on(stop.second, () => job.kill());
  on(lock.signal, () => {
    job.terminate();
    after(ttl * KILL_AFTER, () => job.kill());
    note(`${(lock.signal.reason as Error).message}: stopping ${command[0]}`);
  });

  try {
    const code = await exitCode;
    after(NOTE_DELAY, () => {
      const left = job.pids.join(', ');
      if (left !== '') note(`holding ${lock.name} until these processes have ended: ${left}`);
    });
    await job.ended();
    return lock.isHeld ? code : EXIT.refused;
  } finally {
    over.abort();
    timers.forEach(clearTimeout);
  }
}

/** Starts the job. Node throws some spawn errors and emits others; both become a UsageError. */
function start(command: readonly string[], lock: Lock): { job: Job; exitCode: Promise<number> } {
  const refuse = (error: unknown): never => {
    throw new UsageError(`${command[0]} cannot be run: ${(error as Error).message}.`);
  };
  try {
    const job = new Job(command, { ...process.env, SEEDRAFT_LOCK_TOKEN: `${lock.token}` });
    return { job, exitCode: job.exitCode.catch(refuse) };
  } catch (error) {
    return refuse(error);
  }
}
