/**
 * Proves the rules of a campaign's scheduler in virtual time, without threads: what runs when, why
 * a campaign ends, and that neither changes its result.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { sortedUnits } from '../../packages/testbed/src/campaign/order.ts';
import {
  type Job,
  Scheduler,
  type SchedulerEvent,
  type SchedulerSettings,
} from '../../packages/testbed/src/campaign/scheduler.ts';
import type { UnitVerdict } from '../../packages/testbed/src/campaign/unit.ts';
import { kindOf } from '../../packages/testbed/src/campaign/unit.ts';
import { property } from '../tools/property.ts';
import { unitResult } from './unit-results.ts';

interface World extends Partial<SchedulerSettings> {
  /** Default: a pass. A second run has the verdict of the first. */
  readonly verdictOf?: (job: Job) => UnitVerdict | undefined;
  /** In ms. Default 10. */
  readonly durationOf?: (job: Job) => number;
  readonly interruptAt?: number;
  readonly hangsUntil?: number;
}

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, n) => from + n);

/** Drives a scheduler until it stops, with a tick every ms. Higher units are estimated cheaper. */
function play({ verdictOf, durationOf, interruptAt, hangsUntil = 0, ...settings }: World) {
  const scheduler = new Scheduler({
    seeds: { first: 2, last: 6 },
    scenarios: 1,
    workers: 1,
    forMilliseconds: Infinity,
    maxFailures: Infinity,
    savedFailures: 0,
    keepsOrder: false,
    preliminary: null,
    estimateOf: (unit) => ({ cost: 10_000 - unit, classes: 0 }),
    ...settings,
  });
  const actions = [];
  const busy = new Map<number, { job: Job; since: number }>();
  let now = 0;
  const send = (event: SchedulerEvent): void => {
    for (const action of scheduler.step(event, now)) {
      actions.push(action);
      if (action.type !== 'run') continue;
      if (busy.has(action.worker)) throw new Error('a busy worker got a job');
      busy.set(action.worker, { job: action.job, since: now });
    }
  };

  for (; now < 100_000; now += 1) {
    if (now === interruptAt) send({ type: 'interrupt' });
    send({ type: 'tick', seemsToHang: now < hangsUntil });
    for (const [worker, { job, since }] of [...busy]) {
      if (now - since < (durationOf?.(job) ?? 10)) continue;
      busy.delete(worker);
      const isSecond = job.kind === 'second run';
      const verdict = verdictOf?.(job) ?? (isSecond ? job.first.verdict : 'pass');
      const coverage = job.kind === 'first run' && { coverage: `of ${job.unit}` };
      const result = { ...unitResult(job.unit, { verdict, twice: isSecond }), ...coverage };
      send({ type: 'done', worker, result, milliseconds: now - since });
    }
    if (actions.some(({ type }) => type === 'stop')) break;
  }

  const of = (type: string) => actions.filter((action) => action.type === type);
  const suffix = { 'first run': '', 'second run': ' again', 'without faults': ' calm' };
  return {
    actions,
    of,
    ledger: scheduler.ledger,
    ended: now,
    jobs: of('run')
      .map(({ job }) => job.unit + suffix[job.kind])
      .join(', '),
    seeds: of('seed').map(({ seed }) => seed),
  };
}

const failing =
  (verdicts: Record<number, UnitVerdict>) =>
  ({ unit, kind }: Job) =>
    kind === 'first run' ? verdicts[unit] : undefined;

describe('the order', () => {
  test('begins with the cheapest units, while seeds are counted by number', () => {
    expect(play({})).toMatchObject({ jobs: '6, 5, 4, 3, 2', seeds: [2, 3, 4, 5, 6] });
  });

  test.each([
    ['after a failure', { verdictOf: failing({ 5: 'violation' }) }, '6, 5, 2, 3, 4'],
    ['after a fifth of the time', { forMilliseconds: 100 }, '6, 5, 2, 3, 4'],
    ['with a guide', { keepsOrder: true }, '2, 3, 4, 5, 6'],
  ])('goes by number %s', (_, world, jobs) => {
    expect(play(world).jobs).toBe(jobs);
  });
});

test('the required seeds are completed after the time limit, unless a run fails', () => {
  const world = { forMilliseconds: 5, minSeeds: 4, keepsOrder: true };
  expect(play(world).seeds).toEqual([2, 3, 4, 5]);
  expect(play({ ...world, forMilliseconds: 1000 }).seeds).toEqual([2, 3, 4, 5, 6]);
  expect(play({ ...world, verdictOf: failing({ 3: 'violation' }) }).seeds).toEqual([2, 3]);
});

describe('without a given number of workers', () => {
  const world = { workers: 4, startMilliseconds: 500, durationOf: () => 200 };
  const seeds = (count: number) => ({ first: 2, last: count + 1 });
  const [many, atOnce] = [{ seeds: seeds(1e9) }, { interruptAt: 1 }];

  test.each([
    ['a few seeds', { seeds: seeds(8) }, 1],
    ['a few slow seeds', { seeds: seeds(8), durationOf: () => 2_000 }, 4],
    ['two slow seeds', { seeds: seeds(2), durationOf: () => 9_000 }, 2],
    ['many seeds, from the start', { seeds: seeds(1000), ...atOnce }, 4],
    ['a long time, from the start', { ...many, forMilliseconds: 9_000, ...atOnce }, 4],
    ['a short time', { ...many, forMilliseconds: 1_000 }, 1],
    ['a long first seed', { scenarios: 50, forMilliseconds: 1 }, 4],
    [
      'a frequent bug',
      { ...many, keepsOrder: true, maxFailures: 5, verdictOf: () => 'violation' },
      1,
    ],
    ['no bug', { ...many, maxFailures: 5, interruptAt: 600 }, 4],
  ])('as many start as are repaid by %s', (_, campaign, workers) => {
    const runs = play({ ...world, ...campaign }).of('run');
    expect(new Set(runs.map(({ worker }) => worker)).size).toBe(workers);
  });
});

test.each([5, 50, 100])('the units that need an estimate among %i are known before', (last) => {
  const asked = [];
  const estimateOf = (unit) => ({ cost: asked.push(unit), classes: 0 });
  play({ seeds: { first: 1, last }, workers: 3, estimateOf });
  expect(asked).toEqual(sortedUnits({ first: 1, scenarios: 1, workers: 3 }, last + 1));
});

describe('a second run', () => {
  const first = { seeds: { first: 1, last: 3 }, keepsOrder: true };

  test('follows another unit, unless there is none, or no time for it', () => {
    expect(play(first).jobs).toBe('1, 2, 1 again, 3');
    expect(play({ seeds: { first: 1, last: 1 } }).jobs).toBe('1, 1 again');
    expect(play({ ...first, forMilliseconds: 50 }).jobs).toBe('1, 1 again, 2, 3');
  });

  test('is due for one seed in 32 of each scenario', () => {
    const { of } = play({ seeds: { first: 1, last: 64 }, scenarios: 5, durationOf: () => 1 });
    const twice = of('finished').filter(({ result }) => result.twice);
    expect(twice.map(({ result }) => result.unit % 5).sort()).toEqual([
      0, 0, 1, 1, 2, 2, 3, 3, 4, 4,
    ]);
  });

  test('keeps the coverage of the first', () => {
    const finished = play(first).of('finished');
    expect(finished.map(({ coverage }) => coverage)).toEqual(['of 2', 'of 1', 'of 3']);
  });

  test('is left out after an error, and can itself fail', () => {
    expect(play({ ...first, verdictOf: failing({ 1: 'error' }) }).jobs).toBe('1, 2, 3');
    const verdictOf = ({ kind }: Job) => (kind === 'second run' ? 'nondeterminism' : 'pass');
    expect(play({ ...first, verdictOf }).of('first failure')).toMatchObject([
      { result: { unit: 1, verdict: 'nondeterminism' } },
    ]);
  });
});

describe('the run without faults', () => {
  const programs = (verdict: UnitVerdict, others: UnitVerdict = 'pass'): World => ({
    preliminary: { kind: 'without faults', unit: 2 },
    verdictOf: ({ kind }) => (kind === 'without faults' ? verdict : others),
    durationOf: ({ kind }) => (kind === 'without faults' ? 30 : 10),
  });

  test('is reported before results that came sooner', () => {
    const { actions } = play({ ...programs('violation', 'violation'), workers: 3 });
    const reports = actions.map(({ type }) => type).filter((type) => type !== 'run');
    expect(reports.slice(0, 3)).toEqual(['broken', 'first failure', 'finished']);
  });

  test('ends the opening if it fails, and does not blame the programs if it kills its worker', () => {
    expect(play(programs('violation')).jobs).toBe('2 calm, 2, 3, 4, 5, 6');
    const { jobs, of } = play(programs('error'));
    expect([jobs, of('broken')]).toEqual(['2 calm, 2, 3, 4, 5, 6', []]);
  });

  test('ends the campaign if it and the first four runs are inconclusive', () => {
    expect(play(programs('inconclusive', 'inconclusive')).seeds).toEqual([2, 3, 4, 5]);
    expect(play(programs('pass', 'inconclusive')).seeds).toEqual([2, 3, 4, 5, 6]);
  });
});

describe('a campaign ends', () => {
  const plain = { seeds: { first: 2, last: 30 }, keepsOrder: true };

  test('at once when it is interrupted, even if a run seems to hang', () => {
    const world = { ...plain, interruptAt: 25, hangsUntil: Infinity };
    expect(play(world)).toMatchObject({ ended: 25, seeds: [2, 3] });
    expect(play({ interruptAt: 0 }).jobs).toBe('');
  });

  test('at its time limit, but not before its first seed or while a run seems to hang', () => {
    expect(play({ ...plain, forMilliseconds: 25 })).toMatchObject({ ended: 25, seeds: [2, 3] });
    expect(play({ ...plain, forMilliseconds: 0, scenarios: 3 })).toMatchObject({ seeds: [2] });
    const world = { ...plain, forMilliseconds: 25, hangsUntil: Infinity };
    expect(play(world)).toMatchObject({ ended: 30, seeds: [2, 3, 4] });
  });

  test('without a run that seems to hang, once another has failed', () => {
    const world = { ...plain, workers: 2, maxFailures: 1, hangsUntil: Infinity };
    const durationOf = ({ unit }: Job) => (unit === 3 ? 1000 : 10);
    expect(play({ ...world, durationOf, verdictOf: failing({ 2: 'violation' }) }).ended).toBe(10);
  });

  test('at its time limit even within its first seed, once a run has exceeded its own', () => {
    const world = { ...plain, workers: 2, scenarios: 2, forMilliseconds: 25 };
    const durationOf = ({ unit }: Job) => (unit === 4 ? 1000 : 10);
    expect(play({ ...world, durationOf, verdictOf: failing({ 5: 'unfinished' }) }).ended).toBe(25);
  });

  test('in time for saving its failures', () => {
    const verdictOf = failing({ 2: 'violation', 3: 'violation', 4: 'violation' });
    const world = { ...plain, forMilliseconds: 1100, savedFailures: 2, verdictOf };
    expect(play(world).ended).toBe(1100 - 1000 - 2 * (10 + 10));
  });

  test('after enough failures, with the seed of the lowest', () => {
    const verdictOf = failing({ 6: 'violation', 3: 'violation' });
    const { jobs, seeds, ledger } = play({ maxFailures: 1, verdictOf });
    expect([jobs, seeds]).toEqual(['6, 2, 3', [2, 3]]);
    expect(ledger.beyond).toMatchObject([{ unit: 6 }]);
    expect(ledger.uncounted).toBe(1);
  });

  test('before a run that exceeded its own time limit', () => {
    const { seeds, ledger } = play({ ...plain, verdictOf: failing({ 4: 'unfinished' }) });
    expect([seeds, ledger.beyond]).toMatchObject([[2, 3], [{ unit: 4 }]]);
  });
});

describe('any campaign', () => {
  const verdict = fc.constantFrom<UnitVerdict>('violation', 'inconclusive', 'error');
  const worlds = fc
    .record({
      last: fc.nat(40),
      scenarios: fc.integer({ min: 1, max: 3 }),
      workers: fc.integer({ min: 1, max: 5 }),
      keepsOrder: fc.boolean(),
      preliminary: fc.constantFrom(null, { kind: 'without faults', unit: 1 }),
      verdicts: fc.dictionary(fc.nat(60).map(String), verdict),
      costs: fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 1 }),
    })
    .map(({ last, verdicts, costs, ...settings }) => ({
      ...settings,
      seeds: { first: 1, last },
      verdictOf: failing(verdicts),
      durationOf: ({ unit }: Job) => costs[unit % costs.length],
      estimateOf: (unit: number) => ({ cost: costs[(3 * unit) % costs.length], classes: unit % 3 }),
    }));
  const ends = fc.record(
    { forMilliseconds: fc.nat(60), interruptAt: fc.nat(60), maxFailures: fc.constantFrom(1, 3) },
    { requiredKeys: [] },
  );
  const byNumber = (world: World) => play({ ...world, workers: 1, keepsOrder: true }).ledger;

  property([worlds])('runs each unit once, and again only on the same worker', (world) => {
    const runs = play(world).of('run');
    const firsts = runs.filter(({ job }) => job.kind === 'first run');
    const { scenarios, seeds } = world;
    const units = firsts.map(({ job }) => job.unit).sort((one, other) => one - other);
    expect(units).toEqual(range(scenarios, (seeds.last + 1) * scenarios));
    for (const { job, worker } of runs.filter(({ job }) => job.kind === 'second run')) {
      expect(firsts.find((one) => one.job.unit === job.unit).worker).toBe(worker);
    }
  });

  property([worlds, ends])('counts what a plain run of the same seeds counts', (world, end) => {
    const { seeds, ledger } = play({ ...world, ...end });
    expect(seeds).toEqual(range(1, 1 + seeds.length));
    const plain = byNumber({ ...world, seeds: { first: 1, last: seeds.length } });
    expect(ledger.tally.record()).toEqual(plain.tally.record());
  });

  property([worlds, ends])('stops once, and reports every failure that it saw', (world, end) => {
    const { actions, of, ledger } = play({ ...world, ...end });
    expect(actions.findIndex(({ type }) => type === 'stop')).toBe(actions.length - 1);
    const reported = [...ledger.tally.failures, ...ledger.beyond].map(({ unit }) => unit);
    const seen = [...of('first failure'), ...of('finished')]
      .filter(({ result }) => ['violation', 'error'].includes(result.verdict))
      .map(({ result }) => result.unit);
    expect(reported).toEqual(expect.arrayContaining(seen));
    const findings = new Set([...ledger.tally.failures, ...ledger.beyond].map(kindOf));
    const firsts = of('first failure').map(({ result }) => kindOf(result));
    expect(firsts).toEqual([...new Set(firsts)]);
    expect(firsts).toEqual(expect.arrayContaining([...findings]));
  });

  property([worlds])('that ends at a failure reports the lowest one first', (world) => {
    const [first] = play({ ...world, maxFailures: 1 }).ledger.tally.failures;
    expect(first).toEqual(byNumber(world).tally.failures[0]);
  });
});
