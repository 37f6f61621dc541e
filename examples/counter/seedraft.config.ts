/** Fuzzes the counter: the clients' operations, a model of the valid results, and the faults. */
import { defineConfig } from 'seedraft';
import { defineModel } from 'seedraft/check';
import { type Command, Counter, type Query } from './counter.ts';

/** The model of one counter is a number: `add` increases it, and both operations return it. */
const model = defineModel({
  name: 'counter',
  initial: 0,
  partition: ([, name]: Command | Query) => name,
  operations: {
    add: {
      apply: (count: number, [, , by]: Command) => ({ state: count + by, output: count + by }),
    },
    read: { readOnly: true, apply: (count: number) => ({ state: count, output: count }) },
  },
});

export default defineConfig({
  machine: () => new Counter(),
  workload: () => ({
    next(draw) {
      const f = draw.weighted({ add: 3, read: 2 });
      const name = draw.key();
      if (f === 'read') return { f, query: ['read', name] satisfies Query };
      return { f, command: ['add', name, draw.integer(1, 9)] satisfies Command };
    },
  }),
  model,
  scenarios: [
    {
      name: 'leader crashes',
      story:
        'The leader dies twice while clients count; nothing counted may be lost, or counted twice.',
      workload: { clients: 5, rate: 60, retries: 5, timeout: '400ms', for: '12s' },
      cluster: { voters: 3, snapshot: { everyEntries: 20, keep: 5 } },
      faults: [
        { at: '2s', crash: 'leader', restart: '1s' },
        { at: '6s', crash: 'leader', restart: '1s' },
      ],
    },
    'swarm',
  ],
});
