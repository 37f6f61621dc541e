/** Proves: a config may have every key that its type has, and no other. */
import { counter } from 'seedraft/check';
import { expect, test } from 'vitest';
import { validateConfig } from '../../../packages/seedraft/src/testbed/config/define.ts';

const config = { machine: () => {}, workload: () => {}, model: counter() };

test('a config of a machine accepts its optional keys', async () => {
  const optional = { timed: true, settles: 1000, settled: () => {}, scenarios: [] };
  expect(await validateConfig({ ...config, ...optional })).toBeNull();
});

test('an unknown key is named', async () => {
  expect(await validateConfig({ ...config, timer: true })).toMatch(/^timer is not a config key/);
});
