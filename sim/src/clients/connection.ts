/**
 * Simulated connections between clients and members, which carry the frames of the production client (docs/wire-protocol.md) as objects. A connection
 * delivers frames in order, or not at all: it breaks at the first frame that is lost. A member that has restarted since resets it.
 */

import type { Index, MemberId, Raft } from 'seedraft/core';
import type { ClientReply, ClientRequest, Replica, StateMachine } from 'seedraft/replica';
import {
  type Cancel,
  type ClusterNews,
  type EventFrame,
  type Goodbye,
  type Hello,
  type NodeRequest,
  type Welcome,
  WIRE_VERSION,
} from 'seedraft/wire';
import type { ClientOperation } from '../plan/observer.ts';
import type { Micros } from '../time/clock.ts';

export interface Connection {
  readonly id: number;
  readonly member: MemberId;
  /** The member's epoch in which it was accepted; -1: it was not accepted yet. */
  epoch: number;
  /** Lost, or closed by the client. */
  isBroken: boolean;
  /** How many requests may be open, and how many are. */
  credits: number;
  open: number;
  /** When the client last asked for a sign of life. */
  probedAt: Micros;
}

/** A client's request; the reply refers to it. */
export interface Submission {
  readonly client: number;
  /** Null: the request belongs to the connection or to the session. */
  readonly operation: ClientOperation | null;
  /** Counted per operation. */
  readonly attempt: number;
  readonly request:
    | ClientRequest
    | Hello
    | Cancel
    | Extract<NodeRequest, { type: 'Status' | 'Watch' }>;
  /** Null: nobody waits for the answer on a connection. */
  readonly connection: Connection | null;
  readonly requestId: number;
  /** The network delivers it twice. */
  readonly isDoubled: boolean;
  /** No correct client sends it. */
  readonly isMalformed?: boolean;
}

export interface Submitted {
  readonly submission: Submission;
  readonly reply:
    | ClientReply
    | Welcome
    | ClusterNews
    | Goodbye
    | EventFrame
    | { readonly type: 'reset' };
}

/** The part of a member's status that clients read. */
export interface Status {
  readonly configuration: { readonly members: readonly { readonly clientAddress: string }[] };
}

/** The member that a connection leads to. */
interface Accepting {
  readonly id: MemberId;
  readonly epoch: number;
  readonly raft: Raft | null;
  readonly replica: Replica | null;
  readonly machine: StateMachine | null;
}

/** By the member's id and epoch: usually more than a client needs, sometimes so few that it has to wait. */
const CREDITS = [1, 2, 64, 64, 64, 64, 64, 64];

export const CLUSTER = 'simulated';

/** A member's end of its connections. */
export class Reception {
  readonly #member: Accepting;
  readonly #tell: (submitted: Submitted) => void;
  /** The hello of each connection since the member started. */
  #hellos: Submission[] = [];
  /** With the function that ends each. */
  readonly #watches = new Map<Submission, () => void>();
  #leader: MemberId = 0;
  #configurationIndex: Index = 0;

  constructor(member: Accepting, tell: (submitted: Submitted) => void) {
    this.#member = member;
    this.#tell = tell;
  }

  /** Handles a request that does not need the replica. False: it is for the replica. */
  takes(submission: Submission): boolean {
    const { connection, request } = submission;
    if (connection === null) return false;
    if (request.type === 'hello') this.#reply(submission, this.#greet(submission, request));
    else if (connection.epoch !== this.#member.epoch) this.#reply(submission, { type: 'reset' });
    else if (request.type === 'Status') this.#reply(submission, this.#status());
    else if (request.type === 'Watch') this.#watch(submission, request.query);
    else if (request.type === 'cancel') this.#cancel(connection, request.requestId);
    else return false;
    return true;
  }

  #greet(hello: Submission, { clusterId }: Hello): Welcome | Goodbye {
    if (!['', CLUSTER].includes(clusterId)) {
      return { type: 'goodbye', code: 'WRONG_CLUSTER', reason: '' };
    }
    const { id, epoch, raft } = this.#member;
    const credits = CREDITS[(id + epoch) % CREDITS.length]!;
    Object.assign(hello.connection!, { epoch, credits });
    this.#hellos.push(hello);
    const { leader } = raft!;
    const about = { clusterId: CLUSTER, id, leader, leaderAddress: addressOf(leader) };
    return { type: 'welcome', version: WIRE_VERSION, ...about, credits };
  }

  #status(): ClientReply {
    const { configuration, lastApplied } = this.#member.raft!;
    const members = configuration.members.map(({ id }) => ({ clientAddress: addressOf(id) }));
    const value: Status = { configuration: { members } };
    return { type: 'Ok', index: lastApplied, value };
  }

  #watch(submission: Submission, query: unknown): void {
    const { replica, machine } = this.#member;
    const { requestId, connection } = submission;
    const send = (index: Index, value: unknown): void => {
      if (connection!.isBroken) this.#forget(submission);
      else this.#reply(submission, { type: 'event', requestId, index, value });
    };
    this.#watches.set(submission, machine!.watch!(query, send)!);
    send(replica!.appliedIndex, null);
  }

  #cancel(connection: Connection, requestId: number): void {
    for (const watch of this.#watches.keys()) {
      if (watch.connection !== connection || watch.requestId !== requestId) continue;
      this.#forget(watch);
      this.#reply(watch, { type: 'Ok', index: this.#member.replica!.appliedIndex, value: null });
    }
  }

  /** A snapshot has replaced the state, so nobody knows which changes there were. */
  loseWatches(): void {
    for (const watch of this.#watches.keys()) {
      this.#forget(watch);
      this.#reply(watch, { type: 'Refused', code: 'WATCH_LOST', leader: this.#leader });
    }
  }

  #forget(watch: Submission): void {
    this.#watches.get(watch)?.();
    this.#watches.delete(watch);
  }

  /** Tells all clients about another leader or configuration. */
  tellNews(): void {
    const { leader, configuration, configurationIndex } = this.#member.raft!;
    if (leader === this.#leader && configurationIndex === this.#configurationIndex) return;
    this.#leader = leader;
    this.#configurationIndex = configurationIndex;
    this.#hellos = this.#hellos.filter(({ connection }) => !connection!.isBroken);
    if (this.#hellos.length === 0) return;
    const addresses = configuration.members.map((member) => addressOf(member.id));
    const leaderAddress = addressOf(leader);
    const news = { type: 'cluster', leader, leaderAddress, addresses } as const;
    for (const hello of this.#hellos) this.#reply(hello, news);
  }

  /** The member has stopped. */
  close(): void {
    this.#hellos = [];
    this.#watches.clear();
  }

  #reply(submission: Submission, reply: Submitted['reply']): void {
    this.#tell({ submission, reply });
  }
}

/** Empty for 0, which stands for no member. */
export function addressOf(member: MemberId): string {
  return member === 0 ? '' : `n${member}:1`;
}

export function memberAt(address: string): MemberId {
  return Number(address.slice(1, -2));
}
