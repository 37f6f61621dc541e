/**
 * What the components of one member share: its core, its replicated state, its ports, and the inbox
 * of the main loop. Components never call the core directly; they put inputs into the inbox, and
 * only the loop (replica.ts) executes steps, one at a time.
 */
import { Hash64, hexOf } from '../../codec/src/index.ts';
import type { MemberId, Message, Raft, RaftConfig } from '../../core/src/index.ts';
import type { Fork } from './contract/cluster-state.ts';
import type { Store, Tracer, Transport } from './contract/ports.ts';
import type { AskedRequest } from './contract/request.ts';
import type { ReplicatedState } from './state/state.ts';

/** The inputs of the loop: messages for the core, and inputs for the components around it. */
export type Input =
  | Message
  | { readonly type: 'Request'; readonly at: number; readonly asked: readonly AskedRequest[] }
  | {
      readonly type: 'SnapshotWritten';
      readonly at: number;
      readonly id: string;
      readonly offset: number;
    }
  /** Work that does not involve the core, such as most completions of the store. */
  | { readonly type: 'Action'; readonly at: number; readonly action: () => void };

export class Member {
  readonly id: MemberId;
  readonly config: RaftConfig;
  readonly raft: Raft;
  readonly state: ReplicatedState;
  transport: Transport;
  readonly store: Store;
  readonly tracer: Tracer | undefined;
  readonly inbox: Input[] = [];
  /** The local clock reading when the current input arrived. */
  now: number;
  /** The random words of this boot. */
  seed: readonly number[] = [];
  /** True at the end of a graceful stop. The member then neither hears nor reaches its peers. */
  isIsolated = false;
  #lastId = 0;

  constructor(
    raft: Raft,
    config: RaftConfig,
    state: ReplicatedState,
    transport: Transport,
    store: Store,
    tracer: Tracer | undefined,
    at: number,
  ) {
    this.id = raft.id;
    this.config = config;
    this.raft = raft;
    this.state = state;
    this.transport = transport;
    this.store = store;
    this.tracer = tracer;
    this.now = at;
  }

  get isLeader(): boolean {
    return this.raft.role === 'leader';
  }

  /** Whether the state has jumped and the log has not followed yet (membership/index-jump.ts). */
  get isAheadOfLog(): boolean {
    return this.state.index > this.raft.log.lastIndex;
  }

  /** Whether the log is intact and has no membership change, so that no lost snapshot had one. */
  get hasInitialConfiguration(): boolean {
    return this.raft.repairUntil === 0 && this.raft.configurationIndex === 0;
  }

  /** A new id for a proposal, read or transfer in the core; unique since the start. */
  nextId(): number {
    return ++this.#lastId;
  }

  /** Describes a new history that continues the current one. */
  fork(): Fork {
    const parent = this.state.cluster?.history.id ?? '';
    const { hi, lo } = new Hash64().text(`${this.seed} ${parent}`).digest();
    const { log, currentTerm } = this.raft;
    let forkIndex = this.state.index;
    // Put the fork point before the entries of the current term. A cluster started from copied data
    // directories may have accepted commands since it elected this leader, and the original cluster
    // has different entries at those indexes.
    while (parent !== '' && log.entryAt(forkIndex)?.term === currentTerm) forkIndex -= 1;
    return [hexOf(hi) + hexOf(lo), parent, forkIndex, currentTerm];
  }

  isolate(): void {
    const { transport } = this;
    this.isIsolated = true;
    this.transport = {
      send() {},
      discard() {},
      reply: (requestId, reply) => transport.reply(requestId, reply),
    };
  }

  /** Adds an input behind those in the inbox. It is handled before the current call returns. */
  put(input: Input): void {
    this.inbox.push(input);
  }
}
