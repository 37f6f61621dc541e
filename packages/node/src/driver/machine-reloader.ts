/**
 * A hard stop skips `finally` blocks, so it can leave any module of a definition half updated, and
 * correct code would then store wrong rows. This gives the machine freshly evaluated modules, or
 * else tells the operator that the member needs a restart.
 */
import { messageOf } from '../../../codec/src/index.ts';
import type { Evaluation, StateMachine } from '../../../replica/src/index.ts';
import type { HostClock } from '../runtime/clock.ts';
import type { EventLog } from '../runtime/events.ts';
import type { Problems } from '../runtime/problems.ts';
import { type TimeLimit, timeLimit } from '../runtime/time-limit.ts';
import { describeError } from '../runtime/user-code.ts';
import type { NodeOptions } from '../settings/options.ts';

/** The stop has blocked the member, so it gets these ms for heartbeats before a load blocks it. */
const HEARTBEAT_PAUSE_MS = 5;
/** Calls wait for at most this many ms. The manual's page on tables states it. */
const TIMEOUT_MS = 5000;
/** The timeout is counted in steps, so that a pause of the host uses up only one of them. */
const TIMEOUT_STEPS = 10;
const TOO_SLOW = `reloading them has taken more than ${TIMEOUT_MS / 1000} s`;

export interface ReloaderContext {
  readonly options: Pick<NodeOptions, 'codeTracer' | 'reloadMachine' | 'isDev'>;
  readonly clock: HostClock;
  readonly problems: Problems;
  readonly log: EventLog;
}

export class MachineReloader {
  /** See `Supervisor.reloading`. */
  pending: Promise<void> | null = null;
  readonly #machine: Evaluation;
  readonly #context: ReloaderContext;
  #limit: TimeLimit | undefined;
  /** A load goes on after its timeout, and its modules are still used if it ends. */
  #isLoading = false;

  constructor(machine: Evaluation, context: ReloaderContext) {
    this.#machine = machine;
    this.#context = context;
  }

  begin(): void {
    const { reloadMachine } = this.#context.options;
    if (reloadMachine === undefined)
      this.#needsRestart('only `serve` and `dev` with `--after-hard-stop reload` reload them');
    else if (!this.#isLoading) this.pending = this.#waitFor(this.#load(reloadMachine));
  }

  async #waitFor(load: Promise<void>): Promise<void> {
    for (let step = 0; step < TIMEOUT_STEPS && this.#isLoading; step += 1)
      await this.#context.clock.waitFor(load, TIMEOUT_MS / TIMEOUT_STEPS);
    if (this.#isLoading) this.#needsRestart(TOO_SLOW);
    this.pending = null;
  }

  async #load(reload: () => Promise<StateMachine>): Promise<void> {
    const { clock, problems, log } = this.#context;
    this.#isLoading = true;
    try {
      await new Promise<void>((resolve) => clock.after(HEARTBEAT_PAUSE_MS, resolve));
      this.#machine.replaceCode(await this.#inTime(reload));
      problems.clear('RESTART_NEEDED', '');
    } catch (thrown) {
      // The error may quote a secret, and problems are shown to anyone.
      const error = {
        message: messageOf(thrown),
        frames: [],
      };
      log({
        type: 'MachineFailed',
        sentence: describeError('Reloading the state machine has failed', error),
      });
      this.#needsRestart("reloading them has failed (see the error in this member's log)");
    } finally {
      this.#isLoading = false;
    }
  }

  /** Limits the synchronous part of a load, during which no timer can fire. */
  #inTime(reload: () => Promise<StateMachine>, mayRetry = true): Promise<StateMachine> {
    this.#limit ??= timeLimit(TIMEOUT_MS);
    const cpuTime = this.#limit.cpuTime();
    let loaded!: Promise<StateMachine>;
    const isInTime = this.#limit.inTime(() => {
      loaded = reload();
    });
    if (isInTime) return loaded;
    this.#context.options.codeTracer?.leave();
    const wasPaused = this.#limit.cpuTime() - cpuTime < TIMEOUT_MS / 2;
    if (wasPaused && mayRetry) return this.#inTime(reload, false);
    throw new Error(
      `the top-level code of the state machine's files has not finished within ${TIMEOUT_MS / 1000} s`,
    );
  }

  #needsRestart(reason: string): void {
    this.#context.problems.raise(
      'RESTART_NEEDED',
      '',
      `A hard stop may have left the variables in the state machine's modules half updated, and ${reason}. Handlers may give or store wrong results: restart this member's process.`,
    );
  }
}
