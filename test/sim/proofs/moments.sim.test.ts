/**
 * Tests the simulator's check that a point-in-time restore stops at the right log entry (S34.time).
 * It must cover entries that pause the cluster, entries without a date, and wrong clocks.
 */
import { symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { buildWith } from '../../mutants/build.ts';
import { MOMENTS } from '../../mutants/planted/moments.ts';
import { ROOT } from '../../mutants/root.ts';
import { switchable } from '../../mutants/switchable.ts';
import { temporaryFolder } from '../../tools/members.ts';
import { withSomeSeed } from '../../tools/seeds.ts';
import { playPauses } from './moments-lab.ts';

test('restores by time are correct in a run with pauses', () => {
  const result = playPauses(6);
  expect(result).toMatchObject({ verdict: 'pass', sentence: null });
  expect(Object.keys(result.notes)).toContain('archive:restore by time');
});

test('each planted restore-by-time bug is caught by some seed', async () => {
  const folder = temporaryFolder();
  // The bundle needs node_modules, since machines with tables load a parser at run time.
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'), 'junction');
  const file = path.join(folder, 'lab.mjs');
  await buildWith([switchable(MOMENTS)], 'test/sim/proofs/moments-lab.ts', file);
  const lab = createRequire(import.meta.url)(file);
  onTestFinished(() => void vi.unstubAllGlobals());
  for (const { id } of MOMENTS) {
    vi.stubGlobal('plantedBug', id);
    withSomeSeed(id, 6, (seed) => lab.playPauses(seed).check === 'S34.time');
  }
});
