/**
 * Proves that the comparison runs the members and clients of each release, and that its workload
 * shows two ways in which 0.7.0 was worse than 0.6.0.
 */
import { expect, test } from 'vitest';
import { releasedBuild } from '../../released/build.ts';
import { MEASURES } from './measures.ts';
import { loadRelease } from './release.ts';

const builds = [await releasedBuild('0.6.0'), await releasedBuild('0.7.0')];
const releases = [];
for (const build of builds) releases.push(build && (await loadRelease(build)));
const [failures] = MEASURES;
const MAX_SEEDS = 5;

test.skipIf(builds.includes(null)).each([
  ['kv', 'slow-uplink', 'write'],
  ['tables', 'slow-client', 'update of a busy client'],
])('with %s under %s, 0.7.0 fails more often at the %s', async (store, fault, operation) => {
  async function failuresOf(run, seed) {
    const { operations, problem } = await run({ store, fault }, `${seed}`, '');
    expect(problem).toBeNull();
    return failures.of(operations.filter(({ name }) => name === operation));
  }

  let increase = 0;
  for (let seed = 1; seed <= MAX_SEEDS && increase < 20; seed += 1)
    increase = (await failuresOf(releases[1], seed)) - (await failuresOf(releases[0], seed));
  expect(increase).toBeGreaterThanOrEqual(20);
});
