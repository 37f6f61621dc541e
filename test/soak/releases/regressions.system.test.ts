/**
 * Proves that the comparison runs the members and clients of each release, and that its workload
 * shows two ways in which 0.7.0 was worse than 0.6.0, and one in which 0.8.0 was worse than 0.7.0.
 */
import { expect, test } from 'vitest';
import { releasedBuild } from '../../released/build.ts';
import { MEASURES } from './measures.ts';
import { loadRelease } from './release.ts';

const releases = {};
for (const version of ['0.6.0', '0.7.0', '0.8.0']) {
  const build = await releasedBuild(version);
  releases[version] = build && (await loadRelease(build));
}
const [failures] = MEASURES;
const MAX_SEEDS = 5;

test.skipIf(Object.values(releases).includes(null)).each([
  ['kv', 'slow-uplink', '0.7.0', '0.6.0', 'write', 20],
  ['tables', 'slow-client', '0.7.0', '0.6.0', 'update of a busy client', 20],
  ['kv', 'many-importers', '0.8.0', '0.7.0', 'import', 2 * failures.margin],
])(
  'with %s under %s, %s fails more often than %s at the %s',
  async (store, fault, later, earlier, operation, least) => {
    async function failuresOf(version, seed) {
      const { operations, problem } = await releases[version]({ store, fault }, `${seed}`, '');
      expect(problem).toBeNull();
      return failures.of(operations.filter(({ name }) => name === operation));
    }

    let increase = 0;
    for (let seed = 1; seed <= MAX_SEEDS && increase < least; seed += 1)
      increase = (await failuresOf(later, seed)) - (await failuresOf(earlier, seed));
    expect(increase).toBeGreaterThanOrEqual(least);
  },
);
