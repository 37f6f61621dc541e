/**
 * A hard stop skips `finally` blocks, so it can leave any module of a definition half updated, and
 * correct code would then store wrong rows. This gives the machine freshly evaluated modules, or
 * else stops the member. Only by the operator's choice does it go on with the old ones.
 */
import { messageOf } from '../../../codec/src/index.ts';
import { type Evaluation, MemberStopped, type StateMachine } from '../../../replica/src/index.ts';
import type { HostClock } from '../runtime/clock.ts';
import type { EventLog } from '../runtime/events.ts';
import type { Problems } from '../runtime/problems.ts';
import { type TimeLimit, timeLimit } from '../runtime/time-limit.ts';
import { describeError } from '../runtime/user-code.ts';
import type { NodeOptions } from '../settings/options.ts';

/** The stop has blocked the member, so it gets these ms for heartbeats before a load blocks it. */
const HEARTBEAT_PAUSE_MS = 5;
/** A reload may take this many ms. The manual's page on tables states it. */
const TIMEOUT_MS = 5000;
/** The timeout is counted in steps, so that a pause of the host uses up only one of them. */
const TIMEOUT_STEPS = 10;
const DAMAGED =
  "A hard stop may have left the variables in the state machine's modules half updated";
const NO_FILE =
  "this member cannot reload them. Give createNode the option `machineFile: new URL('./machine.ts', import.meta.url)`, with the file of the definition";
const TOO_SLOW = `reloading them has taken more than ${TIMEOUT_MS / 1000} s`;

export interface ReloaderContext {
  readonly options: Pick<
    NodeOptions,
    'codeTracer' | 'reloadMachine' | 'continuesAfterHardStop' | 'isDev'
  >;
  readonly clock: HostClock;
  readonly problems: Problems;
  readonly log: EventLog;
}

export class MachineReloader {
  /** See `Supervisor.reloading`. It never settles if the member stops instead. */
  pending: Promise<void> | null = null;
  readonly #machine: Evaluation;
  readonly #context: ReloaderContext;
  #limit: TimeLimit | undefined;
  readonly #stopMember: (reason: MemberStopped) => void;

  constructor(
    machine: Evaluation,
    context: ReloaderContext,
    stop: (reason: MemberStopped) => void,
  ) {
    this.#stopMember = stop;
    this.#machine = machine;
    this.#context = context;
  }

  /** Call this after a hard stop. Returns whether the modules are reloaded. */
  begin(wasInUserCode: boolean): boolean {
    const { options, problems } = this.#context;
    const { reloadMachine, continuesAfterHardStop } = options;
    if (reloadMachine !== undefined) this.pending ??= this.#replace(reloadMachine);
    else if (!wasInUserCode) return false;
    else if (!continuesAfterHardStop)
      this.pending ??= this.#pause().then(() => this.#stop(NO_FILE));
    else
      problems.raise(
        'RESTART_NEEDED',
        '',
        `${DAMAGED}, and this member is set to continue with them. Handlers may give or store wrong results: restart this member's process.`,
      );
    return reloadMachine !== undefined;
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#context.clock.after(HEARTBEAT_PAUSE_MS, resolve));
  }

  async #replace(reload: () => Promise<StateMachine>): Promise<void> {
    let failure: string | null = TOO_SLOW;
    const load = this.#load(reload).then((given) => {
      failure = given;
    });
    for (let step = 0; step < TIMEOUT_STEPS && failure === TOO_SLOW; step += 1)
      await this.#context.clock.waitFor(load, TIMEOUT_MS / TIMEOUT_STEPS);
    if (failure !== null) await this.#stop(failure);
    this.pending = null;
  }

  /** Returns why it has failed, or null. */
  async #load(reload: () => Promise<StateMachine>): Promise<string | null> {
    try {
      await this.#pause();
      this.#machine.replaceCode(await this.#inTime(reload));
      return null;
    } catch (thrown) {
      // The error may quote a secret, and clients get the reason for a stop.
      const error = { message: messageOf(thrown), frames: [] };
      this.#context.log({
        type: 'MachineFailed',
        sentence: describeError('Reloading the state machine has failed', error),
      });
      return "reloading them has failed (see the error in this member's log)";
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

  #stop(reason: string): Promise<never> {
    const message = `${DAMAGED}, and ${reason}. The data is intact: restart this member's process.`;
    this.#stopMember(new MemberStopped('RESTART_NEEDED', message));
    return new Promise(() => {});
  }
}
