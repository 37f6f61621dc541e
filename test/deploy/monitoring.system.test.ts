/** Proves on real members that the alerts and `/readyz` tell a healthy member from an unhealthy one. */
import { expect, test } from 'vitest';
import { smoke } from '../tools/smoke.ts';
import { hasProgram } from './required.ts';

test.skipIf(!hasProgram('promtool', 'prometheus'))('alerts', async () => {
  const { fired, healthySeries } = (await smoke('alerts', '--json')).json();
  expect(fired).toEqual(['SeedraftNoMajority', 'SeedraftPaused']);
  expect(healthySeries).toBeGreaterThan(100);
});

test.skipIf(!hasProgram('strace', 'strace'))('probes', async () => {
  const { withUnappliedEntries } = (await smoke('probes', '--json')).json();
  expect(withUnappliedEntries).toBeGreaterThan(0);
});
