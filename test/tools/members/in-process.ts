/**
 * Real members in one process, with real sockets and in-memory directories. All waits are for
 * events, never for a fixed time.
 */
import { KvMachine, put } from '../../../packages/kv/src/index.ts';
import {
  type FirstMember,
  type NodeEvent,
  type NodeOptions,
  type RunningNode,
  type Starting,
  startNode,
} from '../../../packages/node/src/index.ts';
import type { ClientReply } from '../../../packages/replica/src/index.ts';
import { probePort } from '../../../packages/server/src/local-cluster/taken-ports.ts';
import { MemoryStorage } from '../../node/memory-storage.ts';
import type { Found } from '../until.ts';
import { Cluster, planMembers } from './cluster.ts';

const FAST = { electionTimeoutMin: 200, electionTimeoutMax: 400, heartbeatInterval: 40 };
/**
 * Timing for tests that need a stable leader: with the fast timing, a busy machine may cause
 * elections.
 */
export const DEFAULT_TIMES = { raft: {} };

export interface TestNode {
  readonly id: number;
  readonly storage: MemoryStorage;
  readonly directory: string;
  node: RunningNode | null;
}

export type Overrides = Partial<NodeOptions>;

export class NodeCluster extends Cluster<RunningNode> {
  readonly nodes: TestNode[] = [];
  readonly events: (NodeEvent & { readonly node: number })[] = [];
  /** Called with each event as it happens, like the listener of a node's owner. */
  onEvent: (event: NodeEvent, node: number) => void = () => {};
  readonly #waiters = new Set<() => void>();
  readonly #overrides: Overrides;

  private constructor(first: FirstMember[], overrides: Overrides) {
    super(first);
    this.#overrides = overrides;
  }

  static async start(count: number, overrides: Overrides = {}): Promise<NodeCluster> {
    const cluster = new NodeCluster(await planMembers(count), overrides);
    for (const { id } of cluster.first) await cluster.boot(id);
    return cluster;
  }

  node(id: number): RunningNode {
    return this.nodes.find((node) => node.id === id)!.node!;
  }

  running(): RunningNode[] {
    return this.nodes.flatMap(({ node }) => (node === null ? [] : [node]));
  }

  #add(id: number): TestNode {
    const directory = this.directory;
    const node = { id, storage: new MemoryStorage(), directory, node: null };
    this.nodes.push(node);
    return node;
  }

  options(id: number, overrides: Overrides = {}): NodeOptions {
    return {
      directory: this.directory,
      machine: () => new KvMachine(),
      ...this.bootstrapOptions(id),
      raft: FAST,
      ...this.#overrides,
      ...overrides,
      log: (event) => this.#note(id, event),
    };
  }

  async boot(id: number, overrides: Overrides = {}): Promise<RunningNode> {
    const node = this.nodes.find((one) => one.id === id) ?? this.#add(id);
    const started = await startAgain({ storage: node.storage, ...this.options(id, overrides) });
    if (!started.ok)
      throw new Error(`${started.code}: ${started.sentence}${await this.#takers(id)}`);
    node.node = started.node;
    void started.node.stopped.then(() => {
      if (node.node === started.node) node.node = null;
      this.#wake();
    });
    this.#wake();
    return started.node;
  }

  /** Reports who holds this member's ports, which should be free. */
  async #takers(id: number): Promise<string> {
    const { peerListen, clientListen } = this.options(id);
    const problems = [peerListen, clientListen].map(async (at) => {
      const problem = at === null ? null : await probePort(at.host, at.port);
      return problem === null ? '' : ` ${at?.port} ${problem}.`;
    });
    return (await Promise.all(problems)).join('');
  }

  #note(node: number, event: NodeEvent): void {
    this.events.push({ ...event, node });
    this.onEvent(event, node);
    this.#wake();
  }

  #wake(): void {
    for (const waiter of [...this.#waiters]) waiter();
  }

  /**
   * Resolves with the first result of `look`. It is called after each event, and periodically for
   * changes that emit none.
   */
  override until<T>(
    what: string,
    look: () => Found<T> | Promise<Found<T>>,
    within = 60_000,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      let isLooking = false;
      const attempt = () => {
        if (isLooking) return;
        isLooking = true;
        Promise.resolve(look()).then((found) => {
          isLooking = false;
          if (found === null || found === undefined || found === false) return;
          end();
          resolve(found);
        }, fail);
      };
      const fail = (why: unknown) => {
        end();
        const last = this.events.slice(-12).map((event) => JSON.stringify(event));
        reject(new Error(`${what}: ${String(why)}\n${last.join('\n')}`));
      };
      const poll = setInterval(attempt, 10);
      const timer = setTimeout(() => fail('never'), within);
      const end = () => {
        clearInterval(poll);
        clearTimeout(timer);
        this.#waiters.delete(attempt);
      };
      this.#waiters.add(attempt);
      attempt();
    });
  }

  /** Resolves with the event when it has happened, also if it did before. */
  event<T extends NodeEvent['type']>(
    type: T,
    matches: (event: NodeEvent & { readonly type: T; readonly node: number }) => boolean = () =>
      true,
  ) {
    type Match = NodeEvent & { readonly type: T; readonly node: number };
    return this.until(type, () =>
      this.events.find((event): event is Match => event.type === type && matches(event as Match)),
    );
  }

  /** Retries at the current leader until the request succeeds. */
  put(key: string, value: string): Promise<ClientReply> {
    return this.until(`a successful put of ${key}`, async () => {
      const leader = await this.leader();
      const reply = await leader.request(command(put('', key, value)));
      return reply.type === 'Ok' && reply;
    });
  }

  /**
   * Waits until the log binds each member to its data directory, after which no entry is added
   * automatically.
   */
  bound(): Promise<true> {
    const isBound = (node: RunningNode): boolean =>
      node.status().configuration.members.every(({ incarnation }) => incarnation !== '');
    return this.until('incarnations bound', () => this.running().every(isBound));
  }
}

/**
 * Starts a member, even on a port that this process has just released. A child forked by another
 * test holds this process's sockets until it calls exec.
 */
export async function startAgain(options: NodeOptions): Promise<Starting> {
  for (let tries = 0; ; tries += 1) {
    const started = await startNode(options);
    if (started.ok || started.code !== 'PORT_TAKEN' || tries === 200) return started;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

export function command(value: unknown) {
  return {
    type: 'Command',
    sessionId: 0,
    sequence: 0,
    firstIncomplete: 0,
    command: value,
  } as const;
}
