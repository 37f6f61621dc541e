/**
 * The faults and operations around a failure of the store: what touched its members and its key.
 */
import type { Index } from 'seedraft/core';
import type { Diagnosis, EventNumber, RecordedOperation } from '../format/recording.ts';
import type { Evidence } from './evidence.ts';
import { commandsOf, operationText } from './terms.ts';

/** Faults after which a member may hold something else than it wrote. */
const OF_STORAGE = /crash|disk-error|fsync|rot$|-write$|-read$|copy|store|amnesia|^recovery$/;
const MAX_FAULTS = 2;
const MAX_OPERATIONS = 8;

/** Tells of the latest faults of these members' storage, and of the writes that they cut off. */
export function faultsOf({ recording }: Evidence, members: readonly string[]): string[] {
  const isCrash = (name: string): number => Number(name.includes('crash') || name === 'recovery');
  const faults = recording.faults
    .filter(({ name, isPending }) => !isPending && OF_STORAGE.test(name))
    .filter((fault) => fault.members.some((name) => members.includes(name)))
    .sort((one, other) => isCrash(one.name) - isCrash(other.name) || other.event - one.event)
    .slice(0, MAX_FAULTS)
    .sort((one, other) => one.event - other.event)
    .map(({ sentence, event }) => `${sentence} (event #${event})`);

  if (faults.length === 0) return [];
  const lost = members.slice(0, 1).flatMap((name) => lostWrite(recording.events, name));
  return [`Before that: ${[...faults, ...lost].join('; ')}.`];
}

/** Tells which of these members keep their state on disk, and whether a crash hit a write to it. */
export function placesOf({ machines }: Evidence, members: readonly string[]): string[] {
  const places = [...new Set(members)]
    .filter((name) => machines.onDisk.has(name))
    .map((name) => {
      const cut = machines.interrupted.get(name);
      const crash = cut ? `, and crashed in a write to it (${cut.step}, event #${cut.event})` : '';
      return `${name} keeps its state on disk${crash}`;
    });
  return places.length === 0 ? [] : [`${places.join('; ')}.`];
}

/** Describes the member's latest write of entries that never became durable before it went down. */
function lostWrite(events: Evidence['recording']['events'], member: string): string[] {
  const own = events.flatMap(({ did }) => did.filter((action) => action.member === member));
  const crash = own.findLastIndex(({ type }) => type === 'down');
  const write = own.slice(0, Math.max(0, crash)).findLast(({ type }) => type === 'persist');
  if (write?.type !== 'persist' || write.durableAt !== null || write.entries.length === 0)
    return [];
  const [first, last] = [write.entries[0]!.first, write.entries.at(-1)!.last];
  const entries = first === last ? `entry ${first}` : `entries ${first} to ${last}`;
  return [`${member} went down while it wrote ${entries}`];
}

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

const TOLD = {
  fail: 'its client was told that it had failed',
  info: 'its client never learned the outcome',
  open: 'its client is still waiting',
} as const;

/** Describes what became of an operation, in the log and for its client. */
export function fateOf(evidence: Evidence, operation: RecordedOperation): string {
  const { client, outcome, output, readOnly, index } = operation;
  const call = `${operationText(operation, evidence.terms)} of ${client}`;
  const indexes = indexesOf(evidence, operation);
  const times = indexes.length > 1 ? ` ${indexes.length} times,` : '';
  const effect = `took effect${times} at index ${indexes.join(' and ')}`;
  if (outcome !== 'ok') {
    return indexes.length === 0
      ? `${call}: ${TOLD[outcome]}`
      : `${call} ${effect}, and ${TOLD[outcome]}`;
  }

  const returned = `returned ${evidence.terms.result(output)}`;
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
    .map((one) => ({ event: eventOf(evidence, one), why: fateOf(evidence, one) }));
}
