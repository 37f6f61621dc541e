/** Connections to databases. Each has a lane beside its server's, with its transactions as bars. */
import type { EventNumber, RecordedMessage } from '../../../../sim/src/index.ts';

export interface TransactionSpan {
  readonly lane: string;
  readonly number: number;
  /** The server's first and last event in it. */
  readonly first: EventNumber;
  readonly last: EventNumber;
}

export interface Connections {
  /** The server of each lane, in the order of connecting. */
  readonly servers: ReadonlyMap<string, string>;
  /** The lanes on which an event of a server reads a statement or writes an answer. */
  readonly lanesAt: ReadonlyMap<EventNumber, readonly string[]>;
  readonly transactions: readonly TransactionSpan[];
}

const laneOf = ({ facts }: RecordedMessage): string => `#${facts.connection}`;

/** The lanes between which a message is drawn. */
export function endsOf(message: RecordedMessage): readonly [from: string, to: string] {
  const { from, to, facts } = message;
  if (facts.database === undefined) return [from, to];
  return from === facts.database ? [laneOf(message), to] : [from, laneOf(message)];
}

export function connectionsOf(messages: readonly RecordedMessage[]): Connections {
  const servers = new Map<string, string>();
  const lanesAt = new Map<EventNumber, readonly string[]>();
  const transactions = new Map<number, TransactionSpan>();
  for (const message of messages) {
    const { database, transaction: number } = message.facts;
    if (database === undefined) continue;
    const lane = laneOf(message);
    servers.set(lane, database);

    const event = message.from === database ? message.sentBy : message.deliveredAt;
    if (event === null) continue;
    lanesAt.set(event, [...(lanesAt.get(event) ?? []), lane]);
    if (number === undefined) continue;
    const { first = event, last = event } = transactions.get(number) ?? {};
    transactions.set(number, { lane, number, first, last: Math.max(last, event) });
  }
  return { servers, lanesAt, transactions: [...transactions.values()] };
}
