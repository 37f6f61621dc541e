/** Proves when a member may rely on all others to run 0.9.0 or later. */

import { expect, test } from 'vitest';
import { aboutOldMember } from '#replica';
import { incarnationOf, TestCluster } from './cluster.ts';

test('the latest announcement of each member decides, also after it has disconnected', () => {
  const cluster = new TestCluster();
  const { peers } = cluster.replica(1);
  const [second, third] = [2, 3].map((id) => cluster.replica(id).peers.introduction(1));
  const after = (about): boolean[] => {
    peers.note(incarnationOf(about.from), about);
    const whileConnected = peers.areAllSince090();
    peers.left(about.from);
    return [whileConnected, peers.areAllSince090()];
  };

  expect(after(second)).toEqual([false, false]);
  expect(after({ ...third, isBefore090: true })).toEqual([false, false]);
  expect(after(aboutOldMember(3, 1, ''))).toEqual([false, false]);
  expect(after(third)).toEqual([true, true]);
});
