/**
 * A short sample of `node test/dist/soak/flips.js`: the real store opens directories of closed and
 * killed members in which one byte was changed.
 */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import { expect, it } from 'vitest';

const program = fileURLToPath(new URL('../dist/soak/flips.js', import.meta.url));

it('no changed byte loses data silently or crashes the process', () => {
  const args = [program, '--flips', '24', '--seed', String(fc.readConfigureGlobal().seed)];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  expect({ args: args.slice(1), status, stderr }).toEqual({
    args: args.slice(1),
    status: 0,
    stderr: '',
  });
  // A member may be killed when its newest log has no record yet.
  expect(stdout).toContain('closed, log');
  for (const kind of ['CURRENT', 'MANIFEST', 'WITNESS', 'IDENTITY', 'table filter']) {
    expect(stdout).toContain(`store closed, ${kind}`);
    expect(stdout).toContain(`store killed, ${kind}`);
  }
  for (const kind of ['MANIFEST', 'log', 'table data', 'contents']) {
    expect(stdout).toContain(`rows killed, ${kind}`);
  }
});
