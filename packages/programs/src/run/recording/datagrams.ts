/**
 * Records UDP datagrams in the journal as one-way messages, noting whether each was read or lost. A
 * broadcast or multicast becomes one message for each listening host.
 */
import type { Flight } from '../../../../../sim/src/index.ts';
import type { UdpActivity } from '../../kernel/activity.ts';
import { isBroadcast, isMulticast } from '../../kernel/ports.ts';
import type { Datagram } from '../../kernel/udp-socket.ts';
import type { Packet } from '../../kernel/wire.ts';
import type { Host } from '../host.ts';
import type { ProgramWorld } from '../world.ts';
import type { DatagramFacts, Journal, Message } from './journal.ts';
import { MAX_BYTES, plainData } from './payloads.ts';

type Trace = NonNullable<ProgramWorld['network']['trace']>;
type Loss = NonNullable<DatagramFacts['lost']>['reason'];

export class DatagramLog implements Trace {
  readonly #world: ProgramWorld;
  readonly #journal: Journal;
  readonly #packets: Trace;
  /** The journal's message for each datagram, and a second one if the network duplicated it. */
  readonly #messages = new WeakMap<Packet, Message[]>();
  /** All pairs of a host and a broadcast or multicast address on which that host has listened. */
  readonly #listeners = new Set<string>();
  /** Multicasts and broadcasts to hosts not in `#listeners`. They are recorded only if read. */
  readonly #unexpected = new WeakSet<Message>();

  /** Every network event is also forwarded to `packets`. */
  constructor(world: ProgramWorld, journal: Journal, packets: Trace) {
    this.#world = world;
    this.#journal = journal;
    this.#packets = packets;
  }

  onUdp(host: Host, datagram: Datagram, activity: UdpActivity): void {
    if (activity.type === 'sent') this.#sent(host, datagram, this.#world.members[activity.to - 1]);
    else if (activity.type === 'read') this.#read(datagram);
    else if (activity.type === 'overflowed') this.#lose(datagram, 'evicted');
    else this.#lose(datagram, host.isAlive ? 'refused' : 'down');
  }

  #sent({ name }: Host, datagram: Datagram, to: Host | undefined): void {
    const { address, port } = datagram.destination;
    const isGroup = isBroadcast(address) || isMulticast(address);
    const destination = isGroup || to === undefined ? `${address}:${port}` : `port ${port}`;
    const receiver = to?.name ?? address;
    const message: Message = {
      connection: {
        number: 0,
        client: name,
        server: receiver,
        entries: [],
        messages: [],
        isBroken: false,
        splits: [],
        holders: new Set<string>(),
      },
      from: name,
      to: receiver,
      type: 'UDP',
      detail: plainData(Buffer.from(datagram.bytes)).detail,
      isCut: datagram.bytes.length > MAX_BYTES,
      ordinal: 0,
      sent: this.#journal.now(),
      read: null,
      datagram: { destination, isCopy: false, lost: null },
    };
    this.#messages.set(datagram, [message]);
    const listener = `${receiver} ${destination}`;
    if (isGroup && to!.udp.socketsFor(datagram).length > 0) this.#listeners.add(listener);
    if (isGroup && !this.#listeners.has(listener)) this.#unexpected.add(message);
    else this.#journal.addMessage(message);
    if (to === undefined) this.#lose(datagram, 'dropped');
  }

  /**
   * Finds the packet's message that is neither read nor lost yet. A duplicate cannot be told from
   * its original, so the first outcome is attributed to the original.
   */
  #inTransit(packet: Packet): Message | undefined {
    return this.#messages
      .get(packet)
      ?.find(({ read, datagram }) => read === null && datagram!.lost === null);
  }

  #read(datagram: Datagram): void {
    const message = this.#inTransit(datagram);
    if (message === undefined) return;
    this.#journal.arrived(message);
    if (this.#unexpected.delete(message)) this.#journal.addMessage(message);
  }

  #lose(packet: Packet, reason: Loss): void {
    const message = this.#inTransit(packet);
    if (message !== undefined) message.datagram!.lost = { reason, at: this.#world.now };
  }

  /** Returns the journal's message for a packet in flight, or undefined if it is not a datagram. */
  #messageOf({ message, copy }: Flight): Message | undefined {
    const known = this.#messages.get(message as Packet);
    if (known === undefined || !copy) return known?.[0];
    if (known.length === 1) {
      const original = known[0]!;
      known.push({ ...original, datagram: { ...original.datagram!, isCopy: true } });
      if (this.#unexpected.has(original)) this.#unexpected.add(known[1]!);
      else this.#journal.addMessage(known[1]!);
    }
    return known[1];
  }

  #noteWait(flight: Flight): void {
    const message = this.#messageOf(flight);
    if (message === undefined || flight.size === 0) return;
    message.size = flight.size;
    message.waited = flight.waited;
  }

  onSend(flight: Flight, arrival: number): void {
    this.#packets.onSend(flight, arrival);
    this.#noteWait(flight);
  }

  onTransmitted(flight: Flight, arrival: number): void {
    this.#packets.onTransmitted?.(flight, arrival);
    this.#noteWait(flight);
  }

  onLost(flight: Flight, loss: Loss): void {
    this.#packets.onLost(flight, loss);
    if (this.#messageOf(flight) !== undefined) this.#lose(flight.message as Packet, loss);
  }
}
