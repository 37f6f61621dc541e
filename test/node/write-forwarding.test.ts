/**
 * Proves that a client is redirected to the leader, and that writes are forwarded only for one that
 * keeps returning, until the leader changes.
 */
import { expect, test } from 'vitest';
import { WriteForwarding } from '../../packages/node/src/clients/write-forwarding.ts';

const asked = (...writes: readonly (readonly [now: number, leader: number])[]) => {
  const forwarding = new WriteForwarding();
  return writes.map(([now, leader]) => forwarding.shouldForward(now, leader));
};

test('forwarding begins after half a second of failed redirects, and then stays on', () => {
  expect(asked([0, 1], [1, 1], [499, 1], [500, 1], [90_000, 1])).toEqual([
    false,
    false,
    false,
    true,
    true,
  ]);
});

test('forwarding does not begin if a request succeeded in between, and the wait restarts for each leader', () => {
  expect(asked([0, 1], [6000, 1], [6499, 1])).toEqual([false, false, false]);
  expect(asked([0, 1], [1000, 1], [1001, 2], [1500, 2])).toEqual([false, true, false, false]);
});
