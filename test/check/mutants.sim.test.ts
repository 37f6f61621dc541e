/**
 * Proves: the golden histories and claims detect each bug of the history checker listed in
 * mutants.ts.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { buildChecker, contradicted } from '../mutants/checkers.ts';
import { CHECKERS } from './mutants.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-checkers-'));
afterAll(() => rmSync(folder, { recursive: true }));

test('the unchanged checker agrees with all of them', async () => {
  expect(contradicted(await buildChecker([], folder))).toEqual([]);
});

test.each(CHECKERS)('caught: $id, $title', async (planted) => {
  expect(contradicted(await buildChecker([planted], folder))).not.toEqual([]);
});
