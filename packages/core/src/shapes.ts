/**
 * Checks the types of the values that a driver hands to the core. A value that has passed through
 * JSON or a database may only resemble the original, and would then be stored or committed.
 */
import type { Configuration } from './configuration.ts';
import type { Entry, SnapshotMetadata } from './message.ts';

const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice(8, -1);

export function wrongShape(name: string, expected: string, value: unknown, remedy = ''): TypeError {
  const isShort = value === undefined || value === null || typeof value === 'number';
  const found = isShort ? String(value) : `of type ${tagOf(value)}`;
  return new TypeError(`${name} must be ${expected}, but is ${found}.${remedy && ` ${remedy}`}`);
}

export function expectNumber(value: number, name: string): void {
  if (typeof value !== 'number' || Number.isNaN(value)) throw wrongShape(name, 'a number', value);
}

export function expectText(value: string, name: string): void {
  if (typeof value !== 'string') throw wrongShape(name, 'a string', value);
}

/**
 * Some encodings leave out `false` or write it as 0, which does no harm. The text "false" would.
 */
export function expectFlag(value: boolean, name: string): void {
  if (value && value !== true && value !== 1) throw wrongShape(name, 'a boolean', value);
}

export function expectObject(value: object, name: string, remedy = ''): void {
  if (typeof value !== 'object' || value === null)
    throw wrongShape(name, 'an object', value, remedy);
}

export function expectList(value: readonly unknown[], name: string, remedy = ''): void {
  if (!Array.isArray(value)) throw wrongShape(name, 'an array', value, remedy);
}

export function expectOneOf(value: string, name: string, known: readonly string[]): void {
  if (!known.includes(value))
    throw new TypeError(`${name} must be one of ${known.join(', ')}, but is ${String(value)}.`);
}

const LOSES_BYTES =
  "JSON does not keep bytes: use encodeMessage of 'seedraft/wire' and encodeWrites of 'seedraft/store'.";

/** `instanceof` alone would refuse the bytes of another realm, as under Jest. */
export function expectBytes(value: unknown, name: string, remedy = LOSES_BYTES): void {
  if (value instanceof Uint8Array || tagOf(value) === 'Uint8Array') return;
  throw wrongShape(name, 'a Uint8Array', value, remedy);
}

const KINDS = ['command', 'noop', 'configuration'];
const ROLES = ['voter', 'learner', 'leaving'];

export function expectEntries(entries: readonly Entry[], name: string): void {
  expectList(entries, name);
  for (let i = 0; i < entries.length; i += 1) {
    const entry = entries[i]!;
    expectObject(entry, 'An entry');
    expectNumber(entry.index, "An entry's index");
    expectNumber(entry.term, "An entry's term");
    expectBytes(entry.data, "An entry's data");
    const { kind, configuration } = entry;
    if (kind === 'command' && configuration === null) continue;
    expectOneOf(kind, "An entry's kind", KINDS);
    if (kind === 'configuration') expectConfiguration(configuration!);
    else if (configuration !== null)
      throw wrongShape(`The configuration of a ${kind} entry`, 'null', configuration);
  }
}

function expectConfiguration(configuration: Configuration): void {
  expectObject(configuration, 'A configuration');
  const { members, outgoing, autoLeave, highestId } = configuration;
  expectList(members, 'configuration.members');
  for (const member of members) expectMember(member);
  if (outgoing !== null) expectList(outgoing, 'configuration.outgoing, unless it is null,');
  for (const id of outgoing ?? []) expectNumber(id, 'An id in configuration.outgoing');
  expectFlag(autoLeave, 'configuration.autoLeave');
  expectNumber(highestId, 'configuration.highestId');
}

export function expectMember(member: Configuration['members'][number]): void {
  expectObject(member, 'A member');
  expectNumber(member.id, "A member's id");
  expectOneOf(member.role, "A member's role", ROLES);
}

export function expectSnapshot(snapshot: SnapshotMetadata): void {
  expectObject(snapshot, 'The metadata of a snapshot');
  expectText(snapshot.id, 'snapshot.id');
  expectNumber(snapshot.lastIncludedIndex, 'snapshot.lastIncludedIndex');
  expectNumber(snapshot.lastIncludedTerm, 'snapshot.lastIncludedTerm');
  expectNumber(snapshot.configurationIndex, 'snapshot.configurationIndex');
  expectNumber(snapshot.size, 'snapshot.size');
  expectConfiguration(snapshot.configuration);
}
