/**
 * Writes a run's operations as a history file, for which `seedraft check` and Jepsen's tools give
 * the same verdict.
 */

import { acceptedByJson } from '../../../sim/src/index.ts';
import type { HistoryEvent, Operation } from '../../check/src/index.ts';
import { maskedValue } from '../../support/src/index.ts';

interface Placed {
  readonly position: number;
  readonly event: HistoryEvent;
}

/**
 * A process may have only one open operation, so each operation of a batch gets its own process,
 * with numbers this far apart.
 */
const LANE = 10_000;

const written = (value: unknown): unknown => maskedValue(acceptedByJson(value));

/**
 * Converts operations to events. `time` is the position in the order of invocations and
 * completions, which is sufficient for linearizability.
 */
export function historyEvents(operations: readonly Operation[]): HistoryEvent[] {
  const lanes = new Map<string, number>();
  const placed: Placed[] = [];
  for (const operation of operations) {
    const key = `${operation.process} ${operation.invoked}`;
    const lane = lanes.get(key) ?? 0;
    lanes.set(key, lane + 1);
    const process = operation.process + lane * LANE;

    const { f, input, output, invoked, returned, witness } = operation;
    const at = (position: number, event: Omit<HistoryEvent, 'process' | 'f' | 'time'>): void => {
      placed.push({ position, event: { process, f, time: position, ...event } });
    };
    at(invoked, { type: 'invoke', value: written(input) });
    // An operation without an end may end anywhere after its invocation.
    if (returned === Infinity) at(invoked, { type: 'info', value: null });
    else
      at(returned, {
        type: 'ok',
        value: written(output ?? null),
        ...(witness && { witness }),
      });
  }
  return placed.sort((a, b) => a.position - b.position).map(({ event }) => event);
}
