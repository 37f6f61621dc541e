/**
 * Simulated connections between clients and members, which carry the frames of the production
 * client (docs/reference/wire-protocol.md) as objects. A connection delivers frames in order, or
 * not at all: it breaks at the first frame that is lost. A member that has restarted since resets
 * it.
 */

import type { Index, MemberId, Raft } from '../../../packages/core/src/index.ts';
import {
  type ClientReply,
  type ClientRequest,
  ClientWatches,
  type Replica,
} from '../../../packages/replica/src/index.ts';
import {
  type Cancel,
  type ClusterNews,
  type EventFrame,
  type Goodbye,
  type Hello,
  type NodeRequest,
  type Receipt,
  type Welcome,
  WIRE_VERSION,
} from '../../../packages/wire/src/index.ts';
import type { Part } from '../engine/link.ts';
import { addressOf } from '../plan/addresses.ts';
import type { ClientOperation } from '../plan/observer.ts';
import type { Micros } from '../time/clock.ts';
import type { Flows } from './flows.ts';
import { ServedWatches } from './rules/watches.ts';

export interface Connection {
  readonly id: number;
  readonly member: MemberId;
  /** The member's epoch in which it was accepted, or -1 until then. */
  epoch: number;
  /** True once it was lost, or closed by the client. */
  isBroken: boolean;
  /** How many requests may be open, and how many are. */
  credits: number;
  open: number;
  /** When the client last probed the member. */
  probedAt: Micros;
  /** The flow control of both ends. Null if the run's links have no bandwidth limit. */
  flows: Flows | null;
}

/**
 * The frames of flow control. A receipt tells the sender how many bytes have arrived. A `part`
 * stands for some bytes of a large message, which itself is delivered later.
 */
export type FlowFrame = Receipt | { readonly type: 'part' };

/** A client's request; the reply refers to it. */
export interface Submission {
  readonly client: number;
  /** The operation, or null for a request that belongs to the connection or the session. */
  readonly operation: ClientOperation | null;
  /** The number of this attempt at the operation. */
  readonly attempt: number;
  readonly request:
    | ClientRequest
    | Hello
    | Cancel
    | FlowFrame
    | Extract<NodeRequest, { type: 'Status' | 'Watch' }>;
  /** The connection that waits for the answer, or null if none does. */
  readonly connection: Connection | null;
  readonly requestId: number;
  /** True if the network delivers it twice. */
  readonly isDuplicated: boolean;
  /** True for a request that was made invalid on purpose. */
  readonly isMalformed?: boolean;
  /** The message's size in bytes, once it has been computed. */
  size?: number;
}

export interface Submitted {
  readonly submission: Submission;
  readonly reply:
    | ClientReply
    | Welcome
    | ClusterNews
    | Goodbye
    | EventFrame
    | FlowFrame
    | { readonly type: 'reset' };
  size?: number;
}

/** The part of a member's status that clients read. */
export interface Status {
  /** Only live queries need it. */
  readonly leader?: MemberId;
  readonly configuration: { readonly members: readonly { readonly clientAddress: string }[] };
}

/** The member that a connection leads to. */
interface ConnectedMember {
  readonly id: MemberId;
  readonly epoch: number;
  readonly raft: Raft | null;
  readonly replica: Replica | null;
  readonly hasTables: boolean;
}

/**
 * Credits of a connection, chosen by member id and epoch. Some are so few that clients must wait.
 */
const CREDITS = [1, 2, 64, 64, 64, 64, 64, 64];

/**
 * How many unanswered requests a connection may have on a slow link. It is high enough that a
 * client can still send a probe, to see if the member is alive, while replies are delayed.
 */
const SLOW_LINK_CREDITS = 16;

/** The watches that one connection may have, chosen likewise. Some clients are refused more. */
const MAX_WATCHES = [1, 3, 8];

/** The watches of a connection, and the requests that began them, by their ids. */
interface Watching {
  readonly watches: ClientWatches;
  readonly submissions: Map<number, Submission>;
}

export const CLUSTER = 'simulated';

/** A member's end of its connections. */
export class MemberConnections {
  readonly #member: ConnectedMember;
  readonly #sendReply: (submitted: Submitted) => void;
  /** The hello of each connection since the member started. */
  #hellos: Submission[] = [];
  readonly #watches = new Map<Connection, Watching>();
  readonly watches = new ServedWatches();
  /** The connections whose reads are deferred, because too many replies are still unsent. */
  readonly #full = new Set<Flows>();
  #leader: MemberId = 0;
  #configurationIndex: Index = 0;

  constructor(member: ConnectedMember, sendReply: (submitted: Submitted) => void) {
    this.#member = member;
    this.#sendReply = sendReply;
  }

  /** Whether any client has an open watch or live query. */
  hasWatches(): boolean {
    return [...this.#watches.values()].some(({ watches, submissions }) =>
      [...submissions.keys()].some((requestId) => watches.has(requestId)),
    );
  }

  /** Handles a request that does not need the replica. Returns false if it is for the replica. */
  tryHandle(submission: Submission): boolean {
    const { connection, request } = submission;
    if (connection === null) return false;
    if (request.type === 'hello' || connection.epoch === this.#member.epoch)
      connection.flows?.onSubmission(submission);
    if (request.type === 'hello') this.reply(submission, this.#welcome(submission, request));
    else if (connection.epoch !== this.#member.epoch) this.reply(submission, { type: 'reset' });
    else if (request.type === 'Status') this.reply(submission, this.#status());
    else if (request.type === 'Watch') this.#watch(connection, submission, request.query);
    else if (request.type === 'cancel') this.#cancel(connection, request.requestId);
    else return request.type === 'receipt' || request.type === 'part';
    return true;
  }

  /** Reports a partly received message to flow control, if the message is from a client. */
  onPart({ message, bytes }: Part): void {
    const { connection } = message as Partial<Submission>;
    if (connection?.epoch === this.#member.epoch) connection.flows?.member.onPart(bytes);
  }

  #welcome(hello: Submission, { clusterId }: Hello): Welcome | Goodbye {
    if (!['', CLUSTER].includes(clusterId)) {
      return { type: 'goodbye', code: 'WRONG_CLUSTER', reason: '' };
    }
    const { id, epoch, raft } = this.#member;
    const connection = hello.connection!;
    const credits = connection.flows ? SLOW_LINK_CREDITS : CREDITS[(id + epoch) % CREDITS.length]!;
    connection.epoch = epoch;
    connection.credits = credits;
    connection.flows?.accept(
      this.#member.hasTables,
      (requestId) => this.#watches.get(connection)?.watches.currentIndex(requestId) ?? 0,
    );
    this.#hellos.push(hello);
    const { leader } = raft!;
    const leaderAddress = addressOf(leader);
    return {
      type: 'welcome',
      version: WIRE_VERSION,
      clusterId: CLUSTER,
      id,
      leader,
      leaderAddress,
      credits,
    };
  }

  #status(): ClientReply {
    const { configuration, lastApplied, leader } = this.#member.raft!;
    const members = configuration.members.map(({ id }) => ({ clientAddress: addressOf(id) }));
    const value: Status = { configuration: { members }, ...(this.#member.hasTables && { leader }) };
    return { type: 'Ok', index: lastApplied, value };
  }

  #watch(connection: Connection, submission: Submission, query: unknown): void {
    const { watches, submissions } = this.#watches.get(connection) ?? this.#watching(connection);
    submissions.set(submission.requestId, submission);
    watches.begin(submission.requestId, query);
  }

  #cancel(connection: Connection, requestId: number): void {
    const watching = this.#watches.get(connection);
    const submission = watching?.submissions.get(requestId);
    if (submission !== undefined) this.watches.cancelled(submission);
    watching?.watches.cancel(requestId);
  }

  #watching(connection: Connection): Watching {
    const submissions = new Map<number, Submission>();
    const send = (requestId: number, frame: Submitted['reply']): null => {
      if (connection.isBroken) {
        for (const submission of submissions.values()) this.watches.ended(submission);
        watches.close();
      } else this.reply(submissions.get(requestId)!, frame);
      return null;
    };

    // The watches of a definition with tables are live queries, which have their own rules and
    // limit.
    const { id, epoch, replica, hasTables } = this.#member;
    const event = (requestId: number, index: Index, value: unknown): null => {
      if (!hasTables) this.watches.sent(submissions.get(requestId)!, index, value);
      return send(requestId, { type: 'event', requestId, index, value });
    };
    const reply = (requestId: number, last: ClientReply): void => {
      this.watches.ended(submissions.get(requestId)!, last);
      send(requestId, last);
    };
    const most = hasTables ? Infinity : MAX_WATCHES[(id + epoch) % MAX_WATCHES.length]!;
    const watches = new ClientWatches(replica!, { event, reply }, most);

    this.#watches.set(connection, { watches, submissions });
    return { watches, submissions };
  }

  /** Notifies all clients of a new leader or configuration. */
  broadcastChanges(): void {
    const { leader, configuration, configurationIndex } = this.#member.raft!;
    if (leader === this.#leader && configurationIndex === this.#configurationIndex) return;
    this.#leader = leader;
    this.#configurationIndex = configurationIndex;
    this.#hellos = this.#hellos.filter(({ connection }) => !connection!.isBroken);
    if (this.#hellos.length === 0) return;
    const addresses = configuration.members.map((member) => addressOf(member.id));
    const leaderAddress = addressOf(leader);
    const news = { type: 'cluster', leader, leaderAddress, addresses } as const;
    for (const hello of this.#hellos) this.reply(hello, news);
  }

  /** Drops all connections when the member stops. */
  close(): void {
    this.#hellos = [];
    this.#full.clear();
    for (const { submissions } of this.#watches.values()) {
      for (const submission of submissions.values()) this.watches.ended(submission);
    }
    this.#watches.clear();
  }

  reply(submission: Submission, reply: Submitted['reply']): void {
    const flows = submission.connection?.flows;
    if (flows) flows.reply({ submission, reply });
    else this.#sendReply({ submission, reply });
    if (flows?.isFull) this.#full.add(flows);
  }

  /** Whether any connection with a full send buffer has drained or broken since the last call. */
  takeRoom(): boolean {
    const { size } = this.#full;
    if (size > 0) for (const flows of this.#full) if (!flows.isFull) this.#full.delete(flows);
    return this.#full.size < size;
  }
}
