/**
 * Proves that a campaign ends with one exit code, the worst that applies, and never passes what it
 * did not show.
 */

import { describe, expect, test } from 'vitest';
import type { CampaignResult } from '../../packages/testbed/src/campaign/campaign.ts';
import { CampaignTally } from '../../packages/testbed/src/campaign/tally.ts';
import type { UnitVerdict } from '../../packages/testbed/src/campaign/unit.ts';
import { checkVacuity, RARE_RUNS } from '../../packages/testbed/src/campaign/vacuity.ts';
import { campaignVerdict, verdictExit } from '../../packages/testbed/src/campaign/verdict.ts';
import {
  defineScenario,
  EVERYTHING,
  isFullyRandom,
  KNOB_CLASSES,
  knobClassesOf,
  NO_SUCCESS,
  scenarioToPlan,
  subjectOf,
  VACUITY_RUNS,
} from '../../sim/src/index.ts';
import { clusterPlanner } from '../../sim/src/scenario/draw-plan.ts';
import { unitResult } from './unit-results.ts';

const FULL = { strictness: 'full', scenarios: [{ name: 'one' }] };
const sentences = (gaps) => gaps.map(({ sentence }) => sentence);

interface Case {
  readonly verdicts: readonly UnitVerdict[];
  readonly interrupted?: boolean;
  readonly gaps?: readonly string[];
  readonly isEnforced?: boolean;
}

function resultOf({ verdicts, interrupted = false }: Case): CampaignResult {
  const tally = new CampaignTally();
  verdicts.forEach((verdict, unit) => {
    const rule = verdict === 'violation' ? 'S1' : null;
    tally.take(unitResult(unit, { verdict, rule }));
  });
  const seeds = { first: 1, last: verdicts.length };
  return { tally, seeds, beyond: [], interrupted, wallSeconds: 1, workers: 1 };
}

function exitOf(of: Case): number {
  const result = resultOf(of);
  const vacuity = {
    runs: 64,
    isEnforced: of.isEnforced ?? true,
    gaps: (of.gaps ?? []).map((name) => ({ kind: 'rule', name, sentence: name })),
  };
  return campaignVerdict(result, result.tally.failures, vacuity, FULL).exit;
}

const many = (count: number, verdict: UnitVerdict): UnitVerdict[] =>
  Array.from({ length: count }, () => verdict);

describe('exit codes', () => {
  test.each<[string, number, Case]>([
    ['all passed', 0, { verdicts: ['pass'] }],
    ['safety', 10, { verdicts: ['pass', 'violation', 'liveness'] }],
    ['liveness', 11, { verdicts: ['liveness', 'nondeterminism'] }],
    ['not deterministic', 12, { verdicts: ['nondeterminism'] }],
    ['one in twenty undecided', 0, { verdicts: ['inconclusive', ...many(19, 'pass')] }],
    ['more undecided', 13, { verdicts: ['inconclusive', ...many(18, 'pass')] }],
    ['nothing finished', 13, { verdicts: [] }],
    ['something never exercised', 14, { verdicts: ['pass'], gaps: ['x'] }],
    ['not exercised, but not judged', 0, { verdicts: ['pass'], gaps: ['x'], isEnforced: false }],
    ['a crash of the tool, whatever else', 70, { verdicts: ['violation', 'error'] }],
    ['a run that did not end', 15, { verdicts: ['unfinished'], gaps: ['x'], interrupted: true }],
    [
      'a run that did not end, beside a finding',
      12,
      { verdicts: ['unfinished', 'nondeterminism'] },
    ],
    ['interrupted', 130, { verdicts: ['pass'], interrupted: true }],
    ['interrupted at once', 130, { verdicts: [], interrupted: true }],
    ['interrupted after a finding', 10, { verdicts: ['violation'], interrupted: true }],
  ])('%s: %i', (_, exit, of) => {
    expect(exitOf(of)).toBe(exit);
  });

  test.each([
    [5, 0],
    [6, 13],
  ])('no operation succeeded in %i of 10 runs: %i', (runs, exit) => {
    const result = resultOf({ verdicts: many(10 - runs, 'pass') });
    for (let unit = 10 - runs; unit < 10; unit += 1) {
      result.tally.take(unitResult(unit, { verdict: 'inconclusive', sentence: NO_SUCCESS }));
    }
    expect(campaignVerdict(result, [], { runs: 0, isEnforced: false, gaps: [] }, FULL).exit).toBe(
      exit,
    );
  });

  test('a single run with a server that is not deterministic fails, as a campaign does', () => {
    expect(verdictExit({ verdict: 'pass', unrepeatable: 'db-1 gave different replies' })).toBe(12);
  });

  test('a failure beyond the counted range counts', () => {
    const result = resultOf({ verdicts: ['pass'] });
    const beyond = [unitResult(9, { verdict: 'violation', rule: 'S5' })];
    const verdict = campaignVerdict(result, beyond, { runs: 0, isEnforced: false, gaps: [] }, FULL);
    expect(verdict).toMatchObject({ exit: 10, message: 'safety was violated in 1 run (S5)' });
  });

  test.each([
    [['EXPECT'], 'an expected violation did not occur in 1 run (EXPECT)'],
    [['EXPECT', 'S5'], expect.stringMatching(/^safety was violated in 2 runs/)],
  ])('an unmet expectation is no violation of safety, and hides none: %j', (rules, message) => {
    const failures = rules.map((rule, unit) => unitResult(unit, { verdict: 'violation', rule }));
    const vacuity = { runs: 0, isEnforced: false, gaps: [] };
    const verdict = campaignVerdict(resultOf({ verdicts: [] }), failures, vacuity, FULL);
    expect(verdict).toMatchObject({ exit: 10, message });
  });

  test.each([
    [['S22.memory'], 'an efficiency check failed in 1 run (S22)'],
    [['S22.memory', 'S23.level'], 'safety was violated in 2 runs (S22, S23), with 2 findings'],
  ])('a failed efficiency check is no violation of safety, and hides none: %j', (ids, message) => {
    const failures = ids.map((check, unit) =>
      unitResult(unit, { verdict: 'violation', rule: check.slice(0, 3), check }),
    );
    const vacuity = { runs: 0, isEnforced: false, gaps: [] };
    const verdict = campaignVerdict(resultOf({ verdicts: [] }), failures, vacuity, FULL);
    expect(verdict).toMatchObject({ exit: 10, message });
  });
});

describe('vacuity', () => {
  const swarm = defineScenario({ name: 'swarm', swarm: 'all' });
  const story = defineScenario({ name: 'story', cluster: { voters: 3 } });
  const enough = resultOf({ verdicts: many(VACUITY_RUNS, 'pass') });

  test('is checked only where a scenario leaves everything to the seed', () => {
    expect(isFullyRandom(swarm)).toBe(true);
    expect(isFullyRandom({ ...swarm, search: 'steps' })).toBe(false);
    expect(isFullyRandom(defineScenario({ name: 'disks', swarm: ['disk'] }))).toBe(false);
    const pinned = defineScenario({ name: 'p', swarm: 'all', workload: { clients: 2 } });
    expect(isFullyRandom(pinned)).toBe(false);
    expect(isFullyRandom(story)).toBe(false);
    expect(checkVacuity(0, 1, enough.tally, EVERYTHING)).toEqual({
      runs: 0,
      isEnforced: false,
      gaps: [],
    });
  });

  test('is checked after enough runs, and reports each gap', () => {
    const few = resultOf({ verdicts: many(2 * VACUITY_RUNS - 2, 'pass') });
    const half = checkVacuity(1, 2, few.tally, EVERYTHING);
    expect(half).toMatchObject({ runs: VACUITY_RUNS - 1, isEnforced: false });
    const { isEnforced, gaps } = checkVacuity(1, 1, enough.tally, EVERYTHING);
    expect(isEnforced).toBe(true);
    expect(sentences(gaps)).toContain('no member ever handled a message of type TimeoutNow');
  });

  test('lets bare cores fill no gap of whole members', () => {
    const tally = new CampaignTally();
    const sometimes = { 'a learner was promoted': 1 };
    tally.take(unitResult(0, { bareClusters: 1, sometimes }));
    const gapsOf = (of) => checkVacuity(1, 1, { ...of, units: RARE_RUNS }, EVERYTHING).gaps;
    expect(gapsOf(tally)).toEqual(gapsOf(new CampaignTally()));
    expect(tally.rules).toEqual({ 'bare:S1': 2 });
  });

  test('requires cluster faults only after enough runs that none is missed by chance', () => {
    const gapsOf = (units: number) =>
      sentences(checkVacuity(1, 1, { ...enough.tally, units }, EVERYTHING).gaps);
    expect(gapsOf(RARE_RUNS - 1).join()).not.toContain('the fault');
    expect(gapsOf(RARE_RUNS)).toContain('the fault wipe never occurred');
    expect(gapsOf(RARE_RUNS)).not.toContain('the fault crash never occurred');
  });

  test('requires of a custom machine only the faults that seeds draw for it', () => {
    const drawn = new Set<string>();
    for (let seed = 1; seed <= 200; seed += 1) {
      const plan = scenarioToPlan(swarm, `${seed}`, clusterPlanner({}));
      for (const name of knobClassesOf(plan)) drawn.add(name);
    }
    const { faults } = subjectOf({ machine: () => null } as never).expected();
    expect(KNOB_CLASSES.filter((name) => faults.includes(name) !== drawn.has(name))).toEqual([]);
    expect(faults).not.toContain('state-rot');
  });
});

test("a user's machine need not reach the situations that rely on a drill", () => {
  const point = 'a leader removed itself';
  const { sometimes } = subjectOf({ machine: () => null }).expected();
  expect(subjectOf(undefined).expected().sometimes).toContain(
    `${point}, with the default settings`,
  );
  expect(sometimes).not.toContain(`${point}, with the default settings`);
  expect(sometimes).toContain(point);
  for (const fault of ['reboots', 'interrupt']) {
    expect(subjectOf(undefined).expected().faults).toContain(fault);
    expect(subjectOf({ machine: () => null }).expected().faults).not.toContain(fault);
  }
});
