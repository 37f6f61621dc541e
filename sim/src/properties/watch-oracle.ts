/** Computes the events that a watch must receive from the changes of the reference model. */
import type { KvChange, KvWatch, WatchOptions } from 'seedraft/kv';
import { isEqual } from './equality.ts';

/** A change with every field that a watch can ask for. */
export type Change = Omit<KvChange, 'ring'>;

/** The changes of each entry, or undefined where the model has not followed the log. */
export type ChangesByIndex = readonly (readonly Change[] | undefined)[];

/** Namespaces and prefixes: all keys of the clients, some, one, and none. */
const SELECTIONS: readonly (readonly [string, string])[] = [
  ['default', ''],
  ['default', ''],
  ['default', 'k1'],
  ['default', 'expiring '],
  ['any', ''],
  ['any', 'a'],
  ['any', 'ab'],
  ['any more', ''],
  ['any more', '\u0800'],
  ['', ''],
  ['nowhere', ''],
];
const OPTIONS: readonly (readonly [WatchOptions?])[] = [
  [],
  [{ previous: true }],
  [{ conflicts: true }],
  [{ previous: true, conflicts: true }],
  [{ previous: false, conflicts: false }],
];

/** Returns a valid watch. Consecutive numbers cycle through all of them. */
export function anyWatch(number: number): KvWatch {
  return [
    'watch',
    ...SELECTIONS[number % SELECTIONS.length]!,
    ...OPTIONS[number % OPTIONS.length]!,
  ];
}

/** Describes how the events of one entry differ from its changes. Returns null if they match. */
export function describeMismatch(
  query: KvWatch,
  events: readonly KvChange[],
  changes: readonly Change[] | undefined,
): string | null {
  if (changes === undefined || changes.length + events.length === 0) return null;

  const hasPrevious = query[3]?.previous === true;
  const expected = inOrder(changes.filter((change) => isSelected(query, change)));
  const received = inOrder(events);
  let isRight = received.length === expected.length;
  for (let n = 0; isRight && n < expected.length; n += 1) {
    isRight = isAsExpected(received[n]!, expected[n]!, hasPrevious);
  }
  if (isRight) return null;

  const shown = hasPrevious ? expected : expected.map(({ previous: _, ...change }) => change);
  return `receives ${brief(received)}, but must receive ${brief(shown)}`;
}

function isSelected(query: KvWatch, { namespace, kind, key }: Change): boolean {
  return (
    namespace === query[1] &&
    (kind === 'flush' || key.startsWith(query[2])) &&
    (kind !== 'conflict' || query[3]?.conflicts === true)
  );
}

function isAsExpected(received: Change, expected: Change, hasPrevious: boolean): boolean {
  return (
    received.kind === expected.kind &&
    received.namespace === expected.namespace &&
    received.key === expected.key &&
    isEqual(received.item, expected.item) &&
    isEqual(received.wanted, expected.wanted) &&
    isEqual(received.previous, hasPrevious ? expected.previous : undefined)
  );
}

/** Sorts the expiries, which come first in an entry and in any order. */
function inOrder(changes: readonly Change[]): readonly Change[] {
  if (changes.length < 2) return changes;
  const other = changes.findIndex(({ kind }) => kind !== 'expire');
  const expired = changes.slice(0, other < 0 ? undefined : other);
  expired.sort((a, b) => (a.key < b.key ? -1 : 1));
  return [...expired, ...changes.slice(expired.length)];
}

export function brief(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length > 300 ? `${text.slice(0, 300)}...` : text;
}
