/** A program that has nothing left to do ends with the same code as in Node. */
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { drive, Program, ProgramWorld } from '../../packages/programs/src/index.ts';
import { defineScenario, scenarioToPlan } from '../../sim/src/index.ts';

async function simulatedCode(text: string): Promise<number> {
  let code = -1;
  const host = {
    name: 'm1',
    program: new Program(text),
    env: {},
    ends: true,
    extras: () => ({}),
    ended: (given) => {
      code = given;
    },
  };
  const scenario = defineScenario({ name: 'end', workload: { kind: 'none', for: '1s' } });
  const plan = { ...scenarioToPlan(scenario, '1'), turn: 0, bytes: false };
  const world = new ProgramWorld({ plan, hosts: [host], keepChoices: false });
  world.start([]);
  await drive(world, () => world.advance({ until: 1e6, isMet: () => code >= 0 }));
  return code;
}

test.each([
  'await new Promise(() => {});',
  'process.exitCode = 4; await new Promise(() => {});',
  'await null; setTimeout(() => {}, 10);',
  'process.exitCode = 3;',
  'process.exit();',
])('%s', async (text) => {
  const real = spawnSync(process.execPath, ['--input-type=module', '-e', text]);
  expect(await simulatedCode(text)).toBe(real.status);
});
