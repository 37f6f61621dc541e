/**
 * The smoke run of `npm run soak -- flips`: the real store opens directories of closed and
 * killed members in which one byte was changed.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { smoke } from '../tools/smoke.ts';

it('no changed byte loses data silently or crashes the process', async () => {
  const { stdout, stderr } = await smoke('flips', '--seed', String(fc.readConfigureGlobal().seed));
  expect(stderr).toBe('');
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
