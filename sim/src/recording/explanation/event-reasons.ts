/**
 * The base of `RaftReasons` and `ProtocolReasons`: the messages that events receive, and
 * descriptions of clients' operations.
 */

import { shown } from '../../values/show.ts';
import type {
  Action,
  EventNumber,
  RecordedEvent,
  RecordedMessage,
  RecordedOperation,
  Recording,
} from '../format/recording.ts';
import type { Reason } from './reason.ts';

export abstract class EventReasons {
  /** By event: the message that it received. */
  protected readonly received: ReadonlyMap<EventNumber, RecordedMessage>;
  /** The full description of each operation that was mentioned, by id. */
  readonly #described = new Map<number, string>();

  constructor({ messages }: Recording) {
    this.received = new Map(messages.map((message) => [message.deliveredAt ?? -1, message]));
  }

  /**
   * Returns why an event is relevant, or null if it is not. Call it for events in ascending order.
   */
  abstract of(event: RecordedEvent): Reason | null;

  /** Describes an operation in full the first time, and by its number from then on. */
  protected named({ id, f, input, mode, readOnly }: RecordedOperation): string {
    if (this.#described.has(id)) return shortName(id);

    const how = readOnly && mode !== 'read' ? `${mode} ` : '';
    const full = `${shortName(id)} (${how}${f}${input === null ? '' : ` ${shown(input, 60)}`})`;
    this.#described.set(id, full);
    return full;
  }

  /** Returns a reason as it would read if all its operations had been mentioned before. */
  shortened(why: string): string {
    let short = why;
    for (const [id, full] of this.#described) short = short.replace(full, shortName(id));
    return short;
  }

  /** Describes the invocation or completion of an operation. Returns null for other actions. */
  protected ofClient(
    event: EventNumber,
    { type }: Action,
    operation: RecordedOperation,
  ): string | null {
    const { client, outcome, output, index } = operation;
    if (type === 'invoke') return `${client} begins ${this.named(operation)}`;
    if (type !== 'complete') return null;
    const answer = this.received.get(event);
    const from = answer === undefined ? '' : ` from ${answer.from}`;
    const place = index > 0 ? `, at index ${index}` : '';
    const end = outcome === 'ok' ? `${shown(output, 60)}${place}` : OUTCOMES[outcome];
    return `${client} learns${from} of ${this.named(operation)}: ${end}`;
  }
}

const shortName = (id: number): string => `operation ${id}`;

const OUTCOMES = {
  fail: 'it did not happen',
  info: 'its outcome is unknown',
  open: 'nothing yet',
} as const;
