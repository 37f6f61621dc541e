/** Members in child processes, to be measured and killed. Each runs program.ts. */
import { rmSync } from 'node:fs';
import path from 'node:path';
import type { MemberStatus } from 'seedraft/wire';
import type { ProtocolName } from '../../../packages/api/src/index.ts';
import type { ClientReply } from '../../../packages/replica/src/index.ts';
import { ROOT } from '../../mutants/root.ts';
import { freePort } from '../../node/free-ports.ts';
import { waitFor } from '../until.ts';
import { Cluster, HOST, planMembers } from './cluster.ts';
import type { MemberMetrics, ParentRequest } from './parent.ts';
import { MemberProcess } from './process.ts';
import type { MemberOptions } from './program.ts';

const PROGRAM = path.join(ROOT, 'test/dist/tools/members/program.js');

export interface ClusterOptions {
  readonly size: number;
  /** Options for every member, apart from its id and addresses. */
  readonly options?: Partial<MemberOptions>;
  /** Other systems' protocols that every member speaks. */
  readonly protocols?: readonly ProtocolName[];
  /** Returns the address to advertise, given the port that member `id` listens on. */
  readonly advertise?: (id: number, port: number) => Promise<string>;
  /** Another build of program.ts, or another program that calls `serveParent`. */
  readonly program?: string;
}

export class ProcessCluster extends Cluster<Member> {
  readonly members: Member[] = [];
  /** Kills all members and deletes their directories. May be called again. */
  readonly end = (): void => {
    for (const member of this.members) member.process.signal('SIGKILL');
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 });
    process.off('exit', this.end);
  };

  /** Resolves when all run and one leads. */
  static async start({
    size,
    options = {},
    protocols = [],
    advertise,
    program = PROGRAM,
  }: ClusterOptions) {
    const cluster = new ProcessCluster(await planMembers(size));
    process.once('exit', cluster.end);
    const members = [];
    for (const member of cluster.first) {
      const { port } = cluster.bootstrapOptions(member.id).peerListen;
      const peerAddress = (await advertise?.(member.id, port)) ?? member.peerAddress;
      members.push({ ...member, peerAddress });
    }

    for (const { id, name, peerAddress } of members) {
      const { start, ...listeners } = cluster.bootstrapOptions(id);
      const apis: Partial<Record<ProtocolName, number>> = {};
      for (const protocol of protocols) apis[protocol] = await freePort();
      const own: MemberOptions = {
        ...options,
        ...listeners,
        apis,
        directory: path.join(cluster.directory, name),
        advertise: { peer: peerAddress },
        start: { ...start, members },
      };
      cluster.members.push(new Member(id, own, program));
    }

    await Promise.all(cluster.members.map((member) => member.start()));
    await cluster.leader();
    return cluster;
  }

  running(): Member[] {
    return this.members.filter(({ isRunning }) => isRunning);
  }

  /** Stops all members gracefully. Rejects if one does not exit cleanly. */
  override async stop(): Promise<void> {
    await super.stop();
    process.off('exit', this.end);
  }
}

export class Member {
  readonly id: number;
  readonly options: MemberOptions;
  readonly process: MemberProcess;
  /** Stays true after a crash, so that the next wait of the cluster reports the crash. */
  isRunning = false;
  /** Pending requests, in the order in which they will be answered. */
  readonly #asked: {
    resolve(answer: unknown): void;
    reject(error: Error): void;
  }[] = [];

  constructor(id: number, options: MemberOptions, program: string) {
    this.id = id;
    this.options = options;
    const args = [program, JSON.stringify(options)];
    this.process = new MemberProcess({ file: process.execPath, args, hasIpc: true });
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

  async start(): Promise<void> {
    const child = this.process.start().child!;
    child.on('message', (answer) => this.#asked.shift()?.resolve(answer));
    child.on('close', () => {
      for (const { reject } of this.#asked.splice(0)) reject(this.#failure());
    });
    // The program sends its first metrics unasked, once the member runs.
    await this.#nextMessage('the start');
    this.isRunning = true;
  }

  stats(): Promise<MemberMetrics> {
    return this.#ask('stats') as Promise<MemberMetrics>;
  }

  /** Queries this member's own state, whereas a client would turn to another if this one is slow. */
  query(query: unknown): Promise<ClientReply> {
    return this.#ask({ query }) as Promise<ClientReply>;
  }

  async status(): Promise<MemberStatus> {
    return (await this.stats()).status;
  }

  /** Sends SIGTERM. Rejects unless the member exits cleanly and has never printed anything. */
  async stop(): Promise<void> {
    this.isRunning = false;
    const code = await this.process.end('SIGTERM');
    if (code !== 0 || this.process.output !== '') throw this.#failure();
  }

  /** Kills the member and waits for its exit. */
  async killed(): Promise<void> {
    if (!this.process.isRunning) throw this.#failure();
    this.isRunning = false;
    await this.process.end('SIGKILL');
  }

  #ask(request: ParentRequest): Promise<unknown> {
    if (!this.process.isRunning) return Promise.reject(this.#failure());
    // If the member has just ended, the end of its process rejects the request.
    this.process.child!.send(request, () => {});
    return this.#nextMessage('an answer');
  }

  #nextMessage(what: string): Promise<unknown> {
    const message = new Promise((resolve, reject) => this.#asked.push({ resolve, reject }));
    return waitFor(`${what} of member ${this.id}`, message, () => this.process.output);
  }

  #failure(): Error {
    return new Error(`member ${this.id} exited unexpectedly, or printed: ${this.process.output}`);
  }
}
