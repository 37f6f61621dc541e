/**
 * Refuses a stored state that cannot be the sum of a member's writes. A missing part means an empty
 * disk, so a part under another name would let the member vote twice.
 */
import type { Recovered } from './options.ts';
import { expectEntries, expectNumber, expectObject, expectSnapshot, wrongShape } from './shapes.ts';

const has = (value: unknown, key: string): boolean =>
  typeof value === 'object' && value !== null && key in value;

/** How each part is recognised under another key: by that key, or by its value. */
const PARTS: readonly (readonly [part: string, key: RegExp, isIt: (value: unknown) => boolean])[] =
  [
    [
      'hardState',
      /^(hard.?state|(current.?)?term|voted.?for)$/i,
      (value) => has(value, 'votedFor'),
    ],
    ['entries', /^entries$/i, (value) => Array.isArray(value) && has(value[0], 'term')],
    ['snapshot', /^snapshot$/i, (value) => has(value, 'lastIncludedIndex')],
    ['repairUntil', /^repair.?until$/i, () => false],
  ];

/** Further keys are valid, since a driver may pass its whole storage. Throws TypeError. */
export function validateStoredKeys(stored: object): void {
  const isRecord = typeof stored === 'object' && stored !== null && !(Symbol.iterator in stored);
  if (has(stored, 'then') || !(isRecord || has(stored, 'hardState')))
    throw wrongShape(
      'stored',
      'an object with hardState and entries',
      stored,
      'Await and decode it first.',
    );

  for (const [part, misspelt, isIt] of PARTS) {
    if (Reflect.get(stored, part) !== undefined) continue;
    // Beside a whole log, the metadata under another key belongs to a transfer in progress.
    if (part === 'snapshot' && (stored as Recovered).entries?.[0]?.index === 1) continue;
    for (const [key, value] of Object.entries(stored)) {
      const isNested = part !== 'snapshot' && has(value, part) && isIt(value[part]);
      if (!value || !(misspelt.test(key) || isIt(value) || isNested)) continue;
      throw new TypeError(
        `stored has ${key} but no ${part}, so the member would forget its ${part}. Pass { hardState: { term, votedFor }, entries, snapshot, repairUntil }, with null for no snapshot.`,
      );
    }
  }
}

/** Checks the type of each recovered part, and throws TypeError for a wrong one. */
export function validateRecovered({
  hardState,
  entries,
  snapshot,
  repairUntil,
}: Omit<Recovered, 'configuration' | 'applied'>): void {
  expectObject(hardState, 'hardState');
  expectNumber(hardState.term, 'hardState.term');
  expectNumber(hardState.votedFor, 'hardState.votedFor, which is 0 for nobody,');
  expectEntries(entries, 'entries');
  if (snapshot !== null) expectSnapshot(snapshot);
  expectNumber(repairUntil, 'repairUntil');
}

/** Checks that hard state, entries and snapshot agree, and throws TypeError if they do not. */
export function validateStoredLog({ hardState, entries, snapshot }: Recovered): void {
  const { lastIncludedIndex: base = 0, lastIncludedTerm: baseTerm = 0 } = snapshot ?? {};
  if (entries.length > 0 && entries[0]!.index > base + 1)
    throw new TypeError(
      `stored.entries begin at ${entries[0]!.index}, but no snapshot or entry holds index ${base + 1}. Store a snapshot before you delete its entries.`,
    );
  for (let i = 1; i < entries.length; i += 1) {
    const [before, { index, term }] = [entries[i - 1]!, entries[i]!];
    if (index === before.index + 1 && term >= before.term) continue;
    throw new TypeError(
      `stored.entries has index ${index} of term ${term} after index ${before.index} of term ${before.term}. Apply the snapshot and truncateFrom of each write, in the order of seq.`,
    );
  }
  const term = Math.max(baseTerm, entries.at(-1)?.term ?? 0);
  if (term > hardState.term)
    throw new TypeError(
      `stored has a log of term ${term}, but hardState.term is ${hardState.term}. Store the hardState of each write atomically with its entries.`,
    );
}
