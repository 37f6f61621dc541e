/**
 * `fuzz --learn` keeps the seeds that reach what others do not, and `fuzz --steer` runs them first.
 */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { coverageOf } from '../../packages/testbed/src/campaign/coverage.ts';
import { Learner } from '../../packages/testbed/src/steering/learner.ts';
import { newSeedsOf } from '../../packages/testbed/src/steering/new-seeds.ts';
import { ranked } from '../../packages/testbed/src/steering/ranking.ts';
import { defineScenario, scenarioToPlan, subjectOf } from '../../sim/src/index.ts';
import { runInProcess } from '../tools/in-process.ts';
import { installZod } from '../tools/temp-project.ts';
import { shareSimulatorThread } from '../tools/warm-thread.ts';

shareSimulatorThread();

const range = (startOffset: number, endOffset: number, count: number) => ({
  startOffset,
  endOffset,
  count,
});

/** A run that called each of these functions once. */
function calling(seed: string, names: string, events = 100) {
  const parts = [...names].map((name) => ({ name, ranges: [range(0, 9, 1)] }));
  return { seed, coverage: coverageOf(parts, events) };
}

const order = (runs: ReturnType<typeof calling>[]): string[] =>
  ranked(runs, runs.length).map(({ seed }) => seed);

describe('ranking', () => {
  test('a run with new coverage ranks before a repetition, and a short run before a long one', () => {
    const runs = [
      calling('long', 'abcd', 1000),
      calling('first', 'abcd'),
      calling('same', 'abcd', 101),
      calling('other', 'xyz'),
    ];
    expect(order(runs)).toEqual(['first', 'other', 'same', 'long']);
  });

  test('a branch that is always taken counts, although V8 does not list it', () => {
    const of = (seed: string, ...ranges: ReturnType<typeof range>[]) => ({
      seed,
      coverage: coverageOf([{ name: 'f', ranges }], 100),
    });
    expect(
      order([of('skips', range(0, 9, 1), range(3, 5, 0)), of('takes', range(0, 9, 1))]),
    ).toEqual(['takes', 'skips']);
  });

  test('of two runs that reach the same, the one that does so more often comes first', () => {
    const often = {
      seed: 'often',
      coverage: coverageOf([{ name: 'a', ranges: [range(0, 9, 16)] }], 100),
    };
    expect(order([calling('once', 'a'), often])).toEqual(['often', 'once']);
  });
});

describe('a learner', () => {
  test('runs the old seeds first, loses none that it has not measured, and drops the worst for better ones', () => {
    const learner = new Learner(['x', 'y'], 2, (best, number) => `${number} after ${best}`);
    const take = (seed: string, names: string): void => {
      learner.take(seed, calling(seed, names).coverage);
      learner.rank();
    };
    expect([learner.next(1, '1'), learner.next(2, '2')]).toEqual(['x', 'y']);
    take('y', 'a');
    expect(learner.seeds).toEqual(['y', 'x']);
    take('x', 'abc');
    take('4', 'de');
    expect(learner.seeds).toEqual(['x', '4']);
    expect(learner.next(5, '5')).toBe('5 after x,4');
  });
});

test.each(['none', 'all'] as const)('new seeds repeat no learned run, with swarm: %s', (swarm) => {
  const scenario = defineScenario({ name: 'short', swarm, workload: { for: '3s' } });
  const best = Array.from({ length: 20 }, (_, n) => `${2 * n}`);
  const newSeed = newSeedsOf(scenario, subjectOf());
  const seeds = Array.from({ length: 60 }, (_, n) => newSeed(best, n, `${n}`));
  const planOf = (seed: string) => JSON.stringify({ ...scenarioToPlan(scenario, seed), seed: '' });
  const known = new Set(best.map(planOf));
  expect(seeds.filter((seed) => known.has(planOf(seed)))).toEqual([]);
  expect(seeds.some((seed) => seed.includes('+vary'))).toBe(swarm === 'all');
});

describe('the command', () => {
  const cwd = mkdtempSync(path.join(tmpdir(), 'seedraft-steering-'));
  afterAll(() => rmSync(cwd, { recursive: true }));
  const write = (name: string, text: string): void => writeFileSync(path.join(cwd, name), text);
  const read = (name: string): string => readFileSync(path.join(cwd, name), 'utf8');
  const fuzz = (...args: string[]) => runInProcess({ cwd }, 'fuzz', 'short.yaml', ...args);
  const fileOf = (name: string, seeds: string[]): string =>
    JSON.stringify({ learnedSeeds: 1, scenarios: [{ name, seeds }] });
  write(
    'short.yaml',
    'name: short\nworkload: { for: 1s, clients: 1, rate: 20 }\nliveness: false\ncluster: { voters: 1 }\n',
  );

  test('refuses what it cannot do, and overwrites no file of another kind', async () => {
    write('notes.json', '{ "mine": true }');
    write('other.json', fileOf('other', ['1']));
    const refusals = [
      [['--learn', 'notes.json'], /is not a file of learned seeds/],
      [['--learn', 'missing/seeds.json'], /its folder does not exist/],
      [['--learn', 'a.json', '--results', 'r'], /Leave out --results/],
      [['--steer', 'a.json'], /does not exist\. Learn seeds first/],
      [['--steer', 'other.json', '--junit', './other.json'], /would destroy the learned seeds/],
      [['--steer', 'other.json'], /has no seeds for these scenarios/],
    ] as const;
    for (const [args, sentence] of refusals) {
      expect(await fuzz(...args)).toMatchObject({
        code: 64,
        stderr: expect.stringMatching(sentence),
      });
    }
    expect(read('notes.json')).toBe('{ "mine": true }');
  });

  test('a bug in a rare branch of your machine is found by the first learned seeds, and replays', async () => {
    const example = fileURLToPath(new URL('../../examples/counter', import.meta.url));
    const original = (name: string): string => readFileSync(path.join(example, name), 'utf8');
    const machine = (large: string): string =>
      original('counter.ts').replace('+ by;', `+ (by === 1000 ? ${large} : by);`);
    const rare = `[by]${'.map((same) => same)'.repeat(20)}[0]!`;
    write('seedraft.config.ts', original('seedraft.config.ts').replace('(1, 9)', '(1, 1000)'));
    installZod(cwd);
    write('counter.ts', machine(rare));
    write('seeds.json', fileOf('other', ['17']));
    const seeds = ['--seeds', '63..122', '--workers', '1'];
    expect((await fuzz('--learn', 'seeds.json', ...seeds)).code).toBe(0);
    const [other, short] = JSON.parse(read('seeds.json')).scenarios;
    expect([other.seeds, short.seeds.length]).toEqual([['17'], 60]);

    write('counter.ts', machine('1001'));
    const plain = JSON.parse((await fuzz(...seeds, '--json')).stdout);
    expect(plain.failures).toMatchObject([{ seed: '122' }]);
    const steered = await fuzz(
      '--steer',
      'seeds.json',
      '--seeds',
      '15',
      '--workers',
      '1',
      '--json',
    );
    expect(steered.code).toBe(10);
    const [{ folder, seed }] = JSON.parse(steered.stdout).failures;
    expect(seed).toBe('122');
    expect((await runInProcess({ cwd }, 'replay', folder)).stdout).toMatch(/hash \w+ agrees/);
  });
});
