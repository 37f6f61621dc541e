/**
 * The cluster under test: its processes, their proxies, and the operations on them. Signals are
 * sent only to processes that were started here. A member that exits unexpectedly is a finding, and
 * is restarted as a supervisor would restart it.
 */

import { createWriteStream, mkdirSync, readFileSync, type WriteStream } from 'node:fs';
import path from 'node:path';
import type { Plan } from '../../../sim/src/index.ts';
import { timerDelay } from '../../basics/src/index.ts';
import {
  type Exit,
  LocalCluster,
  type LocalMember,
  type LogRecord,
} from '../../server/src/index.ts';
import { masked } from '../../support/src/index.ts';
import type { MemberStatus } from '../../wire/src/index.ts';
import type { ChaosApi } from './apis.ts';
import { LinkRules } from './link-rules.ts';
import { ChaosMember } from './member.ts';
import { MemberProxy } from './member-proxy.ts';

export interface ClusterOptions {
  readonly plan: Plan;
  /** Protocols that members serve besides the native one. */
  readonly apis: readonly ChaosApi[];
  /** The file of a user's machine. */
  readonly machine?: string | undefined;
  readonly data: string;
  readonly logs: string;
  /** Adds a line to the run's log of events. */
  readonly log: (message: string) => void;
  /** A member that still runs this many ms after SIGTERM is a finding. */
  readonly stopWithin?: number;
}

const SUPERVISION_MS = 1000;
const POLL_MS = 200;
const JOIN_ATTEMPTS = 3;
const STATUS_TIMEOUT_MS = 400;
/** Members must exit within 10 s of SIGTERM. The rest is an allowance for a busy machine. */
const STOP_TIMEOUT_MS = 30_000;

export class ChaosCluster {
  readonly rules = new LinkRules();
  readonly members: ChaosMember[] = [];
  /** A message for each member that exited unexpectedly, or did not exit after SIGTERM. */
  readonly findings: string[] = [];
  /** Terms that had a leader. */
  readonly elections = new Set<number>();
  kills = 0;
  readonly #options: ClusterOptions;
  readonly #logs = new Map<LocalMember, WriteStream>();
  readonly #proxies: MemberProxy[] = [];
  /**
   * Members whose port another process took while they were down. They exit and are started again,
   * which is not a finding.
   */
  readonly #withPortTaken = new Set<LocalMember>();
  /** How often each member's process has exited without being told to. */
  readonly #failures = new Map<ChaosMember, number>();
  readonly #failing = new AbortController();
  /**
   * Aborted once so many members keep exiting unexpectedly that the rest cannot form a majority.
   */
  readonly failed: AbortSignal = this.#failing.signal;
  #local!: LocalCluster;
  #isStopping = false;

  private constructor(options: ClusterOptions) {
    this.#options = options;
  }

  /** Plans the members without starting them. */
  static async plan(options: ClusterOptions): Promise<ChaosCluster> {
    const cluster = new ChaosCluster(options);
    const { raft, snapshot, members, state } = options.plan;
    const listen = { host: '127.0.0.1', port: 0 };

    mkdirSync(options.logs, { recursive: true });
    cluster.#local = await LocalCluster.plan(
      {
        cluster: 'chaos',
        folder: options.data,
        size: members.length,
        apis: options.apis.flatMap((protocol) =>
          protocol === 'native' ? [] : [{ protocol, listen }],
        ),
        flags: [
          '--election-timeout',
          `${raft.electionTimeoutMin}ms`,
          '--heartbeat-interval',
          `${raft.heartbeatInterval}ms`,
          '--snapshot-entries',
          `${snapshot.everyEntries}`,
          '--snapshot-bytes',
          `${snapshot.everyBytes}B`,
          ...(state === undefined ? [] : ['--state', state]),
          ...(options.machine === undefined ? [] : ['--machine', options.machine]),
        ],
        hasRecords: true,
        onLine: (member, line, record) => cluster.#onLine(member, line, record),
        onExit: (member, exit) => cluster.#onExit(member, exit),
      },
      (position, peer) => cluster.#startProxy(position, peer),
    );

    cluster.#local.members.forEach((local, at) => {
      cluster.members.push(new ChaosMember(local, cluster.#proxies[at]!));
    });
    return cluster;
  }

  /** Starts all members, and resolves when they are ready. */
  async start(): Promise<void> {
    for (const member of this.members) this.#boot(member);
    this.#pollStatus();
    await Promise.all(this.members.map(({ local }) => this.#local.processOf(local)!.ready));
  }

  /** The client addresses of all members that have not been removed or wiped. */
  get endpoints(): string[] {
    return this.endpointsOf('native');
  }

  endpointsOf(api: ChaosApi): string[] {
    const remaining = this.members.filter(({ status }) => status !== 'gone');
    return remaining.map(({ local }) => (api === 'native' ? local.client : local.apis[api]!));
  }

  byId(id: number): ChaosMember {
    const member = this.members.find((one) => one.id === id);
    if (member === undefined) throw new Error(`no member has the id ${id}`);
    return member;
  }

  /** The leader of the highest term, according to the last reports. */
  get leader(): ChaosMember | null {
    let best: ChaosMember | null = null;
    for (const member of this.members) {
      if (member.status !== 'up' || member.lastStatus?.role !== 'leader') continue;
      if (best === null || member.lastStatus.term > (best.lastStatus?.term ?? 0)) best = member;
    }
    return best;
  }

  /** Asks all running members for their status. Members that do not answer have no status. */
  async refresh(): Promise<void> {
    const asked = this.members.filter(({ status }) => status === 'up');
    await Promise.all(
      asked.map(async (member) => {
        const process = this.#local.processOf(member.local);
        const status = await statusOf(member.local.http);
        // Ignores the answer of a process that has ended or was replaced meanwhile.
        const isSame = process === this.#local.processOf(member.local);
        if (isSame && member.status === 'up') member.lastStatus = status;
      }),
    );
  }

  /** Refreshes the status of all members continuously until the cluster is stopped. */
  #pollStatus(): void {
    const again = (): void => {
      if (this.#isStopping) return;
      setTimeout(() => void this.refresh().then(again), POLL_MS).unref();
    };
    again();
  }

  // --- processes

  kill(member: ChaosMember): void {
    if (!member.isRunning) return;
    this.kills += 1;
    this.#down(member);
    this.#local.processOf(member.local)?.signal('SIGKILL');
  }

  /** Starts the member once its previous process has exited. */
  restart(member: ChaosMember): void {
    if (member.status !== 'down' || member.shouldRun) return;
    member.shouldRun = true;
    const before = this.#local.processOf(member.local)?.exited ?? Promise.resolve();
    void before.then(() => {
      if (member.shouldRun && member.status === 'down' && !this.#isStopping) this.#boot(member);
    });
  }

  /** Stops the member gracefully, and starts it again. */
  restartGracefully(member: ChaosMember): void {
    if (member.status !== 'up') return;
    this.#down(member);

    const { stopWithin = STOP_TIMEOUT_MS } = this.#options;
    const process = this.#local.processOf(member.local);
    process?.requestStop();
    const timer = setTimeout(() => {
      if (this.#isStopping || member.status === 'gone') return;
      this.#addFinding(
        `${member.name} was told to stop, but was still running ${stopWithin / 1000} s later`,
      );
      process?.signal('SIGKILL');
    }, timerDelay(stopWithin));
    timer.unref();
    void process?.exited.then(() => clearTimeout(timer));
    this.restart(member);
  }

  pause(member: ChaosMember): () => void {
    const process = this.#local.processOf(member.local);
    if (!member.isRunning || process === undefined) return () => {};
    member.pauses += 1;
    member.status = 'paused';
    process.signal('SIGSTOP');
    let isResumed = false;
    return () => {
      if (isResumed || this.#local.processOf(member.local) !== process) return;
      isResumed = true;
      member.pauses -= 1;
      if (member.pauses === 0) this.#resume(member);
    };
  }

  #resume(member: ChaosMember): void {
    if (member.status !== 'paused') return;
    member.status = 'up';
    this.#local.processOf(member.local)?.signal('SIGCONT');
  }

  /** Kills the process and deletes its directory. The member is never started again. */
  async wipe(member: ChaosMember): Promise<void> {
    this.kill(member);
    member.status = 'gone';
    member.shouldRun = false;
    await this.#local.processOf(member.local)?.exited;
    this.#local.wipe(member.local);
  }

  /** Kills a member that was removed from the cluster. Its directory is kept. */
  dismiss(member: ChaosMember): void {
    if (member.status === 'gone') return;
    this.#down(member);
    member.status = 'gone';
    this.#local.processOf(member.local)?.signal('SIGKILL');
  }

  /** Starts a new member. Resolves once it is ready and has its id from the cluster. */
  async join(flags: readonly string[]): Promise<ChaosMember> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await this.#join(flags);
      } catch (error) {
        if (attempt === JOIN_ATTEMPTS || this.#isStopping) throw error;
        this.#options.log(`a new member could not start: ${(error as Error).message}`);
      }
    }
  }

  async #join(flags: readonly string[]): Promise<ChaosMember> {
    const startProxy = (peer: string): Promise<string> => this.#startProxy(0, peer);
    const at = this.#proxies.length;
    const local = await this.#local.planJoin(this.endpoints, startProxy, flags);
    const member = new ChaosMember(local, this.#proxies[at]!);
    this.#boot(member);
    try {
      const { id } = await this.#local.processOf(local)!.ready;
      member.proxy.id = id;
    } catch (error) {
      this.dismiss(member);
      throw error;
    }
    this.members.push(member);
    return member;
  }

  /**
   * Removes all network rules, resumes paused processes, and starts all members that are still in
   * the cluster.
   */
  heal(): void {
    this.rules.clear();
    for (const member of this.members) {
      member.pauses = 0;
      this.#resume(member);
      this.restart(member);
    }
  }

  /** Kills all processes without waiting for them. */
  killAll(): void {
    for (const { local } of this.members) this.#local.processOf(local)?.signal('SIGKILL');
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    for (const member of this.members) member.isExitExpected = true;
    await this.#local.stop();
    for (const proxy of this.#proxies) proxy.close();
    await Promise.all(
      [...this.#logs.values()].map((log) => new Promise<void>((done) => log.end(() => done()))),
    );
  }

  #boot(member: ChaosMember): void {
    member.shouldRun = true;
    member.isExitExpected = false;
    member.lastStatus = null;
    member.pauses = 0;
    member.status = 'up';
    this.#local.start(member.local);
  }

  #down(member: ChaosMember): void {
    member.status = 'down';
    member.isExitExpected = true;
    member.shouldRun = false;
    member.lastStatus = null;
  }

  async #startProxy(id: number, peer: string): Promise<string> {
    const proxy = new MemberProxy(id, Number(peer.split(':')[1]), this.rules, Math.random);
    this.#proxies.push(proxy);
    return proxy.listen();
  }

  // --- output of processes

  #onLine(local: LocalMember, line: string, record: LogRecord | null): void {
    if (record?.code === 'PORT_TAKEN') this.#withPortTaken.add(local);
    const log = this.#logs.getOrInsertComputed(local, () =>
      createWriteStream(path.join(this.#options.logs, `${local.name}.log`), { flags: 'a' }),
    );
    log.write(`${masked(line)}\n`);

    // No client hears of a timer's error or of a stray one. Both repeat until the end of the run.
    const { handler = '', msg = '', code, event } = record ?? {};
    const isFailure =
      code === undefined ? handler.startsWith('The timer ') : code === 'STRAY_ERROR';
    const isKnown = this.findings.some((one) => one.startsWith(`${handler} `));
    if (isFailure && handler !== '' && !isKnown) this.#addFinding(msg.split('\n')[0]!);
    if (event?.type !== 'BecameRole' || event.role !== 'leader') return;
    const { term } = event;
    this.elections.add(term);
    this.#options.log(`${local.name} becomes leader in term ${term}`);
  }

  #onExit(local: LocalMember, exit: Exit): void {
    const wasPortTaken = this.#withPortTaken.delete(local);
    const member = this.members.find((one) => one.local === local);
    if (member === undefined || member.isExitExpected || this.#isStopping) return;
    member.status = 'down';
    member.lastStatus = null;
    member.shouldRun = false;
    if (member.isLeaving) return;
    if (!wasPortTaken) {
      this.#addFinding(`${local.name} ended by itself: ${describeExit(local, exit)}`);
      this.#countFailure(member);
    }
    const timer = setTimeout(() => this.restart(member), SUPERVISION_MS);
    timer.unref();
  }

  /** A restart may fix a member, so it counts as failing only after its second unexpected exit. */
  #countFailure(member: ChaosMember): void {
    this.#failures.set(member, (this.#failures.get(member) ?? 0) + 1);
    const remaining = this.members.filter(({ status }) => status !== 'gone');
    const failing = remaining.filter((one) => (this.#failures.get(one) ?? 0) > 1);
    if (2 * failing.length >= remaining.length) this.#failing.abort();
  }

  #addFinding(message: string): void {
    this.findings.push(message);
    this.#options.log(message);
  }
}

/** Fetches a member's status. Returns null if it does not answer or is still starting. */
export async function statusOf(http: string): Promise<MemberStatus | null> {
  try {
    const signal = AbortSignal.timeout(STATUS_TIMEOUT_MS);
    const response = await fetch(`http://${http}/status`, { signal });
    const answer: unknown = await response.json();
    return response.ok ? (answer as MemberStatus) : null;
  } catch {
    return null;
  }
}

/** Describes why a process exited, by its own report if it wrote one. */
function describeExit({ data }: LocalMember, { code, signal }: Exit): string {
  try {
    const text = readFileSync(path.join(data, 'last-stop.json'), 'utf8');
    const report = JSON.parse(text) as { code: string; sentence: string };
    return `${report.code}: ${report.sentence}`;
  } catch {
    return signal === null ? `exit code ${code}` : `by ${signal}`;
  }
}
