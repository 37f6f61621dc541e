/** Proves which exits of a cluster's member are no crash. */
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
