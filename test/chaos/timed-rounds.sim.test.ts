/** Proves that `seedraft fuzz members` draws no round that outlasts its run or reads too much. */
import { expect, test } from 'vitest';
import { importWithBug } from '../tools/planted.ts';

const file = 'packages/chaos/src/members/client/timed-rounds.ts';

test('a round must fit both the time of the run and the limit for reads', async () => {
  // The patch hands out the filter, since drawn rounds show only in costly runs of whole members.
  const patch = {
    id: 'FILTER',
    file,
    find: 'const first =',
    replace: 'return fits; const first =',
  };
  const fits = (await importWithBug(patch, file)).drawTimedRounds('fast-links');
  const costs = [{ read: 1000 }, { read: 46_000_000 }, { written: 1e10 }];
  const rounds = costs.map((cost) => ({ target: { copies: 1 }, tasks: [{ cost }] }));
  expect(rounds.map(fits)).toEqual([true, false, false]);
});
