/**
 * A cluster of processes to measure and kill, here and in tests: one node-member.js per member,
 * with directories under one temporary root. The processes and directories are always removed when
 * this process ends.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { ProtocolName } from 'seedraft/api';
import { ROOT } from '../mutants/root.ts';
import { freePort } from '../node/free-ports.ts';
import { until } from '../tools/until.ts';
import type { MemberMetrics, MemberOptions } from './node-member.ts';

const PROGRAM = path.join(ROOT, 'test/dist/soak/node-member.js');
const HOST = '127.0.0.1';

export interface ClusterOptions {
  readonly size: number;
  /** Options for every member, apart from its id and addresses. */
  readonly options?: Partial<MemberOptions>;
  /** Other systems' protocols that every member speaks. */
  readonly protocols?: readonly ProtocolName[];
  /** Returns the address to advertise, given the port that member `id` listens on. */
  readonly advertise?: (id: number, port: number) => Promise<string>;
}

export class Cluster {
  readonly members: Member[] = [];
  readonly #root = mkdtempSync(path.join(tmpdir(), 'seedraft-soak-'));
  /** Kills all members at once and deletes their directories. May be called again. */
  readonly end = (): void => {
    for (const member of this.members) member.kill();
    rmSync(this.#root, { recursive: true, force: true });
    process.off('exit', this.end);
  };

  private constructor() {
    process.once('exit', this.end);
  }

  /** Resolves when all run and one leads. */
  static async start({ size, options = {}, protocols = [], advertise }: ClusterOptions) {
    const cluster = new Cluster();
    const places = [];
    for (let id = 1; id <= size; id += 1) {
      const [peer, client] = [await freePort(), await freePort()];
      const advertised = advertise === undefined ? `${HOST}:${peer}` : await advertise(id, peer);
      places.push({ id, peer, client, advertised });
    }
    const first = places.map(({ id, client, advertised }) => ({
      id,
      name: `n${id}`,
      peerAddress: advertised,
      clientAddress: `${HOST}:${client}`,
    }));

    for (const { id, peer, client, advertised } of places) {
      const directory = path.join(cluster.#root, `n${id}`);
      const start = { how: 'bootstrap', clusterId: 'soak', id, members: first } as const;
      const apis: Partial<Record<ProtocolName, number>> = {};
      for (const protocol of protocols) apis[protocol] = await freePort();
      const own: MemberOptions = {
        ...options,
        apis,
        directory,
        peerListen: { host: HOST, port: peer },
        clientListen: { host: HOST, port: client },
        advertise: { peer: advertised },
        start,
      };
      cluster.members.push(new Member(id, own));
    }

    await Promise.all(cluster.members.map((member) => member.start()));
    await cluster.leader();
    return cluster;
  }

  get endpoints(): string[] {
    return this.members.map(({ clientAddress }) => clientAddress);
  }

  async leader(): Promise<Member> {
    let found: Member | undefined;
    await until('somebody leads', async () => {
      const running = this.members.filter(({ isRunning }) => isRunning);
      const roles = await Promise.all(running.map((one) => one.stats()));
      found = running[roles.findIndex(({ status }) => status.role === 'leader')];
      return found !== undefined;
    });
    return found!;
  }

  /** Resolves with the applied index and the state digest, once all members agree on them. */
  async agreement(): Promise<string> {
    let seen: string[] = [];
    await until('all members hold one state', async () => {
      const stats = await Promise.all(this.members.map((one) => one.stats()));
      seen = stats.map(({ status }) => `${status.appliedIndex} ${status.stateDigest}`);
      return new Set(seen).size === 1;
    });
    return seen[0]!;
  }

  /** Stops all members gracefully. Rejects if one does not exit cleanly. */
  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.stop()));
    this.end();
  }
}

export class Member {
  readonly id: number;
  readonly options: MemberOptions;
  #child: ChildProcess | null = null;
  /** Its unexpected output. */
  #errors = '';
  /** Pending requests, in the order in which they will be answered. */
  readonly #asked: {
    resolve(stats: MemberMetrics): void;
    reject(error: Error): void;
  }[] = [];

  constructor(id: number, options: MemberOptions) {
    this.id = id;
    this.options = options;
  }

  get directory(): string {
    return this.options.directory;
  }

  get peerAddress(): string {
    return `${HOST}:${this.options.peerListen!.port}`;
  }

  get clientAddress(): string {
    return `${HOST}:${this.options.clientListen!.port}`;
  }

  /** The port on which it serves this protocol. */
  port(protocol: ProtocolName): number {
    return this.options.apis![protocol]!;
  }

  get isRunning(): boolean {
    return this.#child !== null && this.#child.exitCode === null && this.#child.signalCode === null;
  }

  async start(): Promise<void> {
    const child = spawn(process.execPath, [PROGRAM, JSON.stringify(this.options)], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    });
    this.#child = child;
    child.stderr!.on('data', (chunk) => {
      this.#errors += String(chunk);
    });
    child.on('message', (stats) => this.#asked.shift()?.resolve(stats as MemberMetrics));
    child.on('exit', () => {
      for (const { reject } of this.#asked.splice(0)) reject(new Error(this.#gone()));
    });
    for await (const line of createInterface({ input: child.stdout! })) {
      if (line === 'running') return;
    }
    throw new Error(`member ${this.id} does not run: ${this.#errors}`);
  }

  stats(): Promise<MemberMetrics> {
    const child = this.#child;
    if (child === null || !this.isRunning) return Promise.reject(new Error(this.#gone()));
    return new Promise((resolve, reject) => {
      this.#asked.push({ resolve, reject });
      child.send('stats');
    });
  }

  /** Sends SIGTERM. Rejects unless the member exits cleanly and without error output. */
  async stop(): Promise<void> {
    const child = this.#child;
    if (child === null) return;
    if (this.isRunning) {
      const exited = once(child, 'exit');
      child.kill('SIGTERM');
      await exited;
    }
    this.#child = null;
    if (child.exitCode !== 0 || this.#errors !== '') throw new Error(this.#gone());
  }

  kill(): void {
    this.#child?.kill('SIGKILL');
  }

  /** Kills the member and waits for its exit. */
  async killed(): Promise<void> {
    const exited = once(this.#child!, 'exit');
    this.kill();
    await exited;
    this.#child = null;
  }

  #gone(): string {
    return `member ${this.id} exited unexpectedly, or wrote to stderr: ${this.#errors}`;
  }
}
