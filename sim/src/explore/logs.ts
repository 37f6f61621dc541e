/**
 * Logs as paths in a tree: a node stands for an entry and everything before it. Two logs are equal
 * up to an index exactly if they have the same node there. So Log Matching, completeness and
 * durability are comparisons of references.
 */

import type { Configuration, Entry, Index, Term } from '../../../packages/core/src/index.ts';
import type { Text } from '../violations/text.ts';
import { ref } from '../violations/text.ts';
import { type Hashes, hashesOf } from './hash.ts';
import { type Renaming, rename } from './renaming.ts';

export interface LogNode {
  readonly number: number;
  readonly index: Index;
  readonly term: Term;
  /** The last entry, or null for the empty log. */
  readonly entry: Entry | null;
  readonly parent: LogNode | null;
  readonly hashes: Hashes;
  /** The node with the configuration in force: the latest at or before this entry. */
  readonly configured: LogNode;
}

export class Logs {
  readonly empty: LogNode;
  readonly #renamings: readonly Renaming[];
  readonly #known = new Map<string, LogNode>();

  constructor(renamings: readonly Renaming[]) {
    this.#renamings = renamings;
    const hashes = hashesOf(renamings.length, 1, () => []);
    const root = { number: 0, index: 0, term: 0, entry: null, parent: null, hashes };
    this.empty = Object.assign(root, { configured: root as unknown as LogNode });
  }

  /** The log `before` with `entry` appended. */
  append(before: LogNode, entry: Entry): LogNode {
    const key = `${before.number} ${entry.index} ${entry.term} ${entry.kind} ${entry.data.join()} ${encodeConfiguration(entry.configuration, null).join()}`;
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    const hashes = hashesOf(this.#renamings.length, 2, (renaming) => [
      before.hashes[2 * renaming]!,
      before.hashes[2 * renaming + 1]!,
      entry.index,
      entry.term,
      KINDS.indexOf(entry.kind),
      ...entry.data,
      ...encodeConfiguration(entry.configuration, this.#renamings[renaming]!),
    ]);
    const node = {
      number: this.#known.size + 1,
      index: before.index + 1,
      term: entry.term,
      entry,
      parent: before,
      hashes,
      configured: before.configured,
    };
    if (entry.configuration !== null) node.configured = node;
    this.#known.set(key, node);
    return node;
  }

  appendAll(before: LogNode, entries: readonly Entry[]): LogNode {
    let node = before;
    for (const entry of entries) node = this.append(node, entry);
    return node;
  }
}

const KINDS: readonly Entry['kind'][] = ['command', 'noop', 'configuration'];
const ROLES = ['voter', 'learner', 'leaving'];

/** Encodes a configuration as numbers. Without a renaming, ids stay as they are. */
export function encodeConfiguration(
  configuration: Configuration | null,
  renaming: Renaming | null,
): number[] {
  if (configuration === null) return [];
  const name = (id: number): number => (renaming === null ? id : rename(renaming, id));
  const { members, outgoing, autoLeave, highestId } = configuration;
  const encoded = members.map(({ id, role }) => name(id) * 4 + ROLES.indexOf(role));
  const half = (outgoing ?? []).map(name).sort((a, b) => a - b);
  const isJoint = outgoing === null ? 0 : 1;
  encoded.sort((a, b) => a - b);
  return [encoded.length, ...encoded, isJoint, ...half, autoLeave ? 1 : 0, highestId];
}

/** The log up to `index`, which must not be beyond its end. */
export function upTo(log: LogNode, index: Index): LogNode {
  let node = log;
  while (node.index > index) node = node.parent!;
  return node;
}

/** Whether `log` begins with `prefix`. */
export function contains(log: LogNode, prefix: LogNode): boolean {
  return log.index >= prefix.index && upTo(log, prefix.index) === prefix;
}

/** The longest common beginning of two logs. */
export function commonPrefix(one: LogNode, other: LogNode): LogNode {
  let left = upTo(one, other.index);
  let right = upTo(other, one.index);
  while (left !== right) {
    left = left.parent!;
    right = right.parent!;
  }
  return left;
}

/** The last entry of a log, for a message. */
export const lastEntry = ({ index, term }: LogNode): Text => ref.entry(index, term);

/** Formats a log as `1@1 2@1 3@2`, or `empty`. */
export function formatLog(log: LogNode): string {
  const entries: string[] = [];
  for (let node = log; node.parent !== null; node = node.parent) {
    entries.unshift(`${node.index}@${node.term}`);
  }
  return entries.length === 0 ? 'empty' : entries.join(' ');
}

export function entriesOf(log: LogNode): Entry[] {
  const entries: Entry[] = [];
  for (let node = log; node.entry !== null; node = node.parent!) {
    entries.unshift(node.entry);
  }
  return entries;
}
