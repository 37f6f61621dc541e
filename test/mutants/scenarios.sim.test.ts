/**
 * Proves that the scenario written for a planted bug still detects it. A scenario that no longer
 * reaches its case, after a change of timing or of the clients, passes every other test.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { noteSeed, seedsToTry } from '../tools/seeds.ts';
import { HuntProcess, targetOf } from './hunt-process.ts';
import { MUTANTS } from './mutants.ts';
import { switchable } from './switchable.ts';

const BUGS = MUTANTS.filter(({ scenarios }) => scenarios.length > 0);
/** These change more than the bodies of functions, so each needs a build of its own. */
const WITHOUT_SWITCH = ['EXPIRY-OWN-CLOCK'];
/** The seeds that find the bugs which seed 1 misses. */
const SEEDS = {
  'FALSE-REJECTION': 4,
  'FOLLOWER-READ': 2,
  'LEASE-BOUND': 3,
  'LEVEL-GUESS': 2,
  'LOCK-AT-LIMIT': 13,
  'LONG-COPY-COUNTS': 2,
  'LONG-COPY-VOTES': 8,
  M25: 2,
  M30: 33,
  M33: 3,
  'MOVE-UNFINISHED': 4,
  'NEGATIVE-CLOCK': 2,
  'OLD-ROWS': 4,
  'OVERTAKEN-SNAPSHOT': 2,
  'REDIRECT-ENDS-DOUBT': 18,
  'REFUSAL-ENDS-DOUBT': 4,
  'READ-FOR-EVER': 2,
  REPAIR: 64,
  'RING-REVISION': 12,
  'SNAPSHOT-BESIDE-ROWS': 5,
  'SPLIT-IN-DOUBT': 87,
  'STOP-CUTS-CLIENTS': 2,
  STORE: 5,
  'UNREADABLE-AGAIN': 5,
};

let folder;
let shared;

beforeAll(async () => {
  folder = mkdtempSync(path.join(tmpdir(), 'seedraft-scenarios-'));
  const bugs = BUGS.filter(({ id }) => !WITHOUT_SWITCH.includes(id));
  shared = await HuntProcess.plant([switchable(bugs)], folder);
});
afterAll(async () => {
  await shared?.stop();
  rmSync(folder, { recursive: true, force: true });
});

async function hunterOf(bug) {
  if (!WITHOUT_SWITCH.includes(bug.id)) return shared;
  const hunter = await HuntProcess.plant([bug], folder);
  onTestFinished(() => hunter.stop());
  return hunter;
}

test.each(BUGS)('$id breaks $expectedRule in $scenarios.0', async (bug) => {
  const hunter = await hunterOf(bug);
  const recorded = SEEDS[bug.id] ?? 1;
  const { found, others } = await hunter.hunt({
    bug: bug.id,
    rules: [bug.expectedRule],
    // Other rules take time, and may end the run first. S21 and S28 use the results of S18.
    only: [bug.expectedRule, ...(['S21', 'S28'].includes(bug.expectedRule) ? ['S18'] : [])],
    targets: [targetOf(bug.scenarios[0], seedsToTry(recorded, 100))],
  });
  expect(found, `other rules that failed: ${JSON.stringify(others)}`).not.toBeNull();
  noteSeed(bug.id, recorded, found.seed);
});

test('hunts that are asked for at once each get their own answer', async () => {
  const [bug] = BUGS.filter(({ id }) => !WITHOUT_SWITCH.includes(id));
  const hunt = (targets) => shared.hunt({ bug: bug.id, rules: [bug.expectedRule], targets });
  const answers = await Promise.all([
    hunt([]),
    hunt([targetOf(bug.scenarios[0], seedsToTry(1, 100))]),
  ]);
  expect(answers.map(({ found }) => found !== null)).toEqual([false, true]);
});
