/**
 * Every message of a run, from sending to delivery or loss. The network (in a schedule: the mail)
 * reports what is sent and lost. Deliveries come from the choice log, which identifies a message by
 * its link and key.
 */

import type { MemberMessage } from 'seedraft/replica';
import { endpointName, type Flight, type Loss, typeNumber } from '../../engine/link.ts';
import type { Mail, NetworkTrace } from '../../engine/network.ts';
import type { Micros } from '../../time/clock.ts';
import { valuesIn } from '../explanation/origins.ts';
import type { EventNumber, RecordedMessage } from '../format/recording.ts';

/** The current position of a run. */
export interface Moment {
  readonly event: EventNumber;
  readonly now: Micros;
}

export type Content = Pick<RecordedMessage, 'detail' | 'facts'>;

/** Describes the messages of a Raft cluster or of a user's protocol. */
export interface Contents {
  /** Names of the types, by number. */
  readonly types: readonly string[];
  member(message: unknown): Content;
  client(message: unknown): Content;
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };
type Row = Mutable<RecordedMessage>;

export class MessageLog implements NetworkTrace, Mail {
  readonly rows: Row[] = [];
  readonly #moment: Moment;
  readonly #contents: Contents;
  readonly #nameOf: (endpoint: number) => string;
  readonly #byKey = new Map<string, Row>();
  /** The messages themselves, by the id of their row. */
  readonly #sent = new Map<number, unknown>();

  constructor(moment: Moment, contents: Contents, nameOf = endpointName) {
    this.#moment = moment;
    this.#contents = contents;
    this.#nameOf = nameOf;
  }

  onSend(flight: Flight, arrival: Micros): void {
    this.#add(flight).arrivesAt = arrival;
  }

  onLost(flight: Flight, reason: Loss): void {
    const { from, to } = flight.link!;
    // A message that is lost at once was never reported as sent.
    const row = this.#byKey.get(keyOf(from, to, flight.key)) ?? this.#add(flight);
    row.lost = { reason, at: this.#moment.now };
  }

  onPosted(message: MemberMessage, ordinal: number): void {
    const { from, to, type } = message;
    const flight = { from, to, type: typeNumber(type), ordinal, isCopy: false };
    const key = keyOf(from, to, (flight.type << 25) | ordinal);
    this.#push(key, flight, this.#contents.member(message));
  }

  onDropped(message: MemberMessage, ordinal: number): void {
    const { from, to, type } = message;
    const row = this.#byKey.get(keyOf(from, to, (typeNumber(type) << 25) | ordinal));
    if (row !== undefined) row.lost = { reason: 'dropped', at: this.#moment.now };
  }

  /**
   * Marks a message as delivered; a second delivery is that of a copy. Returns null if its sending
   * was not seen, as for the clients of a schedule.
   */
  take(
    from: number,
    to: number,
    key: number,
    event: EventNumber,
    at: Micros,
  ): RecordedMessage | null {
    const row = this.#byKey.get(keyOf(from, to, key));
    if (row === undefined) return null;
    if (row.deliveredAt === null) {
      row.deliveredAt = event;
      row.arrivesAt ??= at;
      return row;
    }
    const copy = { ...row, id: this.rows.length, isCopy: true, arrivesAt: at, deliveredAt: event };
    this.rows.push(copy);
    this.#sent.set(copy.id, this.#sent.get(row.id));
    return copy;
  }

  /** Marks the messages that bring one of these values to a member for the first time. */
  markFirst(values: readonly string[]): void {
    const known = new Map<string, Set<string>>();
    const taken = this.rows.filter(({ deliveredAt }) => deliveredAt !== null);
    for (const row of taken.sort((one, other) => one.deliveredAt! - other.deliveredAt!)) {
      const firstSeen = known.get(row.to) ?? new Set();
      known.set(row.to, firstSeen);
      if (firstSeen.size === values.length) continue;
      const held = valuesIn(this.#sent.get(row.id));
      const brings = values.filter((value) => held.has(value) && !firstSeen.has(value));
      for (const value of brings) firstSeen.add(value);
      // Clients' messages are described by their operations.
      const isOfClient = row.facts.operation !== undefined;
      if (brings.length > 0 && !isOfClient) row.facts = { ...row.facts, brings };
    }
  }

  #add(flight: Flight): Row {
    const { from, to, isClient } = flight.link!;
    const { type, ordinal, copy } = flight;
    const { message } = flight;
    const content = isClient ? this.#contents.client(message) : this.#contents.member(message);
    const sent = { from, to, type, ordinal, isCopy: copy };
    const row = this.#push(keyOf(from, to, flight.key), sent, content);
    this.#sent.set(row.id, message);
    return row;
  }

  #push(
    key: string,
    sent: { from: number; to: number; type: number; ordinal: number; isCopy: boolean },
    content: Content,
  ): Row {
    const row: Row = {
      id: this.rows.length,
      from: this.#nameOf(sent.from),
      to: this.#nameOf(sent.to),
      type: this.#contents.types[sent.type]!,
      ordinal: sent.ordinal,
      isCopy: sent.isCopy,
      ...content,
      sentBy: this.#moment.event,
      sentAt: this.#moment.now,
      arrivesAt: null,
      deliveredAt: null,
      lost: null,
    };
    this.rows.push(row);
    this.#byKey.set(key, row);
    return row;
  }
}

function keyOf(from: number, to: number, key: number): string {
  return `${from} ${to} ${key}`;
}
