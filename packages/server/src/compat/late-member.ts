/**
 * A placeholder for a member that does not exist yet or is being replaced, so that its ports can
 * answer in the meantime.
 */
import type { Socket } from 'node:net';
import type { GatewayHost } from '../../../api/src/index.ts';
import { type RunningNode, VERSION } from '../../../node/src/index.ts';
import { type ClientReply, type ClientRequest, HIGHEST_LEVEL } from '../../../replica/src/index.ts';
import type { MemberStatus } from '../../../wire/src/index.ts';

export class LateMember implements GatewayHost {
  readonly #unjoined: MemberStatus;
  readonly #changeListeners = new Set<(role: MemberStatus['role']) => void>();
  #node: RunningNode | null = null;

  /** `id` and `name` appear in the status until a member is attached. */
  constructor(id: number, name: string) {
    this.#unjoined = unjoinedStatus(id, name);
  }

  get node(): RunningNode | null {
    return this.#node;
  }

  attach(node: RunningNode): void {
    this.#node = node;
    const orderToJoin = (role: MemberStatus['role']): void => {
      for (const notify of this.#changeListeners) notify(role);
    };
    node.onChange(orderToJoin);
    orderToJoin(node.status().role);
  }

  request(request: ClientRequest): Promise<ClientReply> {
    const notReady = { type: 'Refused', code: 'NOT_READY', leader: 0 } as const;
    return this.#node?.request(request) ?? Promise.resolve(notReady);
  }

  watch(...watch: Parameters<RunningNode['watch']>): (() => void) | null {
    return this.#node?.watch(...watch) ?? null;
  }

  status(): MemberStatus {
    return this.#node?.status() ?? this.#unjoined;
  }

  clusterTimeNow(): number {
    return this.#node?.clusterTimeNow() ?? 0;
  }

  sinceSlowTransfer(): number {
    return this.#node?.sinceSlowTransfer?.() ?? Infinity;
  }

  onChange(notify: (role: MemberStatus['role']) => void): () => void {
    this.#changeListeners.add(notify);
    return () => void this.#changeListeners.delete(notify);
  }

  readonly accept = (from: 'peer' | 'client', socket: Socket): void => {
    // The client must connect again later.
    if (this.#node === null) socket.destroy();
    else this.#node.accept(from, socket);
  };
}

/** A status with only the identity: in no cluster, without a leader, not electable. */
function unjoinedStatus(id: number, name: string): MemberStatus {
  return {
    clusterId: '',
    id,
    name,
    incarnation: '',
    version: VERSION,
    level: 1,
    highestLevel: HIGHEST_LEVEL,
    heldBack: null,
    paused: [],
    role: 'follower',
    term: 0,
    leader: 0,
    leaderAddress: '',
    commitIndex: 0,
    appliedIndex: 0,
    lastIndex: 0,
    lastTerm: 0,
    firstIndex: 1,
    snapshotIndex: 0,
    clusterTime: 0,
    stateDigest: '0000000000000000',
    stateBytes: 0,
    comparedIndex: 0,
    damaged: null,
    founding: null,
    joining: null,
    httpAddress: '',
    problems: [],
    configuration: { members: [], outgoing: null, highestId: 0, autoLeave: false },
    configurationIndex: 0,
    progress: [],
    isElectable: false,
    electionTimeout: 0,
    electionElapsed: 0,
    uptime: 0,
  };
}
