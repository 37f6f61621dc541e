import { expect, test } from 'vitest';
import { watchCommits } from '../../packages/node/src/health/stalled-commits.ts';

test('only a leader whose stored entries have waited for 5 s without progress is stalled', () => {
  let now = 0;
  const raft = { role: 'leader', commitIndex: 1, durableIndex: 1 };
  const check = watchCommits(raft, { now: () => now }, 1000, { describe: () => null });
  const steps = [{}, {}, { durableIndex: 9 }, { commitIndex: 2 }, {}, { role: 'follower' }];
  const stalled = steps.map((step) => {
    now += 5000;
    Object.assign(raft, step);
    return check() !== null;
  });
  expect(stalled).toEqual([false, false, false, false, true, false]);
});

test('stalled commits are reported, with their link, only when no bytes are moving', () => {
  let now = 0;
  const links = { areBytesMoving: true, describe: () => 'the link is too slow.' };
  const raft = { role: 'leader', commitIndex: 1, durableIndex: 2 };
  const check = watchCommits(raft, { now: () => (now += 5000) }, 1000, links);
  expect([check(), check()]).toEqual([null, null]);
  links.areBytesMoving = false;
  expect([check(), check()]).toEqual([null, 'No write succeeds, since the link is too slow.']);
});
