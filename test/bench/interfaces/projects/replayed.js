import { defineConfig, defineMachine } from 'seedraft';
import { z } from 'zod';
import { FAILS_AFTER, ROWS } from './size.js';

const item = z.int().min(0).lt(ROWS);

export default defineConfig({
  machine: defineMachine({
    name: 'stock',
    state: () => ({
      items: Array.from({ length: ROWS }, (_, id) => ({ name: `item ${id}`, stock: 0 })),
      deliveries: new Map(),
      numbered: 0,
    }),
    commands: {
      deliver: {
        input: z.object({ item, count: z.int().min(1).max(9) }),
        run(state, { item, count }) {
          state.deliveries.set(state.numbered % FAILS_AFTER, { item, count });
          state.numbered += 1;
          state.items[item].stock += count;
        },
      },
    },
    queries: { stock: { input: item, run: ({ items }, id) => items[id].stock } },
    invariants: {
      'no delivery is lost': ({ deliveries, numbered }) => deliveries.size === numbered,
    },
  }),
});
