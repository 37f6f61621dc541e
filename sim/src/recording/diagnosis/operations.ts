/** Where the operations of clients took effect, and what their clients learned. */
import type { Index } from '../../../../packages/core/src/index.ts';
import type { Diagnosis, EventNumber, RecordedOperation } from '../format/recording.ts';
import type { Evidence } from './evidence.ts';
import { commandsOf } from './inspector.ts';
import { operationText } from './text.ts';

const MAX_OPERATIONS = 8;

/** The keys of an operation of the store. */
export function keysOf({ input }: RecordedOperation): readonly unknown[] {
  return [input].flat().flatMap((one) => (one as { key?: unknown } | null)?.key ?? []);
}

/** Returns the operations that share a key with this one, and began before it ended. */
export function onSameKey(
  { recording }: Evidence,
  operation: RecordedOperation,
): RecordedOperation[] {
  const keys = keysOf(operation);
  const end = operation.events.at(-1) ?? Infinity;
  return recording.operations.filter(
    (one) => one.events[0]! <= end && keysOf(one).some((key) => keys.includes(key)),
  );
}

/** Where the log has a write, whatever its client was told. The store's values are all distinct. */
export function indexesOf({ machines, system }: Evidence, operation: RecordedOperation): Index[] {
  const { readOnly, index, sessionId, sequence } = operation;
  if (readOnly) return [];
  const known = index || machines.executed.get(`${sessionId}/${sequence}`);
  const { value } = ([operation.input].flat()[0] ?? {}) as { value?: unknown };
  if (system !== 'store' || typeof value !== 'string') return known ? [known] : [];

  const holders = [...machines.entries.values()].filter(
    (entry) => !machines.skipped.has(entry.index) && writes(commandsOf(entry), value),
  );
  return holders.length === 0 && known ? [known] : holders.map((entry) => entry.index);
}

/** Whether a command has the value, other than in a condition. */
function writes(command: unknown, value: string): boolean {
  if (!Array.isArray(command)) return command === value;
  return command[0] !== 'value' && command.some((part) => writes(part, value));
}

/** The event in which an operation took effect, or else its last one. */
export function eventOf(evidence: Evidence, operation: RecordedOperation): EventNumber {
  const [index = 0] = indexesOf(evidence, operation);
  const served = evidence.recording.events.findLast(({ did }) =>
    did.some((action) => action.type === 'read' && action.operation === operation.id),
  );
  return evidence.machines.first.get(index)?.event ?? served?.number ?? operation.events.at(-1)!;
}

const WITHOUT_RESULT = {
  fail: 'its client was told that it had failed',
  info: 'its client never learned the outcome',
  open: 'its client is still waiting',
} as const;

/** Describes what became of an operation, in the log and for its client. */
export function outcomeText(evidence: Evidence, operation: RecordedOperation): string {
  const { client, outcome, output, readOnly, index } = operation;
  const call = `${operationText(operation, evidence.inspector)} of ${client}`;
  const indexes = indexesOf(evidence, operation);
  const times = indexes.length > 1 ? ` ${indexes.length} times,` : '';
  const effect = `took effect${times} at index ${indexes.join(' and ')}`;
  if (outcome !== 'ok') {
    return indexes.length === 0
      ? `${call}: ${WITHOUT_RESULT[outcome]}`
      : `${call} ${effect}, and ${WITHOUT_RESULT[outcome]}`;
  }

  const returned = `returned ${evidence.inspector.result(output)}`;
  if (indexes.length > 0) return `${call} ${effect}, and ${returned}`;
  return `${call} ${returned}${readOnly && index > 0 ? `, from the state at index ${index}` : ''}`;
}

/** The last of these operations as steps. Reads that ended without an answer are left out. */
export function operationSteps(
  evidence: Evidence,
  operations: readonly RecordedOperation[],
): Diagnosis['steps'] {
  return operations
    .filter(({ readOnly, outcome }) => !readOnly || outcome === 'ok' || outcome === 'open')
    .slice(-MAX_OPERATIONS)
    .map((one) => ({ event: eventOf(evidence, one), why: outcomeText(evidence, one) }));
}
