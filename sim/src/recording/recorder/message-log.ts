/**
 * Every message of a run, from sending to delivery or loss. The network reports what is sent and
 * lost. Deliveries come from the choice log, which identifies a message by its link and key.
 */

import type { Mutable } from '../../clients/client.ts';
import { endpointName, type Flight, type Loss } from '../../engine/link.ts';
import type { NetworkTrace } from '../../engine/network.ts';
import type { Micros } from '../../time/clock.ts';
import type {
  About,
  EventNumber,
  RecordedMessage,
  RecordedOperation,
} from '../format/recording.ts';
import { leavesOf, newsOf } from '../subject/news.ts';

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

type Row = Mutable<RecordedMessage>;

export class MessageLog implements NetworkTrace {
  readonly rows: Row[] = [];
  readonly #moment: Moment;
  readonly #contents: Contents;
  readonly #endpointLabel: (endpoint: number) => string;
  readonly #byKey = new Map<string, Row>();
  /** The messages themselves, by the id of their row. */
  readonly #sent = new Map<number, unknown>();

  constructor(moment: Moment, contents: Contents, endpointLabel = endpointName) {
    this.#moment = moment;
    this.#contents = contents;
    this.#endpointLabel = endpointLabel;
  }

  onSend(flight: Flight, arrival: Micros): void {
    noteTimes(this.#add(flight), flight, arrival);
  }

  onTransmitted(flight: Flight, arrival: Micros): void {
    const { from, to } = flight.link!;
    noteTimes(this.#byKey.get(keyOf(from, to, flight.key))!, flight, arrival);
  }

  onLost(flight: Flight, reason: Loss): void {
    const { from, to } = flight.link!;
    // A message that is lost at once was never reported as sent.
    const row = this.#byKey.get(keyOf(from, to, flight.key)) ?? this.#add(flight);
    row.lost = { reason, at: this.#moment.now };
  }

  /**
   * Records a delivery; a second delivery is that of a copy. Returns null if its sending
   * was not seen.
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
    // A delayed duplicate has the same key as its original, and either of the two may be lost.
    const lostAt = row.lost?.at ?? at;
    if (row.deliveredAt !== null || lostAt < at) {
      return this.#addCopy(row, { arrivesAt: at, deliveredAt: event, lost: null });
    }
    if (lostAt > at) {
      this.#addCopy(row, { arrivesAt: lostAt });
      row.lost = null;
    }
    row.deliveredAt = event;
    row.arrivesAt ??= at;
    return row;
  }

  #addCopy(row: Row, fate: Partial<Row>): Row {
    const copy: Row = { ...row, id: this.rows.length, isCopy: true, ...fate };
    this.rows.push(copy);
    this.#sent.set(copy.id, this.#sent.get(row.id));
    return copy;
  }

  /**
   * Sets `brings` of the messages that bring one of these values to a member for the first time.
   */
  noteFirstDeliveries({ values = [] }: About, operations: readonly RecordedOperation[]): void {
    if (values.length === 0) return;
    const inputs = operations.flatMap(({ input, events }) =>
      leavesOf(input, 'input').map((leaf) => ({ ...leaf, since: events[0]! })),
    );
    const given = values.flatMap((value) => inputs.find((leaf) => `${leaf.value}` === value) ?? []);
    const missing = new Map<string, typeof given>();
    const delivered = this.rows.filter(({ deliveredAt }) => deliveredAt !== null);
    for (const row of delivered.sort((one, other) => one.deliveredAt! - other.deliveredAt!)) {
      const unknown = missing.get(row.to) ?? given;
      const isOfClient = row.facts.operation !== undefined;
      // A member cannot pass on what it has not heard of.
      const possible = unknown.filter(
        (one) =>
          one.since <= row.sentBy &&
          (isOfClient || !(missing.get(row.from) ?? given).includes(one)),
      );
      if (possible.length === 0) continue;

      // A request also has numbers of the simulator's, so only its input is looked at.
      const message = this.#sent.get(row.id) as { input?: unknown };
      const leaves = isOfClient ? leavesOf(message.input, 'input') : leavesOf(message, '');
      const news = possible.filter((one) => newsOf(one, leaves) !== null);
      missing.set(
        row.to,
        unknown.filter((one) => !news.includes(one)),
      );
      if (news.length > 0 && !isOfClient)
        row.facts = { ...row.facts, brings: news.map((one) => newsOf(one, leaves)!) };
    }
  }

  #add(flight: Flight): Row {
    const { from, to, isClient } = flight.link!;
    const { type, ordinal, copy, message } = flight;
    const content = isClient ? this.#contents.client(message) : this.#contents.member(message);
    const row: Row = {
      id: this.rows.length,
      from: this.#endpointLabel(from),
      to: this.#endpointLabel(to),
      type: this.#contents.types[type]!,
      ordinal,
      isCopy: copy,
      ...content,
      sentBy: this.#moment.event,
      sentAt: this.#moment.now,
      arrivesAt: null,
      deliveredAt: null,
      lost: null,
    };
    this.rows.push(row);
    this.#byKey.set(keyOf(from, to, flight.key), row);
    this.#sent.set(row.id, message);
    return row;
  }
}

function noteTimes(row: Row, { size, waited }: Flight, arrival: Micros): void {
  row.arrivesAt = arrival === Infinity ? null : arrival;
  if (size > 0) row.facts = { ...row.facts, size, waited };
}

function keyOf(from: number, to: number, key: number): string {
  return `${from} ${to} ${key}`;
}
