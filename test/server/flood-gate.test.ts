/**
 * Proves that log lines which outsiders can cause are rate-limited, and that every withheld line is
 * counted.
 */
import { expect, test } from 'vitest';
import { LogThrottle } from '../../packages/server/src/serve/log-throttle.ts';

test('ten messages of a kind are logged in ten seconds; the next reports how many were suppressed', () => {
  const gate = new LogThrottle();
  const first = Array.from({ length: 1000 }, (_, at) => gate.admit('BadFrame', at));
  expect(first.filter((one) => one === 0)).toHaveLength(10);
  expect(first.filter((one) => one === null)).toHaveLength(990);
  // Each kind has its own limit.
  expect(gate.admit('PeerRefused', 1000)).toBe(0);
  expect(gate.admit('BadFrame', 9_999)).toBe(null);
  expect(gate.admit('BadFrame', 10_000)).toBe(991);
  expect(gate.admit('BadFrame', 10_001)).toBe(0);
});
