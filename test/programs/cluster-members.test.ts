/** Proves which exits of a cluster's member are no crash, and that a stray error is one. */
import { expect, test } from 'vitest';
import { ClusterMembers } from '../../packages/programs/src/run/cluster-members.ts';

test.each([
  [0, false, true],
  [130, true, true],
  [130, false, false],
  [1, true, false],
])('code %i, after a SIGTERM: %s, is allowed: %s', (code, wasTerminated, isAllowed) => {
  const host = { wasTerminated, options: {}, diskFaults: 'none' };
  expect(new ClusterMembers({}, [], false).mayEnd(host, code)).toBe(isAllowed);
});

test('a stray error that a member logs breaks ALIVE', () => {
  const failures = [];
  const world = { fail: (error) => failures.push(error.identity()) };
  new ClusterMembers(world, [{ member: {} }, {}]);
  const line = JSON.stringify({ code: 'STRAY_ERROR', handler: 'The command add' });
  for (const id of [1, 2]) world.onPrinted({ id, name: `host-${id}` }, line);
  expect(failures).toEqual([{ rule: 'ALIVE', operation: 'The command add' }]);
});
