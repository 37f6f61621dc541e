/** Imports a part of the repository with one of the planted bugs in it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { importBundle } from '../../packages/support/src/link-bundle.ts';
import { buildWith } from '../mutants/build.ts';
import type { Planted } from '../mutants/mutant.ts';
import { MUTANTS } from '../mutants/mutants.ts';

export async function importWithBug(bug: string | Planted, entry = 'sim/src/index.ts') {
  const mutant = typeof bug === 'string' ? MUTANTS.find(({ id }) => id === bug) : bug;
  if (mutant === undefined) throw new Error(`no mutant ${bug}`);
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-planted-'));
  const file = path.join(folder, `${mutant.id}.mjs`);
  try {
    await buildWith([mutant], entry, file);
    // An import in this file would make Vitest transform the bundle, and keep it for the whole run.
    return await importBundle(file, '');
  } finally {
    rmSync(folder, { recursive: true });
  }
}
