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
import type { Weighed } from './relevant-past.ts';

export abstract class EventReasons {
  /** By event: the message that it received. */
  protected readonly taken: ReadonlyMap<EventNumber, RecordedMessage>;
  /** The full description of each operation that was mentioned, by id. */
  readonly #described = new Map<number, string>();

  constructor({ messages }: Recording) {
    this.taken = new Map(messages.map((message) => [message.deliveredAt ?? -1, message]));
  }

  /**
   * Returns why an event is relevant, or null if it is not. Call it for events in ascending order.
   */
  abstract of(event: RecordedEvent): Weighed | null;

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
    const answer = this.taken.get(event);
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

/** Merges the reasons for one event. Returns null if there are none. */
export function combined(found: readonly (Weighed | null)[]): Weighed | null {
  const all = found.filter((one) => one !== null);
  if (all.length === 0) return null;
  const whys = new Set(all.map(({ why }) => why));
  return { why: [...whys].join('; '), weight: Math.max(...all.map(({ weight }) => weight)) };
}
