/**
 * Checks the history of a user's machine in the order of the log, as the simulator does. A search
 * would try every order of the concurrent commands whose results do not tell them apart.
 */

import type { UserSystem } from '../../../sim/src/index.ts';
import { runUserCode, withTimeOf } from '../../../sim/src/index.ts';
import {
  checkClaimedOrder,
  type HistoryEvent,
  type Operation,
  pairHistory,
} from '../../check/src/index.ts';
import type { HistoryVerdict } from './check.ts';
import type { CommittedLog } from './committed-log.ts';

export interface Request {
  /** The command, as `identify` gives it. Null for a query. */
  readonly command: string | null;
  readonly sent?: unknown;
  /** The index at which it was answered, if it was. */
  index?: number;
  answer?: unknown;
}

export interface MachineEvidence {
  readonly system: UserSystem;
  /** By the position of the invocation among the events. */
  readonly requests: ReadonlyMap<number, Request>;
  readonly log: CommittedLog;
}

export function checkMachineHistory(
  events: readonly HistoryEvent[],
  evidence: MachineEvidence,
): HistoryVerdict {
  const { system, requests, log } = evidence;
  const paired = pairHistory(events);
  if (!paired.ok) return { verdict: 'unknown', explained: paired.errors[0]!.sentence };

  const withTime = withTimeOf(system);
  const indexes = indexesOf(paired.operations, evidence);
  const placed = [...indexes].map(([operation, index]) => ({
    ...operation,
    input: withTime?.(operation.input, log.timeAt(index)) ?? operation.input,
    witness: { index, read: requests.get(operation.invoked)!.command === null },
  }));
  const { model } = system;
  const found = runUserCode(`the model ${model.name}`, () => checkClaimedOrder(placed, model));
  if (found.verdict === 'ok') return { verdict: 'ok', explained: '' };
  if (found.verdict === 'unknown') return { verdict: 'unknown', explained: found.reason };

  const doubt = doubtAbout(paired.operations, evidence);
  if (doubt === null) return { verdict: 'illegal', explained: found.sentence };
  return {
    verdict: 'unknown',
    explained: `the history could not be decided, since ${doubt}. The suspect answer: ${found.sentence}`,
  };
}

/**
 * Where each operation took effect. An unanswered command takes the earliest equal entry that no
 * answer claims; without one, it had no effect.
 */
function indexesOf(
  operations: readonly Operation[],
  { requests, log }: MachineEvidence,
): Map<Operation, number> {
  const indexes = new Map<Operation, number>();
  const unclaimed = new Map(log.commands);
  for (const operation of operations) {
    const { command, index } = requests.get(operation.invoked)!;
    if (index === undefined) continue;
    indexes.set(operation, command === null ? index : log.firstIndexOf(index));
    if (command !== null) unclaimed.delete(log.firstIndexOf(index));
  }

  for (const operation of operations.filter((one) => !indexes.has(one))) {
    const { command } = requests.get(operation.invoked)!;
    const [index] = [...unclaimed].find(([, logged]) => logged === command) ?? [];
    if (index === undefined) continue;
    indexes.set(operation, index);
    unclaimed.delete(index);
  }
  return indexes;
}

/** Why an operation may have been misplaced, or null if none was. */
function doubtAbout(
  operations: readonly Operation[],
  { requests, log }: MachineEvidence,
): string | null {
  const indexes = operations.map(({ invoked }) => requests.get(invoked)!.index);
  if (log.hasGaps || indexes.some((index = 0) => index >= log.next)) {
    return "chaos could not copy all of the members' log; try a lower --rate";
  }
  return indexes.includes(undefined) ? 'the outcome of some commands is unknown' : null;
}
