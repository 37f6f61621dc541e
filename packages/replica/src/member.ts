/**
 * What the components of one member share: its core, its replicated state, its ports, and the inbox
 * of the main loop. Components never call the core directly; they put inputs into the inbox, and
 * only the loop (replica.ts) executes steps, one at a time.
 */
import type { Entry, Index, MemberId, Message, Raft, RaftConfig } from 'seedraft/core';
import type { Meet } from './contract/messages.ts';
import type { Store, Tracer, Transport } from './contract/ports.ts';
import type { AskedRequest } from './contract/request.ts';
import type { Row } from './contract/rows.ts';
import type { ReplicatedState } from './state/state.ts';

/** Inputs of the loop: messages of the core, and inputs for the components around it. */
export type Input = Message | RequestInput | SnapshotInput | RowsInput | BootstrapInput;

interface RequestInput {
  readonly type: 'Request';
  readonly at: number;
  readonly asked: readonly AskedRequest[];
}

/** Bootstrap inputs, which are handled before the core receives any message. */
export type BootstrapInput =
  | {
      readonly type: 'Met';
      readonly at: number;
      readonly incarnation: string;
      readonly meet: Meet;
    }
  | { readonly type: 'BootstrapWritten'; readonly at: number }
  | { readonly type: 'BootstrapFailed'; readonly at: number; readonly code: string };

/** Completions of the row store of a state on disk. */
export type RowsInput =
  | {
      readonly type: 'RowsRead';
      readonly at: number;
      readonly token: number;
      readonly rows: readonly Row[];
      readonly isLast: boolean;
    }
  | { readonly type: 'RowsWritten'; readonly at: number; readonly token: number }
  | {
      readonly type: 'RowsFailed';
      readonly at: number;
      readonly token: number;
      readonly code: string;
    };

/**
 * Completions of the store that concern snapshots. The core learns only of their consequences, if
 * at all.
 */
export type SnapshotInput =
  | {
      readonly type: 'SnapshotWritten';
      readonly at: number;
      readonly id: string;
      readonly offset: number;
    }
  | { readonly type: 'SnapshotSealed'; readonly at: number; readonly id: string }
  | {
      readonly type: 'SnapshotRead';
      readonly at: number;
      readonly id: string;
      readonly offset: number;
      readonly bytes: Uint8Array;
    }
  | {
      readonly type: 'SnapshotFailed';
      readonly at: number;
      readonly id: string;
      readonly code: string;
    }
  | {
      readonly type: 'EntriesRead';
      readonly at: number;
      readonly from: Index;
      readonly entries: readonly Entry[];
    };

export class Member {
  readonly id: MemberId;
  readonly config: RaftConfig;
  readonly raft: Raft;
  readonly state: ReplicatedState;
  readonly transport: Transport;
  readonly store: Store;
  readonly tracer: Tracer | undefined;
  readonly inbox: Input[] = [];
  /** The local clock reading when the current input arrived. */
  now: number;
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

  /** A new id for a proposal, read or transfer in the core; unique since the start. */
  nextId(): number {
    return ++this.#lastId;
  }

  /** Adds an input behind those in the inbox. It is handled before the current call returns. */
  put(input: Input): void {
    this.inbox.push(input);
  }
}
