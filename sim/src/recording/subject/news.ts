/**
 * Tells whether a message carries a value that a client has given. A text is recognised anywhere. A
 * number may as well be a round or an index, so it counts only under the client's name for it, or
 * as an item of a list, which is then named.
 */
import { hasValue } from './matcher.ts';

interface Leaf {
  readonly name: string;
  readonly value: string | number;
  readonly isItem: boolean;
}

export function leavesOf(value: unknown, name: string, into: Leaf[] = [], isItem = false): Leaf[] {
  if (typeof value === 'string' || typeof value === 'number') into.push({ name, value, isItem });
  else if (Array.isArray(value)) for (const item of value) leavesOf(item, name, into, true);
  else if (typeof value === 'object' && value !== null && !ArrayBuffer.isView(value)) {
    for (const [key, part] of Object.entries(value)) leavesOf(part, key, into);
  }
  return into;
}

/** Returns the words for `given` if it is among the leaves of a message, and otherwise null. */
export function newsOf(given: Leaf, leaves: readonly Leaf[]): string | null {
  const { name, value } = given;
  if (typeof value === 'string') {
    const carries = (leaf: Leaf): boolean =>
      leaf.name === value || (typeof leaf.value === 'string' && hasValue(leaf.value, value));
    return leaves.some(carries) ? value : null;
  }
  const equal = leaves.filter((leaf) => leaf.value === value);
  // An input that is only a number has no name of its own.
  if (equal.some((leaf) => leaf.name === name || (name === 'input' && leaf.name === 'value')))
    return `${value}`;
  const list = equal.find(({ isItem }) => isItem);
  return list === undefined ? null : `${value} in ${list.name}`;
}
