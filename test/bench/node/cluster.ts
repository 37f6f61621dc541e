/**
 * Three members on loopback, with the load generator for their protocol. A `Contestant` decides
 * which system they run.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { Command } from '../../tools/members/process.ts';
import { isMixed, READ_SHARES } from '../mixed-load.ts';
import {
  type FailureSignal,
  Load,
  type Operation,
  type Order,
  type Outage,
  type Throughput,
} from './load.ts';
import type { MeasuredProcess } from './processes.ts';

/** The system under test. */
export interface Contestant {
  readonly name: 'ours' | 'etcd' | 'zookeeper' | 'earlier';
  readonly operations: readonly Operation[];
  /** Whether its load generator is always told of the leader only. */
  readonly callsLeader?: boolean;
  readonly load: Command;
  /** How many library clients, each with its own connections, serve this many closed loops best. */
  connections(clients: number): number;
  /** Creates the members without starting them. They keep their data under `folder`. */
  members(folder: string, electionTimeoutMs: number): Promise<MeasuredProcess[]>;
}

/** One operation at one number of clients, once. */
export interface Cell extends Throughput {
  /** Of each member: the most that was seen, and its mean, the leader first. */
  readonly residentMegabytes: readonly number[];
  readonly memberCores: readonly number[];
  /** Of all members together; the wake-ups are per second. */
  readonly kernelCores: number;
  readonly wakeUps: number;
}

export interface Measure {
  readonly warmMs: number;
  readonly measureMs: number;
  readonly toLeader: boolean;
}

interface Contents {
  readonly keys: number;
  /** Size of a value. */
  readonly bytes: number;
}

export const KEYS = 10_000;
const CONTENTS: Contents = { keys: KEYS, bytes: 256 };
const SAMPLE_MS = 200;
const POLL_MS = 50;
const TIMEOUT_MS = 30_000;
const SETTLED_MS = 60_000;
/** CPU that idle members use in two seconds, at most. */
const IDLE_SECONDS = 0.3;

export class Cluster {
  readonly contestant: Contestant;
  readonly members: readonly MeasuredProcess[];
  readonly #load: Load;
  readonly #bytes: number;
  #keys = 0;

  private constructor(
    contestant: Contestant,
    members: readonly MeasuredProcess[],
    { bytes }: Contents,
  ) {
    this.#bytes = bytes;
    this.contestant = contestant;
    this.members = members;
    this.#load = new Load(contestant.load.file, contestant.load.args);
  }

  /** Resolves when there is a leader and every key has a value. */
  static async start(
    contestant: Contestant,
    folder: string,
    electionTimeoutMs: number,
    contents = CONTENTS,
  ): Promise<Cluster> {
    const members = await contestant.members(folder, electionTimeoutMs);
    const cluster = new Cluster(contestant, members, contents);
    for (const member of members) member.start();
    await cluster.leader();
    await cluster.grow(contents.keys);
    return cluster;
  }

  /** Resolves when there are so many keys. */
  async grow(keys: number): Promise<void> {
    const from = this.#keys;
    this.#keys = keys;
    await this.#load.ask({ ...this.#everywhere, do: 'fill', from });
  }

  /** Resolves when the members have merged what was written, or after a minute. */
  async settle(): Promise<void> {
    const used = (): number => this.members.reduce((sum, one) => sum + one.cpuSeconds(), 0);
    const deadline = performance.now() + SETTLED_MS;
    for (let before = -Infinity; used() - before > IDLE_SECONDS;) {
      if (performance.now() > deadline) return;
      before = used();
      await pause(2000);
    }
  }

  /**
   * The result of `work`, with the most memory that one of `members` had meanwhile, without
   * mapped files, which are the system's cache.
   */
  async withOwnMemory<T>(
    work: () => Promise<T>,
    members = this.members,
  ): Promise<T & { ownMegabytes: number }> {
    let ownMegabytes = 0;
    const sampling = setInterval(() => {
      ownMegabytes = Math.max(ownMegabytes, ...members.map((one) => one.ownMegabytes()));
    }, SAMPLE_MS);
    const result = await work().finally(() => clearInterval(sampling));
    return { ...result, ownMegabytes };
  }

  /** `toLeader`: the load generator gets only the address of the leader. */
  async measure(
    operation: Operation | 'scans',
    clients: number,
    { warmMs, measureMs, toLeader }: Measure,
  ): Promise<Cell> {
    const leader = await this.leader();
    const members = [leader, ...this.members.filter((one) => one !== leader)];
    const peaks = members.map((one) => one.residentMegabytes());
    const sampling = setInterval(() => {
      for (const [at, one] of members.entries()) {
        peaks[at] = Math.max(peaks[at]!, one.residentMegabytes());
      }
    }, SAMPLE_MS);
    const used: { cpu: number[]; kernel: number; wakeUps: number }[] = [];
    const isUnshared = operation === 'unshared puts' || isMixed(operation);
    const callsLeader = toLeader || isUnshared || this.contestant.callsLeader;
    const order: Order = {
      ...this.#everywhere,
      do: operation,
      // For fairness, point etcd's clients at its leader, which is faster for etcd. seedraft's
      // clients find the leader by themselves.
      ...(callsLeader && { endpoints: [leader.client] }),
      clients,
      connections: isUnshared ? clients : this.contestant.connections(clients),
      ...(isMixed(operation) && { readShare: READ_SHARES[operation] }),
      warmMs,
      measureMs,
    };
    const throughput = await this.#load.ask<Throughput>(order, () => {
      used.push({
        cpu: members.map((one) => one.cpuSeconds()),
        kernel: members.reduce((sum, one) => sum + one.kernelSeconds(), 0),
        wakeUps: members.reduce((sum, one) => sum + one.wakeUps(), 0),
      });
    });
    clearInterval(sampling);
    const perSecond = (read: (one: (typeof used)[number]) => number): number =>
      ((read(used[1]!) - read(used[0]!)) * 1000) / measureMs;
    return {
      ...throughput,
      residentMegabytes: peaks,
      memberCores: members.map((_, at) => perSecond(({ cpu }) => cpu[at]!)),
      kernelCores: perSecond(({ kernel }) => kernel),
      wakeUps: perSecond(({ wakeUps }) => wakeUps),
    };
  }

  /** Sends the leader `signal`, measures how long writes are unavailable, and restarts it. */
  async failover(signal: FailureSignal): Promise<number> {
    const leader = await this.leader();
    const { pid } = leader;
    const outage = await this.#load.ask<Outage>({
      ...this.#everywhere,
      do: 'failover',
      pid,
      signal,
    });
    await leader.end('SIGKILL');
    leader.start();
    // This waits for all members, so that the restart takes no CPU time from the next trial.
    await this.leader();
    return outage.milliseconds;
  }

  async stop(): Promise<void> {
    await this.#load.close();
    await Promise.all(this.members.map((one) => one.end('SIGTERM')));
  }

  get #everywhere() {
    return {
      endpoints: this.members.map(({ client }) => client),
      keys: this.#keys,
      bytes: this.#bytes,
    };
  }

  async leader(): Promise<MeasuredProcess> {
    const deadline = performance.now() + TIMEOUT_MS;
    for (;;) {
      const { leader } = await this.#load.ask<{ leader: string }>({
        ...this.#everywhere,
        do: 'leader',
      });
      const found = this.members.find(({ client }) => client === leader);
      if (found !== undefined) return found;
      if (performance.now() > deadline) throw new Error(`${this.contestant.name}: no leader`);
      await pause(POLL_MS);
    }
  }
}
