/** Proves that a guard on the revision of a member's own write notices every later write. */
import { expect, test } from 'vitest';
import { startMember } from '../tools/members.ts';

test('writes of one key get their own revisions, and writes of other keys share an entry', async () => {
  const node = await startMember({ id: 1 });
  const put = (key, value) => ['put', 'default', key, value];
  const guarded = (revision, value) => [
    'transact',
    [['default', 'k', ['revision', revision]]],
    [put('k', value)],
  ];
  const { revision } = await node.propose(put('k', 'first'));

  const [mine, other, later] = await Promise.all(
    [guarded(revision, 'mine'), put('other', 1), put('k', 'later')].map((one) => node.propose(one)),
  );
  const own = mine.results[0].revision;
  expect([other.revision, later.revision]).toEqual([own, own + 1]);
  expect(await node.propose(guarded(own, 'lost update'))).toMatchObject({ status: 'unmet' });
});

test('more writes of one key than a session can hold keep their order', async () => {
  const node = await startMember({ id: 1 });
  const increment = () => node.propose(['increment', 'default', 'n', 1]);
  await increment();
  const results = await Promise.all(Array.from({ length: 5000 }, increment));
  expect(results.findIndex(({ value }, at) => value !== `${at + 2}`)).toBe(-1);
});
