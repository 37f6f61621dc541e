/** Client operations as bars in the clients' lanes, from invocation to completion. */
import type { EventNumber, RecordedOperation, Recording } from '../../../../sim/src/index.ts';

export interface PlacedOperation {
  readonly operation: RecordedOperation;
  readonly from: EventNumber;
  /** The event that ended the operation, or the last event of the run if it never ended. */
  readonly to: EventNumber;
  /** Its events, ascending: the invocation, every request and reply, and the end. */
  readonly trail: readonly EventNumber[];
}

export function placedOperations({ events, messages, operations }: Recording): PlacedOperation[] {
  const last = events.length - 1;
  const trails = new Map(operations.map((one) => [one.id, new Set(one.events)]));
  const ends = new Map<number, EventNumber>();
  for (const { facts, sentBy } of messages) trails.get(facts.operation ?? 0)?.add(sentBy);
  for (const { number, did } of events) {
    for (const action of did) if (action.type === 'complete') ends.set(action.operation, number);
  }
  return operations.map((operation) => {
    const trail = [...trails.get(operation.id)!].filter((event) => event in events);
    trail.sort((one, other) => one - other);
    const from = trail[0] ?? last;
    return { operation, from, to: Math.max(from, ends.get(operation.id) ?? last), trail };
  });
}

/** A recording holds bytes, and other values that JSON lacks, as `{ $shown: text }`. */
const valueText = (value: unknown): string =>
  JSON.stringify(value, (_, part: { readonly $shown?: string } | null) => part?.$shown ?? part);

/** Formats an invocation like `put {"key":"a"}`, shortened to `limit` characters. */
export function invocationText({ f, input }: RecordedOperation, limit = 60): string {
  const text = `${f} ${input === null ? '' : valueText(input)}`.trimEnd();
  return text.length <= limit ? text : `${text.slice(0, limit - 1)}…`;
}

export function resultText({ outcome, output }: RecordedOperation, limit = 60): string {
  if (outcome === 'info') return 'outcome unknown';
  if (outcome !== 'ok') return outcome;
  const text = output === null ? 'ok' : `ok ${valueText(output)}`;
  return text.length <= limit ? text : `${text.slice(0, limit - 1)}…`;
}
