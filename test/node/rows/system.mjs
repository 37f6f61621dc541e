/**
 * The counters under the simulator, with clients that read one counter by its key or by a range.
 */
import { defineModel } from 'seedraft/check';
import { Counters } from './counters.mjs';

const model = defineModel({
  name: 'counters',
  initial: 0,
  partition: ({ name }) => name,
  operations: {
    add: { apply: (state, { by }) => ({ state: state + by, output: state + by }) },
    reset: { apply: () => ({ state: 0, output: null }) },
    lend: { apply: (state) => ({ state, output: null }) },
    read: { readOnly: true, apply: (state) => ({ state, output: state }) },
  },
});

const nothing = () => null;

function next(draw) {
  const name = draw.key();
  const after = `${name}\0`;
  const input = { name };
  switch (draw.weighted({ add: 6, read: 3, sum: 2, reset: 1, lend: 2 })) {
    case 'add': {
      const by = draw.integer(1, 9);
      return { f: 'add', input: { name, by }, command: ['add', name, by] };
    }
    case 'read':
      return { f: 'read', input, query: ['get', name], output: (value) => value ?? 0 };
    case 'sum':
      return { f: 'read', input, query: ['sum', name, after] };
    case 'reset':
      return { f: 'reset', input, command: ['remove', name, after], output: nothing };
    default:
      // These expire, and nobody reads them.
      return {
        f: 'lend',
        input: { name: 'lent' },
        command: ['lend', `-${name}`, 1],
        output: nothing,
      };
  }
}

export const system = { machine: () => new Counters(), workload: () => ({ next }), model };
