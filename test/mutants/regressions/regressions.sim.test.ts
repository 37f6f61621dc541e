/**
 * Proves that each regression scenario fails with its bug switched on, under one of its pinned
 * seeds or a fallback seed. test/sim/scenarios/files.sim.test.ts proves that its first seed passes
 * without the bug.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { seedsToTry } from '../../tools/seeds.ts';
import { targetOf } from '../hunt-process.ts';
import {
  bugOf,
  FORMER_BUGS,
  failureWithBug,
  plantBugsOf,
  REGRESSIONS,
  seedsOf,
} from './regressions.ts';

const FURTHER_SEEDS = 200;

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
  const pinned = seedsOf(name);
  expect(pinned, 'give the scenario its seeds').not.toEqual([]);
  const found = await failureWithBug(hunter, name, seedsToTry(pinned, FURTHER_SEEDS));
  expect(
    found,
    `change the scenario, or search further: node test/dist/mutants/regressions/main.js ${name}`,
  ).not.toBeNull();
  // A patch that names what no longer exists would fail every run.
  expect(found.rule, found.sentence).not.toBe('ERROR');
  expect(found.sentence).not.toMatch(/ReferenceError|is not a function/);
  if (found.seed === pinned[0]) return;

  console.info(`${name} reaches its case sooner with seeds: [${found.seed}]`);
  const targets = [targetOf(`regressions/${name}`, [found.seed])];
  expect((await hunter.hunt({ rules: null, targets })).found, 'without the bug').toBeNull();
});
