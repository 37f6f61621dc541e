/** Client operations as bars in the clients' lanes, from invocation to completion. */
import type { RecordedOperation } from '#simulator';
import type { Position, RunModel } from './run-model.ts';

export interface PlacedOperation {
  readonly operation: RecordedOperation;
  readonly from: Position;
  /** The last event of the run if it never ended. */
  readonly to: Position;
}

export function placedOperations(model: RunModel): readonly PlacedOperation[] {
  const { run, events, positionAt, positionOf } = model;
  const last = events.length - 1;
  return run.recording.operations.map((operation) => {
    const { events: own, invokedAt, completedAt } = operation;
    const from = positionOf(own[0] ?? -1) ?? Math.min(positionAt(invokedAt), last);
    const end =
      completedAt === null ? last : (positionOf(own.at(-1) ?? -1) ?? positionAt(completedAt));
    return { operation, from, to: Math.max(from, Math.min(end, last)) };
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
