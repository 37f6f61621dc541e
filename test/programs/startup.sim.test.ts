/**
 * Proves: clients and faults begin once the programs are ready, a slow starter is reached by most
 * operations under random faults, and a start that fails is repeated until it is hopeless.
 */

import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { program } from '../../packages/programs/src/define.ts';
import { validatePrograms } from '../../packages/programs/src/index.ts';
import {
  planToScenario,
  readScenario,
  record,
  run,
  scenarioToPlan,
  subjectOf,
} from '../../sim/src/index.ts';
import { assertStruck } from '../tools/struck.ts';
import { TempProject } from '../tools/temp-project.ts';
import { plannerOf } from './recorded.ts';
import { inThisThread } from './this-thread.ts';

const folder = new TempProject('test/programs/starts');
afterAll(() => folder.remove());

let configs = 0;
const app = (start: string, options = '') =>
  `program('./app.js', { args: ['${start}'], ${options} })`;
async function configOf(programs: string, rest = "client: './client.js'") {
  configs += 1;
  const file = path.join(folder.path, `${configs}.config.ts`);
  const imports = "import { program } from 'seedraft/programs';";
  writeFileSync(file, `${imports} export default { programs: { ${programs} }, ${rest} };`);
  const { system, run, record } = await inThisThread(file);
  const planOf = plannerOf(system);
  const play = async (scenario: object) => {
    const recorded = await record(planOf(scenario));
    assertStruck(recorded.result);
    return recorded;
  };
  return { planOf, play, run, system };
}

const workload = { for: '2s', clients: 1, rate: 5 };
const secondOf = ({ faults }, name: string) =>
  Math.floor(faults.find((one) => one.name === name).from / 1e6);

describe('clients and faults wait', () => {
  test.each([
    ['slow', '', 6],
    ['slow in the background', '', 6],
    ['very slow', 'ready: { port: 80 }', 50],
    ['cold', 'ready: { port: 81 }', 3],
    ['cold', "ready: { path: '/health' }", 3],
    ['cold', 'ready: { log: /is warm$/ }', 3],
  ])('for a start that is %s (%s)', async (start, options, seconds) => {
    const { play } = await configOf(`app: ${app(start, options)}`);
    const { result, recording } = await play({
      workload,
      faults: [{ at: '1s', pause: 'app-1', for: '1ms' }],
    });
    expect(result.outcomes).toMatchObject([{ failed: 0 }]);
    expect(result.warnings).toBeUndefined();
    expect([secondOf(recording, 'pause'), secondOf(recording, 'healed')]).toEqual([
      seconds + 1,
      seconds + 2,
    ]);
  });

  test('for 30 s for a program that never listens, and a note tells how to avoid that', async () => {
    const waited = async (options: string) => {
      const { play } = await configOf(`app: ${app('quick')}, jobs: ${app('worker', options)}`);
      const { result, recording } = await play({ workload });
      return [result.verdict, secondOf(recording, 'healed'), result.warnings];
    };
    const note = expect.stringMatching(/^jobs did not listen within 30 s.*ready: false/);
    expect(await waited('')).toEqual(['pass', 32, [note]]);
    expect(await waited('ready: false')).toEqual(['pass', 2, undefined]);
  });
});

test.each([true, 80, {}, { port: '80' }, { path: 'health' }, { log: 1 }, { url: '/' }])(
  'ready: %j is refused with an example',
  (ready) => {
    const programs = { app: program('./app.js', { ready }) };
    expect(validatePrograms({ programs, client: './client.js' })).toMatch(
      /^programs.app: ready.*ready: \{/,
    );
  },
);

test('most operations reach a slow starter that random faults restart', async () => {
  const { planOf, run, system } = await configOf(`app: ${app('slow')}`);
  const scenario = { swarm: ['process'], workload: { for: '6s', clients: 2, rate: 10 } };
  const plans = [1, 2, 3, 4, 5, 6].map((seed) => planOf(scenario, seed));
  const results = [];
  for (const plan of plans) results.push(await run(plan));
  const sum = (key: string) => results.reduce((all, { outcomes }) => all + outcomes[0][key], 0);
  expect(results.filter(({ faults }) => faults['own:SIGTERM'] > 0).length).toBeGreaterThan(1);
  expect(sum('ok')).toBeGreaterThan(2 * sum('failed'));

  // Shrinking writes the drawn faults into a scenario.
  const at = results.findIndex(({ faults }) => faults['own:SIGTERM'] > 0);
  const printed = readScenario(planToScenario(plans[at]), system.machines).scenario;
  const again = scenarioToPlan(printed, plans[at].seed, subjectOf(system));
  expect((await run(again)).hash).toBe(results[at].hash);
});

describe('a start that fails', () => {
  const restart = { at: '1200ms', crash: 'app-1', disk: 'kept', restart: '100ms' };

  test.each(['first', 'in the background', 'after listening', 'as a worker'])(
    'is repeated until the store is back, if the program connects %s',
    async (how) => {
      const { play } = await configOf(`store: ${app('slow')}, app: ${app(`connects ${how}`)}`);
      const faults = [{ at: '1100ms', crash: 'store-1', disk: 'kept' }, restart];
      const { result, recording } = await play({ workload, faults });
      expect(result.rule).toBeNull();
      const exits = recording.faults.filter(({ name }) => name === 'exit');
      expect(exits[0].from).toBeLessThan(1e6);
      expect(secondOf({ faults: exits.toReversed() }, 'exit')).toBeGreaterThan(
        secondOf(recording, 'healed'),
      );
    },
  );

  test.each([
    ['leaves a lock', '60 s after every fault was over: Error: the lock is taken'],
    ['exits at a lock', '60 s after every fault was over: it ends with code 3'],
  ])('breaks ALIVE if the program never comes up: %s', async (start, text) => {
    const { play } = await configOf(`app: ${app(start)}`);
    const { result } = await play({ workload, faults: [restart] });
    expect(result).toMatchObject({ rule: 'ALIVE', sentence: expect.stringContaining(text) });
  });

  test('does not excuse an error of a program that is up', async () => {
    const { play } = await configOf(`app: ${app('quick')}`, "client: './crashing-client.js'");
    expect((await play({ workload })).result.sentence).toContain(
      'ended by itself: Error: a handler throws',
    );
  });
});

describe('without a client', () => {
  const rule = "always: { 'few ticks': ({ log }) => log.length < 15 }";

  test('a program works by itself, under faults that begin at once', async () => {
    const { play, planOf, system } = await configOf(`app: ${app('ticking')}`, rule);
    expect((await play({ workload })).result.rule).toBe('few ticks');
    const { result } = await play({ workload, faults: [{ at: '1s', crash: 'app-1' }] });
    expect([result.verdict, result.warnings]).toEqual(['pass', undefined]);

    const storm = planOf({ faults: [{ 'client-storm': 2 }] });
    for (const { reason } of [run(storm, { own: system }), record(storm, { own: system }).result])
      expect(reason).toContain("add client: './client.ts'");
    const drawn = Array.from({ length: 40 }, (_, seed) => planOf({ swarm: 'all' }, seed).faults);
    expect(drawn.flat().filter(({ fault }) => fault.startsWith('client'))).toEqual([]);
  });

  test('rules that saw nothing give no pass', async () => {
    const { play } = await configOf(`app: ${app('quick')}`, rule);
    expect((await play({ workload })).result).toMatchObject({
      verdict: 'inconclusive',
      reason: expect.stringContaining('the rules had nothing to check'),
    });
  });

  test('a pass says how little was checked', async () => {
    const { play } = await configOf(`app: ${app('quick')}`, '');
    expect((await play({ workload })).result).toMatchObject({
      verdict: 'pass',
      warnings: [
        expect.stringContaining('no client and no rule'),
        expect.stringContaining('app listens, but nothing connected'),
      ],
    });
  });
});
