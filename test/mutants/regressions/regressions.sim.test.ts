/**
 * Proves that each regression scenario fails with its bug switched on, under one of its seeds.
 * test/sim/scenarios/files.sim.test.ts proves that the same runs pass without it.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  bugOf,
  FORMER_BUGS,
  failureWithBug,
  plantBugsOf,
  REGRESSIONS,
  seedsOf,
} from './regressions.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-regressions-'));
let hunter;

beforeAll(async () => {
  hunter = await plantBugsOf(REGRESSIONS, folder);
});
afterAll(async () => {
  await hunter?.stop();
  rmSync(folder, { recursive: true, force: true });
});

test('every former bug has its scenario', () => {
  expect(FORMER_BUGS.map(({ id }) => id).filter((id) => !REGRESSIONS.includes(id))).toEqual([]);
});

test.each(REGRESSIONS)('%s fails with its bug', async (name) => {
  expect(bugOf(name), 'add a patch that undoes its fix to test/mutants/regressions').toBeDefined();
  const found = await failureWithBug(hunter, name, seedsOf(name));
  expect(
    found,
    `find other seeds: node test/dist/mutants/regressions/main.js ${name}`,
  ).not.toBeNull();
  // A patch that names what no longer exists would fail every run.
  expect(found.rule, found.sentence).not.toBe('ERROR');
  expect(found.sentence).not.toMatch(/ReferenceError|is not a function/);
});
