/**
 * The simulated network, which carries each message over one of the links in topology.ts.
 *
 * Messages between members behave like datagrams: they may be lost, duplicated, reordered,
 * truncated or changed, and Raft must tolerate that. Messages of clients behave like those on a
 * connection: late or lost, but never duplicated or changed, since only commands in a session may
 * be repeated. Random draws depend on (link, type, ordinal), so the fate of the 7th AppendEntries
 * on 2->3 depends on nothing else. The production decoder must refuse changed frames. In runs
 * without encoded messages, a changed frame counts as lost. On a link with limited bandwidth, a
 * message first passes through transmitter.ts.
 */

import type { MemberId } from '../../../packages/core/src/index.ts';
import type { MemberMessage } from '../../../packages/replica/src/index.ts';
import type { NetworkKnobs } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import { sampleLatency } from '../time/latency.ts';
import type { Randomness, Stream } from '../time/random.ts';
import { damagedFrame, decodeFlight } from './damage.ts';
import { CLIENT_BASE, type Delays, Flight, type Link, type Loss, SLICE_END } from './link.ts';
import { type NetworkHost, Topology } from './topology.ts';
import { type Medium, Transmitter, transmissionTime } from './transmitter.ts';
import { raftWire, type Wire } from './wire.ts';

/** Receives the events that a trace shows. */
export interface NetworkTrace {
  /** `arrival` is Infinity if the steps of a schedule decide it. */
  onSend(flight: Flight, arrival: Micros): void;
  onLost(flight: Flight, loss: Loss): void;
  /** Called when a message leaves a bandwidth-limited link's queue, with its final arrival time. */
  onTransmitted?(flight: Flight, arrival: Micros): void;
}

/** A copy of a message between members, which arrives only if it is delivered. */
export interface HeldCopy {
  readonly from: number;
  readonly to: number;
  readonly type: string;
  deliver(): void;
}

/** The default size of a client's message. A system can override it with `sizeOfClientMessage`. */
const CLIENT_MESSAGE_BYTES = 100;

/** All links and all messages in transit. */
export class Network {
  readonly #host: NetworkHost;
  readonly #bytes: boolean;
  readonly #wire: Wire;
  readonly #request: number;
  readonly #reply: number;
  readonly #topology: Topology;
  #copiers: readonly { readonly id: MemberId; readonly take: (copy: HeldCopy) => void }[] = [];
  readonly #pool: Flight[] = [];

  /** When the last message that was sent on an unhealed link is due. */
  lastArrival: Micros = 0;
  /** Number of messages that arrived, by type number. */
  readonly delivered: Float64Array;
  /** Statistics of all links. */
  readonly counts = {
    sent: 0,
    blocked: 0,
    dropped: 0,
    duplicated: 0,
    reordered: 0,
    corrupted: 0,
    truncated: 0,
    /** Refused by the production decoder. */
    refused: 0,
    evicted: 0,
    held: 0,
  };
  /** If true, all links have the same latency. Healing alone keeps the plan's asymmetry. */
  ignoresAsymmetry = false;
  trace: NetworkTrace | null = null;
  /** Called for each lost message between a client and a member. */
  onClientLoss: (message: unknown, loss: Loss) => void = () => {};
  /** The bytes of a message between a client and a member. Only limited bandwidth needs them. */
  sizeOfClientMessage: (message: unknown) => number = () => CLIENT_MESSAGE_BYTES;
  /** If true, a message that takes long to send also arrives in parts (`Flight.part`). */
  deliversParts = false;
  /** @internal If true, messages go straight to the host, which decides what becomes of them. */
  isBypassed = false;

  constructor(
    host: NetworkHost,
    randomness: Randomness,
    planned: NetworkKnobs,
    clients: number,
    bytes: boolean,
    wire: Wire = raftWire(),
  ) {
    this.#host = host;
    this.#topology = new Topology(host, randomness, planned, clients, wire);
    this.#bytes = bytes;
    this.#wire = wire;
    this.#request = wire.numberOf('ClientRequest');
    this.#reply = wire.numberOf('ClientReply');
    this.delivered = new Float64Array(wire.types.length);
  }

  /** The name of a flight's type. */
  typeOf({ type }: Pick<Flight, 'type'>): string {
    return this.#wire.types[type]!;
  }

  /** The link between two members, if both exist. */
  link(from: MemberId, to: MemberId): Link | undefined {
    return this.#topology.link(from, to);
  }

  /** Creates links between a member and all existing endpoints. */
  addMember(id: MemberId): void {
    this.#topology.addMember(id);
  }

  /**
   * Creates links between a client and a member, in both directions. For clients of the plan,
   * `addMember` does this.
   */
  addClient(client: number, id: MemberId): void {
    this.#topology.addClient(client, id);
  }

  // --- sending

  sendPeer(from: MemberId, incarnation: string, message: MemberMessage): void {
    this.send(from, message.to, message.type, incarnation, message);
  }

  send(from: number, to: number, type: string, incarnation: string, message: unknown): void {
    const link = this.link(from, to);
    // A configuration may name a member that does not exist yet; connections to it fail.
    if (link === undefined) return;
    const flight = this.#flight(link, this.#wire.numberOf(type));
    flight.incarnation = incarnation;
    flight.message = message;
    this.#send(flight);
  }

  sendRequest(client: number, to: MemberId, request: unknown): void {
    this.#sendClient(CLIENT_BASE + client, to, this.#request, request);
  }

  sendReply(from: MemberId, client: number, reply: unknown): void {
    this.#sendClient(from, CLIENT_BASE + client, this.#reply, reply);
  }

  #sendClient(from: number, to: number, type: number, message: unknown): void {
    const link = this.#topology.clientLink(from, to);
    if (link === undefined) return;
    const flight = this.#flight(link, type);
    flight.message = message;
    this.#send(flight);
  }

  #flight(link: Link, type: number): Flight {
    const ordinal = link.ordinals[type]!;
    link.ordinals[type] = ordinal + 1;
    return this.#blank(link, type, ordinal);
  }

  #blank(link: Link, type: number, ordinal: number): Flight {
    const flight = this.#pool.pop() ?? new Flight();
    flight.link = link;
    flight.type = type;
    flight.ordinal = ordinal;
    flight.copy = false;
    flight.evicted = false;
    flight.damaged = false;
    flight.incarnation = '';
    flight.size = 0;
    flight.waited = 0;
    flight.part = 0;
    return flight;
  }

  #send(flight: Flight): void {
    const link = flight.link!;
    const key = flight.key;
    this.counts.sent += 1;
    if (this.isBypassed) {
      this.trace?.onSend(flight, link.to < CLIENT_BASE ? Infinity : this.#host.now);
      this.#host.launch(flight, this.#host.now);
      return;
    }
    if (link.blocked(flight.type)) {
      this.#lose(flight, 'blocked');
      return;
    }

    const knobs = link.knobs;
    if (chance(link.draws.drop, key, knobs.drop)) {
      this.#lose(flight, 'dropped');
      return;
    }
    if (link.isClient) {
      this.#launch(flight, knobs, link.draws.delays, key);
      return;
    }

    if (this.#bytes) flight.bytes = this.#wire.encode(flight.message);
    if (chance(link.draws.duplicate, key, knobs.duplicate)) this.#copy(flight, knobs);
    else if (this.#copiers.length > 0) this.#holdCopy(flight);
    if (this.#damaged(flight, knobs)) {
      this.#lose(flight, 'damaged');
      return;
    }
    this.#launch(flight, knobs, link.draws.delays, key);
  }

  #copy(flight: Flight, knobs: NetworkKnobs): void {
    this.counts.duplicated += 1;
    this.#launch(this.#copyOf(flight), knobs, flight.link!.draws.copyDelays, flight.key);
  }

  #holdCopy(flight: Flight): void {
    const { from, to, flights } = flight.link!;
    const copier = this.#copiers.find(({ id }) => id === from || id === to);
    if (copier === undefined) return;
    const copy = this.#copyOf(flight);
    // The copy keeps the key of the original, so a recording shows it as a second delivery.
    copy.copy = false;
    const deliver = (): void => {
      copy.position = flights.push(copy) - 1;
      this.#host.launch(copy, this.#host.now + 1);
    };
    copier.take({ from, to, type: this.typeOf(copy), deliver });
  }

  #copyOf(flight: Flight): Flight {
    const copy = this.#blank(flight.link!, flight.type, flight.ordinal);
    copy.copy = true;
    copy.incarnation = flight.incarnation;
    copy.message = flight.message;
    copy.bytes = flight.bytes;
    return copy;
  }

  /**
   * Corrupts or truncates the frame at random. Returns true if the message is lost at once, since
   * this run has no frames.
   */
  #damaged(flight: Flight, knobs: NetworkKnobs): boolean {
    const link = flight.link!;
    const key = flight.key;
    const corrupt = chance(link.draws.corrupt, key, knobs.corrupt);
    const truncate = chance(link.draws.truncate, key, knobs.truncate);
    if (!corrupt && !truncate) return false;

    if (corrupt) this.counts.corrupted += 1;
    if (truncate) this.counts.truncated += 1;
    if (flight.bytes === null) return true;
    flight.damaged = true;
    flight.bytes = damagedFrame(this.#wire, flight.bytes, link.draws.damage.at(key), truncate);
    return false;
  }

  #launch(flight: Flight, knobs: NetworkKnobs, delays: Delays, key: number): void {
    const link = flight.link!;
    const sampled = sampleLatency(knobs.latency, delays.latency.at(key));
    const factor = this.ignoresAsymmetry ? 1_000_000 : link.factor;
    flight.latency = Math.max(1, Math.floor((sampled * factor) / 1_000_000));
    flight.reorderedBy = -1;
    if (!link.isClient && chance(delays.reorder, key, knobs.reorder)) {
      flight.reorderedBy = delays.reorderBy.belowAt(key, knobs.reorderWindow + 1);
      this.counts.reordered += 1;
    }

    const { transmitter } = link;
    const isQueued = knobs.bandwidth !== undefined || (transmitter?.backlog ?? 0) > 0;
    if (isQueued && !this.#hasRoom(flight, knobs)) {
      this.counts.evicted += 1;
      this.#lose(flight, 'evicted');
      return;
    }
    if (!link.isClient && link.flights.length >= knobs.capacity) this.#evictOne(link, key);
    flight.position = link.flights.length;
    link.flights.push(flight);
    if (isQueued) this.#enqueue(flight);
    else {
      const arrival = this.#arrivalOf(flight);
      this.trace?.onSend(flight, arrival);
      this.#host.launch(flight, arrival);
    }
  }

  /** Returns the time at which a message will arrive if it leaves its sender now. */
  #arrivalOf(flight: Flight): Micros {
    const link = flight.link!;
    let arrival = this.#host.now + flight.latency;
    if (flight.reorderedBy >= 0) arrival += flight.reorderedBy;
    else if (!flight.copy) {
      if (arrival < link.lastArrival) arrival = link.lastArrival;
      link.lastArrival = arrival;
    }
    if (arrival > this.lastArrival && !link.healed) this.lastArrival = arrival;
    return arrival;
  }

  /**
   * Computes the message's size, and returns whether it fits into the link's queue. It always fits
   * if the queue is empty or the sender has flow control.
   */
  #hasRoom(flight: Flight, { queueBytes = Infinity }: NetworkKnobs): boolean {
    const { isClient, transmitter } = flight.link!;
    const size = isClient
      ? this.sizeOfClientMessage(flight.message)
      : (this.#wire.sizeOf?.(flight.message) ??
        (flight.bytes ?? this.#wire.encode(flight.message)).length);
    flight.size = Math.max(1, size);
    if (isClient || this.#wire.hasFlowControl?.(flight.message)) return true;
    const backlog = transmitter?.backlog ?? 0;
    return backlog === 0 || backlog + flight.size <= queueBytes;
  }

  /** Queues a message. The times in the trace are estimates, based on the current bandwidth. */
  #enqueue(flight: Flight): void {
    const link = flight.link!;
    const { now } = this.#host;
    const { bandwidth } = link.knobs;
    link.transmitter ??= new Transmitter(link, this.#medium);
    flight.waited = transmissionTime(link.transmitter.backlog, bandwidth);
    const leaves = now + flight.waited + transmissionTime(flight.size, bandwidth);
    this.trace?.onSend(flight, leaves + flight.latency + Math.max(0, flight.reorderedBy));
    link.transmitter.push(flight, now);
  }

  readonly #medium: Medium = {
    wakeAt: (link, at) => {
      const token = this.#blank(link, 0, 0);
      token.part = SLICE_END;
      this.#host.launch(token, at);
      return token;
    },
    onPartSent: (flight, bytes) => {
      if (!this.deliversParts || flight.evicted) return;
      const part = this.#copyOf(flight);
      part.copy = false;
      part.part = bytes;
      part.latency = flight.latency;
      part.reorderedBy = -1;
      const arrival = this.#arrivalOf(part);
      // A reordered or duplicated message must still arrive after its own partial deliveries.
      if (flight.copy || flight.reorderedBy >= 0) flight.latency = arrival - this.#host.now;
      this.#host.launch(part, arrival);
    },
    onSent: (flight) => {
      const arrival = this.#arrivalOf(flight);
      this.trace?.onTransmitted?.(flight, arrival);
      this.#host.launch(flight, arrival);
    },
  };

  #evictOne(link: Link, key: number): void {
    const victim = link.flights[link.draws.evict.belowAt(key, link.flights.length)];
    if (victim === undefined || this.#wire.isSpared?.(victim.message, link.knobs.capacity)) return;
    this.#evict(victim);
  }

  /**
   * @internal Drops a member's in-flight messages to its peers, as if it had closed its
   * connections.
   */
  discard(from: MemberId): void {
    for (const to of this.#topology.members) {
      const link = this.link(from, to);
      for (const flight of link?.flights.slice() ?? []) this.#evict(flight);
      link?.transmitter?.flush(this.#host.now);
    }
  }

  #evict(victim: Flight): void {
    this.counts.evicted += 1;
    victim.evicted = true;
    this.trace?.onLost(victim, 'evicted');
    this.#leave(victim);
  }

  // --- arriving

  /**
   * Called when a flight is due. Returns true if it arrives, with its `message` set, and false if
   * it is held, lost or refused. After handling the message, the world returns the flight with
   * `recycle`.
   */
  arrive(flight: Flight): boolean {
    const link = flight.link!;
    if (flight.part !== 0) return this.#arrivePart(flight, link);
    if (flight.evicted) {
      this.recycle(flight);
      return false;
    }
    if (link.isClogged(flight.type)) {
      this.counts.held += 1;
      link.held.push(flight);
      return false;
    }

    this.#leave(flight);
    if (link.blocked(flight.type)) {
      this.#lose(flight, 'blocked');
      return false;
    }

    if (flight.bytes !== null && !decodeFlight(this.#wire, flight, flight.bytes)) {
      this.counts.refused += 1;
      this.#lose(flight, 'refused');
      return false;
    }
    this.delivered[flight.type] = this.delivered[flight.type]! + 1;
    return true;
  }

  /** Counts a delivery that bypassed the network, such as a member's message to itself. */
  countDelivered(type: string): void {
    this.delivered[this.#wire.numberOf(type)]! += 1;
  }

  /**
   * Handles the arrival of a message's first bytes, and returns whether to tell the receiver. If
   * the link is blocked, the receiver learns of these bytes only when later ones arrive.
   */
  #arrivePart(flight: Flight, link: Link): boolean {
    if (flight.part === SLICE_END) link.transmitter!.onSliceEnd(flight, this.#host.now);
    else if (!link.isClogged(flight.type) && !link.blocked(flight.type)) return true;
    this.recycle(flight);
    return false;
  }

  /** Drops a flight whose receiver is down. */
  undeliverable(flight: Flight): void {
    this.#lose(flight, 'down');
  }

  recycle(flight: Flight): void {
    // The host may deliver the same message again.
    if (this.isBypassed) return;
    flight.link = null;
    flight.message = null;
    flight.bytes = null;
    this.#pool.push(flight);
  }

  #leave(flight: Flight): void {
    const flights = flight.link!.flights;
    const last = flights.pop()!;
    if (last === flight) return;
    flights[flight.position] = last;
    last.position = flight.position;
  }

  #lose(flight: Flight, loss: Loss): void {
    if (loss === 'blocked') this.counts.blocked += 1;
    else if (loss === 'dropped') this.counts.dropped += 1;
    this.trace?.onLost(flight, loss);
    if (flight.link!.isClient) this.onClientLoss(flight.message, loss);
    this.recycle(flight);
  }

  /** Yields the messages between members that are still in transit. */
  *inTransit(): Generator<Flight> {
    for (const from of this.#topology.members) {
      for (const to of this.#topology.members) yield* this.link(from, to)?.flights ?? [];
    }
  }

  // --- faults

  /** Drops messages until this is undone, including those in transit that would arrive before. */
  block(from: number, to: number, types: readonly string[] | undefined): () => void {
    return once(this.#topology.block(from, to, types));
  }

  /**
   * Overrides settings of links. Overrides can overlap; for each setting, the latest one counts.
   */
  tune(from: number | null, to: number | null, knobs: Partial<NetworkKnobs>): () => void {
    return once(this.#topology.tune(from, to, knobs));
  }

  /** Passes a copy of each message from or to this member to `take`, until this is undone. */
  copyMessages(id: MemberId, take: (copy: HeldCopy) => void): () => void {
    const copier = { id, take };
    this.#copiers = [...this.#copiers, copier];
    return () => {
      this.#copiers = this.#copiers.filter((one) => one !== copier);
    };
  }

  /** Holds messages that would arrive until this is undone, then delivers them in order. */
  clog(from: number, to: number, types?: readonly string[]): () => void {
    return once(this.#topology.clog(from, to, types));
  }

  /**
   * Heals the links between these endpoints for good (0 stands for the clients): no loss, no
   * reordering, no limit of bandwidth, and a uniform latency in [latency / 2, latency].
   */
  heal(endpoints: readonly number[], latency: Micros): void {
    this.#copiers = [];
    this.#topology.heal(endpoints, latency);
  }

  /** @internal Yields the links between members, and then those of clients. */
  links(): Generator<Link> {
    return this.#topology.links();
  }
}

function chance(stream: Stream, key: number, ppm: number): boolean {
  return ppm > 0 && stream.belowAt(key, 1_000_000) < ppm;
}

/** Wraps an undo function so that further calls have no effect. */
export function once(action: () => void): () => void {
  let done = false;
  return () => {
    if (done) return;
    done = true;
    action();
  };
}
