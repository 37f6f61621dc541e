/**
 * Pairs events into operations. `ok` gives an operation its output and its end. After `info`, or
 * without a completion, it has neither, and may take effect at any time after its invocation, or
 * never. `fail` removes it from the history. A malformed history is refused as a whole, with all
 * its errors: checking the rest could turn a broken recorder into a pass.
 */
import { canonical, equal } from './canonical.ts';
import type { HistoryEvent, Operation } from './history.ts';
import type { Place } from './text/node.ts';

export type HistoryErrorCode =
  /** The text is not JSON or EDN. */
  | 'SYNTAX'
  /** The text is well formed but is not a sequence of events. */
  | 'NOT_A_HISTORY'
  | 'MISSING_FIELD'
  | 'BAD_FIELD'
  /** The type is not invoke, ok, fail or info. */
  | 'UNKNOWN_TYPE'
  /** A process ends an operation that it has not begun. */
  | 'COMPLETION_WITHOUT_INVOKE'
  /** A process begins an operation while another of its own is open. */
  | 'TWO_OPEN_OPERATIONS'
  /** A completion has a different name or key from its invocation. */
  | 'MISMATCHED_COMPLETION';

export interface HistoryError {
  readonly code: HistoryErrorCode;
  readonly sentence: string;
  /** Index of the event in the history, or null if the error concerns no single event. */
  readonly position: number | null;
  /** 1-based, where the history was read from text. */
  readonly line?: number;
  readonly column?: number;
}

export type Paired =
  | { readonly ok: true; readonly operations: readonly Operation[] }
  | { readonly ok: false; readonly errors: readonly HistoryError[] };

/**
 * Pairs the events of a history, and returns the operations in order of invocation. `places` gives
 * the line of each event in its file.
 */
export function pairHistory(
  events: readonly HistoryEvent[],
  places?: readonly Pick<Place, 'line'>[],
): Paired {
  // Line numbers do not help if the file has only one line.
  const lines = places?.[0]?.line === places?.at(-1)?.line ? undefined : places;
  const nameOf = (position: number): string =>
    lines === undefined ? `event ${position}` : `line ${lines[position]!.line}`;

  const open = new Map<number, number>();
  const completions: (number | undefined)[] = [];
  const errors: HistoryError[] = [];
  events.forEach((event, position) => {
    const error = eventError(event, position, events, open, nameOf);
    if (error !== null) errors.push(error);
    if (event.type === 'invoke') {
      open.set(event.process, position);
    } else {
      const invoked = open.get(event.process);
      if (invoked !== undefined) completions[invoked] = position;
      open.delete(event.process);
    }
  });
  if (errors.length > 0) return { ok: false, errors };

  const operations: Operation[] = [];
  events.forEach((event, invoked) => {
    if (event.type !== 'invoke') return;
    const operation = pair(events, invoked, completions[invoked], lines);
    if (operation !== null) operations.push(operation);
  });
  return { ok: true, operations };
}

/** Builds one operation. Returns null if it failed, and so certainly did not happen. */
function pair(
  events: readonly HistoryEvent[],
  invoked: number,
  returned: number | undefined,
  lines: readonly Pick<Place, 'line'>[] | undefined,
): Operation | null {
  const invocation = events[invoked]!;
  const completion = returned === undefined ? undefined : events[returned]!;
  if (completion?.type === 'fail') return null;

  const end = completion?.type === 'ok' ? returned! : Infinity;
  const operation: { -readonly [F in keyof Operation]: Operation[F] } = {
    process: invocation.process,
    f: invocation.f,
    input: invocation.value,
    // An absent value is null, never undefined: that would mean an unknown output.
    output: end === Infinity ? undefined : (completion!.value ?? null),
    invoked,
    returned: end,
  };

  const { client, key = completion?.key } = invocation;
  if (client !== undefined) operation.client = client;
  if (key !== undefined) operation.key = key;
  if (completion?.witness !== undefined) operation.witness = completion.witness;
  if (lines !== undefined) operation.lines = [lines[invoked]!.line, lines[end]?.line ?? null];
  return operation;
}

function eventError(
  event: HistoryEvent,
  position: number,
  events: readonly HistoryEvent[],
  open: ReadonlyMap<number, number>,
  nameOf: (position: number) => string,
): HistoryError | null {
  const { f, type } = event;
  const invoked = open.get(event.process);
  const process = event.client ?? event.process;
  switch (type) {
    case 'invoke': {
      if (invoked === undefined) return null;
      const other = `${events[invoked]!.f} (${nameOf(invoked)})`;
      const sentence = `process ${process} invokes ${f} while its ${other} is still open; a process may have only one open operation at a time`;
      return { code: 'TWO_OPEN_OPERATIONS', sentence, position };
    }
    case 'ok':
    case 'fail':
    case 'info': {
      if (invoked === undefined) {
        const sentence = `process ${process} ends ${f} with ${type}, but has no operation open; an invoke event must come first`;
        return { code: 'COMPLETION_WITHOUT_INVOKE', sentence, position };
      }
      const begun = events[invoked]!;
      const isSame = begun.f === f && (event.key === undefined || equal(begun.key, event.key));
      if (isSame) return null;
      const sentence = `process ${process} ends ${named(event)}, but the operation that it invoked (${nameOf(invoked)}) is ${named(begun)}`;
      return { code: 'MISMATCHED_COMPLETION', sentence, position };
    }
    default: {
      const sentence = `type ${JSON.stringify(type)} is not one of invoke, ok, fail, info`;
      return { code: 'UNKNOWN_TYPE', sentence, position };
    }
  }
}

function named({ f, key }: HistoryEvent): string {
  return key === undefined ? f : `${f} of ${canonical(key)}`;
}
