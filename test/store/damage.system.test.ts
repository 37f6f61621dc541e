/**
 * A short sample of `node test/dist/soak/damage.js`: entries that are intact on one of three disks
 * survive, and the others are reported.
 */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import { expect, it } from 'vitest';

const program = fileURLToPath(new URL('../dist/soak/damage.js', import.meta.url));

it('a flipped bit on one disk, or in the same record on several, loses no entry that has an intact copy', () => {
  const args = ['--trials', '30', '--seed', String(fc.readConfigureGlobal().seed)];
  const { status, stdout, stderr } = spawnSync(process.execPath, [program, ...args], {
    encoding: 'utf8',
  });
  expect({ args, status, stderr }).toEqual({ args, status: 0, stderr: '' });
  for (const count of [2, 3]) expect(stdout).toContain(`the same record on ${count}`);
  expect(stdout).toContain('30 trials, 0 failed');
});
