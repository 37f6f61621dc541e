/** Certificates of members expire while they run, and an operator renews them. */
import { fileURLToPath } from 'node:url';
import { loadConfig } from 'seedraft';
import { expect, test } from 'vitest';
import { simulate } from '../tools/struck.ts';

test('members with expired certificates cannot reconnect until the certificates are renewed', async () => {
  const config = await loadConfig(
    fileURLToPath(new URL('certificates/seedraft.config.ts', import.meta.url)),
  );
  const [expired] = config.scenarios!;
  expect(simulate(config, expired, 1)).toMatchObject({ verdict: 'pass' });
  const [apart, renewed] = expired.faults;
  const rule = (faults: object[]) => simulate(config, { ...expired, faults }, 1).rule;
  expect(rule([renewed])).toBe('members that lose each other need valid certificates');
  // By the end of the faults, operators have installed all files.
  expect(rule([apart])).toBeNull();
});
