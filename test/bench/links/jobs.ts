/** Runs the benchmark's jobs on one cluster. Links are throttled only during the timed part. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { bytesPerMs } from '../../node/slow-proxy.ts';
import type { MemberProcess } from '../../tools/members/process.ts';
import type { Network } from './networks.ts';
import { FOUNDERS, JOINER, observe, type Site, type System } from './system.ts';

export const JOBS = ['catch-up', 'backup', 'join', 'largest'] as const;
export type Job = (typeof JOBS)[number];

export interface Result {
  readonly job: Job;
  /** Why the job has failed, or null. */
  readonly failure: string | null;
  readonly milliseconds: number;
  /** The ideal time and bytes: what the links need for the job's data and round trips. */
  readonly neededMilliseconds: number;
  readonly neededBytes: number;
  readonly bytes: number;
  /**
   * How many Raft terms passed during the job. Anything above 0 means that there was an election.
   */
  readonly terms: number;
  readonly roundTrip: number;
}

/**
 * The largest value to write. A log entry is limited to 4 MiB, including its key and session data.
 */
const LARGEST_BYTES = (4 << 20) - 1024;
const SMALL_BYTES = 2000;
/** Polling costs CPU time, so the interval grows to this share of the time waited so far. */
const POLL = { milliseconds: 50, share: 0.02 };
const PREPARE_MS = 60_000;
/** A job times out after `factor` times its ideal duration plus `extra` ms. */
const BOUND = { factor: 2.5, extra: 30_000 };
/**
 * The round trips that each job needs. Connecting takes one and the handshake another. To catch up,
 * a follower must also be asked where its log ends. A joining member is also added and promoted,
 * which takes two requests and two commits.
 */
const ROUND_TRIPS = { largest: 2, backup: 3, 'catch-up': 3.5, join: 9.5 };

export class Jobs {
  readonly #members: Map<number, MemberProcess>;
  readonly #system: System;
  readonly #site: Site;
  readonly #network: Network;
  readonly #megabits: number;
  readonly #stateBytes: number;
  #leader = 0;
  #isFilled = false;

  constructor(
    system: System,
    site: Site,
    network: Network,
    members: Map<number, MemberProcess>,
    { megabits, stateBytes }: { readonly megabits: number; readonly stateBytes: number },
  ) {
    this.#system = system;
    this.#site = site;
    this.#network = network;
    this.#members = members;
    this.#megabits = megabits;
    this.#stateBytes = stateBytes;
  }

  async run(job: Job): Promise<Result> {
    const network = this.#network;
    const { roundTrip } = network;
    const neededBytes = job === 'largest' ? FOUNDERS.length * LARGEST_BYTES : this.#stateBytes;
    const neededMilliseconds =
      neededBytes / bytesPerMs(this.#megabits) + ROUND_TRIPS[job] * roundTrip;
    const needs = { job, neededBytes, neededMilliseconds, roundTrip };
    let work: Work;
    try {
      work = await within(PREPARE_MS, (signal) => this.#prepare(job, signal));
    } catch (error) {
      const failure = `it could not be prepared: ${(error as Error).message}`;
      return { ...needs, failure, milliseconds: 0, bytes: 0, terms: 0 };
    }

    const term = await this.#term();
    network.limit(true);
    const [began, sent] = [performance.now(), network.bytes()];
    const { failure, untimed } = await within(
      BOUND.factor * neededMilliseconds + BOUND.extra,
      work,
    ).then(
      (untimed) => ({ failure: null, untimed }),
      ({ message }: Error) => ({ failure: message, untimed: 0 }),
    );
    const [milliseconds, bytes] = [performance.now() - began - untimed, network.bytes() - sent];
    network.limit(false);
    return { ...needs, failure, milliseconds, bytes, terms: (await this.#term()) - term };
  }

  async #prepare(job: Job, signal: AbortSignal): Promise<Work> {
    const system = this.#system;
    // An earlier job may have failed while its follower was stopped.
    for (const id of FOUNDERS) if (!this.#members.get(id)!.isRunning) await this.#start(id, signal);
    await this.#settle(signal);
    if (this.#members.has(JOINER)) {
      await system.removeJoiner();
      await this.#members.get(JOINER)!.end('SIGKILL');
      this.#members.delete(JOINER);
    }
    if (job === 'largest')
      return () => system.put('largest', randomBytes(LARGEST_BYTES)).then(() => 0);
    if (job === 'catch-up') return await this.#leaveBehind();

    if (!this.#isFilled) {
      await this.#fill();
      await this.#settle(signal);
    }
    return job === 'backup' ? () => system.backup().then(() => 0) : (over) => this.#join(over);
  }

  async #leaveBehind(): Promise<Work> {
    const follower = FOUNDERS.find((id) => id !== this.#leader)!;
    await this.#members.get(follower)!.end('SIGKILL');
    await this.#fill();
    const { appliedIndex } = (await this.#system.progress(this.#leader))!;
    return async (signal) => {
      const untimed = await this.#start(follower, signal);
      await until(signal, async () => (await this.#appliedBy(follower)) >= appliedIndex);
      return untimed;
    };
  }

  async #join(signal: AbortSignal): Promise<number> {
    const system = this.#system;
    const { appliedIndex } = (await system.progress(this.#leader))!;
    await system.announceJoiner();
    const untimed = await this.#start(JOINER, signal);
    await until(signal, async () => (await this.#appliedBy(JOINER)) >= appliedIndex);
    await until(signal, async () => {
      if ((await system.progress(JOINER))?.isVoter) return true;
      await system.promoteJoiner();
      return false;
    });
    return untimed;
  }

  /** Starts a member. Returns its startup time in ms, which is excluded from the measurement. */
  async #start(id: number, signal: AbortSignal): Promise<number> {
    const began = performance.now();
    this.#members.set(id, this.#system.process(id).start());
    await until(signal, () => {
      const socket = observe(this.#site.portsOf(id).client);
      const connecting = once(socket, 'connect').finally(() => socket.destroy());
      return connecting.then(Boolean, () => false);
    });
    return performance.now() - began;
  }

  async #fill(): Promise<void> {
    const keys = Array.from({ length: this.#stateBytes / SMALL_BYTES }, (_, n) => `key${n}`);
    for (let at = 0; at < keys.length; at += 250)
      await Promise.all(
        keys.slice(at, at + 250).map((key) => this.#system.put(key, randomBytes(SMALL_BYTES))),
      );
    this.#isFilled = true;
  }

  /** Waits until the three initial members agree, and connects the client to their leader. */
  async #settle(signal: AbortSignal): Promise<void> {
    await until(signal, async () => {
      const all = await Promise.all(FOUNDERS.map((id) => this.#system.progress(id)));
      const leader = all.findIndex((one) => one?.isLeader);
      this.#leader = FOUNDERS[leader] ?? 0;
      return leader >= 0 && all.every((one) => one?.appliedIndex === all[leader]!.appliedIndex);
    });
    await this.#system.connect(this.#leader);
    await this.#system.put('ready', new Uint8Array(1));
  }

  async #appliedBy(id: number): Promise<number> {
    return (await this.#system.progress(id))?.appliedIndex ?? 0;
  }

  async #term(): Promise<number> {
    const all = await Promise.all(FOUNDERS.map((id) => this.#system.progress(id)));
    return Math.max(...all.map((one) => one?.term ?? 0));
  }
}

/** Does a job, and resolves with the ms to exclude from its time, such as process startup. */
type Work = (signal: AbortSignal) => Promise<number>;

async function within<T>(bound: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const signal = AbortSignal.timeout(Math.ceil(bound));
  const late = once(signal, 'abort').then(() => {
    throw new Error(`not done after ${Math.round(bound / 1000)} s`);
  });
  return await Promise.race([work(signal), late]);
}

async function until(signal: AbortSignal, isDone: () => Promise<boolean>): Promise<void> {
  const began = performance.now();
  while (!signal.aborted && !(await isDone()))
    await sleep(Math.max(POLL.milliseconds, POLL.share * (performance.now() - began)));
}
