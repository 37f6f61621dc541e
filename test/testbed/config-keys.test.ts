/**
 * Proves: a config may have every key that its refusal lists, and no other. The compiler holds
 * those lists to the types.
 */
import { defineMachine } from 'seedraft';
import { counter } from 'seedraft/check';
import { program } from 'seedraft/programs';
import { expect, test } from 'vitest';
import { validateConfig } from '../../packages/testbed/src/config/define.ts';
import { blog, rules } from './search/blog.ts';

const definition = defineMachine({
  state: () => ({ n: 0 }),
  commands: { add: (state) => (state.n += 1) },
});
const shared = { model: counter(), settles: 1000, scenarios: [], known: [], waive: {} };

/** For each kind, configs that together have all its keys. */
const CONFIGS = {
  machine: [
    { ...shared, machine: () => {}, workload: () => {}, timed: true, settled: () => {} },
    { machine: definition, before: definition },
    { machine: blog(), rules, sometimes: rules, callers: () => [{ id: 'ann' }] },
  ],
  programs: [
    {
      ...shared,
      programs: { a: program('./a.js') },
      client: './b.js',
      always: {},
      eventually: {},
      sometimes: {},
      replace: {},
      races: {},
      raft: true,
      addons: [],
      sharedLocalhost: true,
    },
  ],
};

test.each(Object.entries(CONFIGS))(
  'a config of %s accepts every key, and names an unknown one',
  async (_, configs) => {
    for (const config of configs) expect(await validateConfig(config)).toBeNull();

    const refusal = await validateConfig({ ...configs[0], timer: true });
    expect(refusal).toMatch(/^timer is not a (config|known) key/);
    const listed = refusal.split(/keys are |one of /)[1].split(', ');
    expect(new Set(configs.flatMap(Object.keys))).toEqual(new Set(listed));
  },
);
