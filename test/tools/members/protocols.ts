/** Opens a port for another system's protocol on each member of a `NodeCluster`. */
import {
  type ApiOptions,
  MemberGateway,
  type OpenedApi,
  openApi,
  type ProtocolName,
  type TestingControls,
} from '../../../packages/api/src/index.ts';
import type { RunningNode } from '../../../packages/node/src/index.ts';
import { NodeCluster } from './in-process.ts';

/**
 * Keeps the leader stable on a busy machine, since tests reuse the leader and followers that they
 * found earlier.
 */
const RAFT = {
  electionTimeoutMin: 1000,
  electionTimeoutMax: 1500,
  heartbeatInterval: 40,
  forwardProposals: true,
};

export interface ApiMember {
  readonly id: number;
  readonly node: RunningNode;
  readonly gateway: MemberGateway;
  readonly api: OpenedApi;
  readonly host: string;
  readonly port: number;
}

type ClusterOptions = Pick<ApiOptions, 'limits' | 'answers' | 'access'> & {
  readonly testing?: (node: RunningNode) => TestingControls;
  readonly raft?: Partial<typeof RAFT>;
  readonly node?: Parameters<typeof NodeCluster.start>[1];
};

export class ApiCluster {
  readonly nodes: NodeCluster;
  readonly members: ApiMember[] = [];
  /** A stopped member still reports its last known state. */
  readonly #stopped = new Set<number>();

  private constructor(nodes: NodeCluster) {
    this.nodes = nodes;
  }

  static async start(
    protocol: ProtocolName,
    count = 3,
    { testing, raft, node: overrides, ...options }: ClusterOptions = {},
  ): Promise<ApiCluster> {
    const cluster = new ApiCluster(
      await NodeCluster.start(count, { ...overrides, raft: { ...RAFT, ...raft } }),
    );
    for (const node of cluster.nodes.running()) {
      const gateway = new MemberGateway(node, {
        askLeader: async (request) => (await cluster.nodes.leader()).request(request),
      });
      const listen = { host: '127.0.0.1', port: 0 };
      const api = await openApi({
        protocol,
        listen,
        gateway,
        ...options,
        ...(testing && { testing: testing(node) }),
      });
      const [host, port] = api.address.split(':') as [string, string];
      void node.stopped.then(() => cluster.#stopped.add(node.id));
      cluster.members.push({ id: node.id, node, gateway, api, host, port: Number(port) });
    }
    await cluster.nodes.leader();
    for (const { gateway } of cluster.members) await cluster.announced(protocol, gateway);
    return cluster;
  }

  /** Opens another port on a member, through its gateway. */
  also(
    member: ApiMember,
    protocol: ProtocolName,
    options: Partial<ApiOptions>,
  ): Promise<OpenedApi> {
    const { gateway } = member;
    return openApi({ protocol, listen: { host: '127.0.0.1', port: 0 }, gateway, ...options });
  }

  /** Waits until this member knows every member's address for the protocol. */
  async announced(protocol: ProtocolName, gateway: MemberGateway): Promise<void> {
    const query = ['scan', '$api', `${protocol}/`, 100, null];
    await this.nodes.until('all addresses', async () => {
      const reply = await gateway.ask({ type: 'Query', mode: 'stale', query });
      const items = reply.type === 'Ok' ? (reply.value as { items: unknown[] }).items : [];
      return items.length >= this.members.length;
    });
  }

  async leader(): Promise<ApiMember> {
    const { id } = await this.nodes.leader();
    return this.members.find((member) => member.id === id)!;
  }

  /** Returns a follower that knows its leader. */
  async follower(): Promise<ApiMember> {
    const leader = await this.leader();
    return this.nodes.until('a follower', () =>
      this.members.find(
        ({ id, node }) =>
          id !== leader.id && !this.#stopped.has(id) && node.status().leader === leader.id,
      ),
    );
  }

  /** Stops members until no majority is left, and returns one that knows no leader. */
  async withoutLeader(): Promise<ApiMember> {
    const last = await this.follower();
    const others = this.members.filter((member) => member !== last);
    await Promise.all(others.map(({ node }) => node.stop()));
    await this.nodes.until('no leader', () => last.node.status().leader === 0);
    return last;
  }

  /**
   * Counts from now on how often the member waits for a leader. Requests in flight together share
   * one wait. deadlines.sim.test.ts has the length of a wait.
   */
  countWaits({ gateway }: ApiMember): () => number {
    const ask = gateway.ask.bind(gateway);
    let [waits, inFlight] = [0, 0];
    gateway.ask = (request) => {
      if (request.type === 'Query' && request.mode === 'stale') return ask(request);
      if (inFlight === 0) waits += 1;
      inFlight += 1;
      return ask(request).finally(() => {
        inFlight -= 1;
      });
    };
    return () => waits;
  }

  async stop(): Promise<void> {
    await Promise.all(this.members.map(({ api }) => api.stop()));
    await this.nodes.stop();
  }
}
