/** Computes the events that a watch must receive from the changes of the reference model. */
import type { KvChange, KvWatch, WatchOptions } from '../../../packages/kv/src/index.ts';
import type { Stream } from '../time/random.ts';
import { isEqual } from '../values/equality.ts';

/** A change with every field that a watch can ask for. */
export type Change = Omit<KvChange, 'ring'>;

/** The changes of each entry, or undefined where the model has not followed the log. */
export type ChangesByIndex = readonly (readonly Change[] | undefined)[];

/** Namespaces and prefixes: all keys of the clients, some, one, and none; several of a length. */
const SELECTIONS: readonly (readonly [string, string])[] = [
  ['default', ''],
  ['default', ''],
  ['default', 'k'],
  ['default', 'k0'],
  ['default', 'k1'],
  ['default', 'k2'],
  ['default', 'expiring '],
  ['any', ''],
  ['any', 'a'],
  ['any', 'b'],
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

/** Draws a valid watch. With `near`, it mostly selects that key, by the whole key or a prefix. */
export function anyWatch(stream: Stream, near?: Pick<Change, 'namespace' | 'key'>): KvWatch {
  const options = OPTIONS[stream.below(OPTIONS.length)]!;
  if (near === undefined || stream.chance(200_000)) {
    return ['watch', ...SELECTIONS[stream.below(SELECTIONS.length)]!, ...options];
  }
  const characters = stream.chance(600_000) ? null : [...near.key.slice(0, 20)];
  const prefix = characters?.slice(0, stream.below(3)).join('') ?? near.key;
  return ['watch', near.namespace, prefix, ...options];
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
