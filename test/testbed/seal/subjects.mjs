// Configs whose code calls `use`, and keeps what it returns.
import { defineMachine, table } from 'seedraft';
import { defineModel } from 'seedraft/check';

const model = defineModel({
  name: 'any',
  initial: 0,
  operations: { use: { apply: (state) => ({ state, output: 0 }) } },
});

export const SUBJECTS = {
  tables: (use) =>
    defineMachine({
      state: () => ({ rows: table() }),
      commands: { use: ({ rows }) => void rows.set(0, use() ?? 0) },
    }),
  replayed: (use) =>
    defineMachine({
      state: () => ({ last: 0 }),
      commands: { use: (state) => void Object.assign(state, { last: use() ?? 0 }) },
    }),
  class: (use) => ({
    machine: () => ({
      apply: () => void use(),
      query: () => 0,
      *snapshot() {},
      restore() {},
    }),
    workload: () => ({ next: () => ({ f: 'use', command: 0, output: () => 0 }) }),
    model,
  }),
  protocol: (use) => ({
    protocol: {
      name: 'uses',
      members: 2,
      messages: ['None'],
      rules: [{ name: 'any', definition: 'It holds.', watch: () => ({ check: () => true }) }],
      member: () => ({
        state: () => 0,
        step({ at }) {
          use();
          return { deadline: at + 100 };
        },
      }),
    },
  }),
};

export const caught = (use) => () => {
  try {
    use();
  } catch {}
};

/** For a way that gives the same result each time, and is too slow for each of a run's calls. */
export function once(use) {
  let result;
  return () => {
    result ??= use() ?? 0;
    return result;
  };
}
