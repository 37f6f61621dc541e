/** Certificates of members expire while they run, and an operator renews them. */
import { fileURLToPath } from 'node:url';
import { loadConfig, simulate } from 'seedraft';
import { expect, test } from 'vitest';

test('members with expired certificates cannot connect again, until new ones are there', async () => {
  const config = await loadConfig(
    fileURLToPath(new URL('certificates/seedraft.config.ts', import.meta.url)),
  );
  const [expired] = config.scenarios!;
  expect(simulate(config, expired, 1)).toMatchObject({ verdict: 'pass' });
  const [apart, renewed] = expired.faults;
  const rule = (faults: object[]) => simulate(config, { ...expired, faults }, 1).rule;
  expect(rule([renewed])).toBe('members that lose each other need valid certificates');
  // When every fault is over, operators have put all files there.
  expect(rule([apart])).toBeNull();
});
