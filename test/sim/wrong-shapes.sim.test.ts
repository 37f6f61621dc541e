/** Proves: seeds find a command schema that lets through what breaks its class, and pass a sound one. */
import { simulate } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { Counter } from '../../examples/counter/counter.ts';
import config from '../../examples/counter/seedraft.config.ts';
import { seedsToTry } from '../tools/seeds.ts';

const SHORT = { name: 'short', cluster: { voters: 3 }, workload: { for: '1s', rate: 60 } };

function configWith(command, more = {}) {
  const machine = () => {
    const counter = Object.assign(new Counter(), more);
    counter.inputSchemas = { ...counter.inputSchemas, command };
    return counter;
  };
  return { ...config, machine };
}

const add = (name, amount) => z.tuple([z.literal('add'), name, amount]);

test.each([
  ['anything', z.unknown(), /accepts .*apply.* threw TypeError/],
  ['any amount', add(z.string(), z.unknown()), /accepts \["add",.*(threw|cannot be encoded)/],
  ['any number', add(z.string(), z.number()), /accepts \["add","k\d+",-?1\.79.*cannot be encoded/],
  ['a missing amount', add(z.string(), z.int().optional()), /accepts \["add","k\d+"\], which/],
])('a schema that accepts %s breaks S22', (_, command, message) => {
  const failed = seedsToTry(1, 5)
    .map((seed) => () => simulate(configWith(command), SHORT, seed))
    .reduce((found, run) => (found?.verdict === 'violation' ? found : run()), null);
  expect(failed).toMatchObject({ verdict: 'violation', rule: 'S22' });
  expect(failed.sentence).toMatch(message);
});

test('a sound schema passes, although it is asked about wrong shapes', () => {
  let refused = 0;
  const sound = new Counter().inputSchemas.command;
  const counting = z.unknown().refine((input) => sound.safeParse(input).success || !++refused);
  for (let seed = 1; seed <= 5; seed += 1)
    expect(simulate(configWith(counting), SHORT, seed).verdict).toBe('pass');
  expect(refused).toBeGreaterThan(200);
});

test('a schema that converts its commands passes while leaders crash', () => {
  const command = add(z.string(), z.int()).transform(([, name, by]) => ({ name, by }));
  function apply({ name, by }) {
    return Counter.prototype.apply.call(this, ['add', name, by]);
  }
  const workload = { for: '4s', rate: 200, sessionless: '100%' };
  const faults = ['1s', '2s', '3s'].map((at) => ({ at, crash: 'leader', restart: '300ms' }));
  for (let seed = 1; seed <= 3; seed += 1) {
    const run = simulate(configWith(command, { apply }), { ...SHORT, workload, faults }, seed);
    expect(run.verdict, run.sentence ?? run.reason).toBe('pass');
  }
});

test('a workload that its schema refuses is a mistake of the config', () => {
  const run = simulate(configWith(add(z.string(), z.string())), SHORT, 1);
  expect(run.sentence ?? run.reason).toMatch(/was refused: The command is invalid: input\.2/);
});
