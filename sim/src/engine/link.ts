/**
 * One direction between two endpoints: its settings, random draws, blocks, and messages in transit.
 * network.ts uses them. The draws for a message depend on (link, type, ordinal): the streams here
 * belong to the link, and `Flight.key` provides the rest.
 */

import type { PeerMessage } from '../../../packages/core/src/index.ts';
import type { NetworkKnobs } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { Randomness, Stream } from '../time/random.ts';
import { ref, Text } from '../violations/text.ts';
import type { Transmitter } from './transmitter.ts';

/**
 * Endpoints of clients are numbered from here; those of members are below, and 0 stands for all
 * clients.
 */
export const CLIENT_BASE = 0x10000;

/** Message types between Raft members. Their positions are part of the keys of random draws. */
export const PEER_TYPES = [
  'RequestVote',
  'RequestVoteReply',
  'PreVote',
  'PreVoteReply',
  'AppendEntries',
  'AppendEntriesReply',
  'InstallSnapshot',
  'InstallSnapshotReply',
  'TimeoutNow',
  'TimeoutNowReply',
  'ReadIndex',
  'ReadIndexReply',
  'ForwardProposal',
  'ForwardProposalReply',
] as const satisfies readonly PeerMessage['type'][];

/** All message types of a cluster. New types go at the end. */
export const LINK_TYPES = [
  ...PEER_TYPES,
  'ClientRequest',
  'ClientReply',
  'Meet',
  'About',
  'StateDigest',
  'Receipt',
  'FetchSnapshot',
] as const;

const typeNumbers = new Map<string, number>(LINK_TYPES.map((type, number) => [type, number]));

/** Position of a type in LINK_TYPES. */
export function typeNumber(type: string): number {
  const number = typeNumbers.get(type);
  if (number === undefined) throw new Error(`no link carries ${type}`);
  return number;
}

/** The reason why a message did not arrive. */
export type Loss = 'blocked' | 'dropped' | 'evicted' | 'refused' | 'damaged' | 'down';

/** The value of `Flight.part` that marks a timer of a link's transmitter, and not a message. */
export const SLICE_END = -1;

/** The first bytes of a message, whose rest is still on its way. */
export interface Part {
  readonly message: unknown;
  readonly incarnation: string;
  readonly bytes: number;
}

/** A message in transit. The objects are reused, so nobody may keep one after its arrival. */
export class Flight {
  link: Link | null = null;
  type = 0;
  /** Counted per (link, type); copies have the same one. */
  ordinal = 0;
  copy = false;
  /** A PeerMessage, or a client's request or its reply. */
  message: unknown = null;
  /** The frame, if messages are encoded in this run. */
  bytes: Uint8Array | null = null;
  /** Whether the frame was changed in transit. */
  damaged = false;
  /** The sender's incarnation, as proven by its connection. */
  incarnation = '';
  evicted = false;
  /** Position in its link's list of flights. */
  position = 0;
  /** The message's size in bytes on a bandwidth-limited link, and 0 on any other. */
  size = 0;
  /** On a bandwidth-limited link: when the message was queued, and how long it waited there. */
  queuedAt: Micros = 0;
  waited: Micros = 0;
  /** The message's latency, and its extra delay if it is reordered (otherwise -1). */
  latency: Micros = 0;
  reorderedBy: Micros = -1;
  /**
   * 0 for a whole message. A positive number means that only so many bytes of `message` arrive.
   * `SLICE_END` means that this is no message, but a timer of the link's transmitter.
   */
  part = 0;

  /** Identifies the message in the choice log. */
  get key(): number {
    return (this.type << 25) | (this.copy ? 0x100_0000 : 0) | this.ordinal;
  }
}

/** The random streams that determine when a message arrives. */
export interface Delays {
  readonly latency: Stream;
  readonly reorder: Stream;
  readonly reorderBy: Stream;
}

/** A zero for each of the 64 possible message types. Slicing this is much cheaper than `fill`. */
const ZEROS: readonly number[] = Array.from({ length: 64 }, () => 0);

class LinkDraws {
  readonly delays: Delays;
  /** A duplicated message has its own delay, and may arrive before or long after the original. */
  readonly copyDelays: Delays;
  readonly drop: Stream;
  readonly duplicate: Stream;
  readonly corrupt: Stream;
  readonly truncate: Stream;
  readonly damage: Stream;
  readonly evict: Stream;

  constructor(randomness: Randomness, from: number, to: number) {
    const stream = (purpose: string): Stream => randomness.own(purpose, from, to);
    this.delays = {
      latency: stream('network.latency'),
      reorder: stream('network.reorder'),
      reorderBy: stream('network.reorder-by'),
    };
    this.copyDelays = {
      latency: stream('network.copy-latency'),
      reorder: stream('network.copy-reorder'),
      reorderBy: stream('network.copy-reorder-by'),
    };
    this.drop = stream('network.drop');
    this.duplicate = stream('network.duplicate');
    this.corrupt = stream('network.corrupt');
    this.truncate = stream('network.truncate');
    this.damage = stream('network.damage');
    this.evict = stream('network.evict');
  }
}

/** One direction between two endpoints. */
export class Link {
  readonly from: number;
  readonly to: number;
  /** The settings in force: planned, overridden, or healed permanently. */
  knobs: NetworkKnobs;
  /** Latency factor in ppm. */
  readonly factor: number;
  readonly isClient: boolean;
  healed = false;
  blocks = 0;
  readonly blockedTypes: number[];
  readonly cloggedTypes: number[];
  clogs = 0;
  readonly held: Flight[] = [];
  readonly flights: Flight[] = [];
  readonly ordinals: number[];
  /** The latest arrival so far: without reordering, no message overtakes it. */
  lastArrival: Micros = 0;
  /** Null until the link first has a limited bandwidth. */
  transmitter: Transmitter | null = null;
  readonly #randomness: Randomness;
  #draws: LinkDraws | null = null;

  /** `types` is the number of message types. */
  constructor(
    from: number,
    to: number,
    knobs: NetworkKnobs,
    randomness: Randomness,
    types: number,
  ) {
    this.blockedTypes = ZEROS.slice(0, types);
    this.cloggedTypes = ZEROS.slice(0, types);
    this.ordinals = ZEROS.slice(0, types);
    this.from = from;
    this.to = to;
    this.knobs = knobs;
    this.isClient = from >= CLIENT_BASE || to >= CLIENT_BASE;
    this.#randomness = randomness;
    this.factor = asymmetry(knobs.asymmetry, randomness.own('network.asymmetry', from, to));
  }

  /**
   * The random streams are created lazily. A run needs none if its scenario lists every event in
   * `schedule`.
   */
  get draws(): LinkDraws {
    this.#draws ??= new LinkDraws(this.#randomness, this.from, this.to);
    return this.#draws;
  }

  isClogged(type: number): boolean {
    return this.clogs > 0 || this.cloggedTypes[type]! > 0;
  }

  blocked(type: number): boolean {
    return (this.blocks > 0 || this.blockedTypes[type]! > 0) && !this.healed;
  }
}

/** A factor from [1/x, x], in ppm; values above and below 1 are equally likely. */
function asymmetry(x: number, stream: Stream): number {
  if (x <= 1_000_000) return 1_000_000;
  const factor = stream.between(1_000_000, x);
  return stream.chance(500_000) ? factor : Math.max(1, Math.floor(1e12 / factor));
}

/** The name of an endpoint: n1, or c0 for a client. */
export function endpointName(endpoint: number): string {
  return endpoint >= CLIENT_BASE ? `c${endpoint - CLIENT_BASE}` : `n${endpoint}`;
}

/** The same for a message, where a member becomes part of the subject. */
export function endpointRef(endpoint: number): Text {
  return endpoint >= CLIENT_BASE ? new Text(endpointName(endpoint)) : ref.member(endpoint);
}
