/**
 * Proves, with whole members and clients in the simulator, that writes get through slow links in
 * their time.
 */
import { expect, test } from 'vitest';
import { ROOT } from '../../mutants/root.ts';
import { MEASURES } from './measures.ts';
import { loadRelease } from './release.ts';

const run = await loadRelease(ROOT);
const [failures] = MEASURES;

test.each([
  ['one-importer', 'import', 3, 1],
  ['many-importers', 'import', 7, 2],
  ['slow-uplink', 'write', 3, 2],
  ['shared-uplink', 'write', 3, 10],
  ['shared-uplink', 'write', 3, 13],
])(
  'under %s, the %s fails in less than %i % of its calls (seed %i)',
  async (fault, operation, limit, seed) => {
    const { operations, problem } = await run({ store: 'kv', fault }, `${seed}`, '');
    expect(problem).toBeNull();
    const own = operations.filter(({ name }) => name === operation);
    expect(own.length).toBeGreaterThan(50);
    expect(Math.max(...own.map(({ began, ended }) => ended - began))).toBeGreaterThan(2000);
    expect(failures.of(own)).toBeLessThan(limit);
  },
);
