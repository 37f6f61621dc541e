import { defineConfig, defineMachine, table } from 'seedraft';
import { z } from 'zod';
import { FAILS_AFTER, ROWS } from './size.js';

const item = z.int().min(0).lt(ROWS);

function filled() {
  const items = table().index('stock', ({ stock }) => stock);
  for (let id = 0; id < ROWS; id += 1) items.set(id, { name: `item ${id}`, stock: 0 });
  return items;
}

export default defineConfig({
  machine: defineMachine({
    name: 'stock',
    state: () => ({ items: filled(), deliveries: table(), numbered: 0 }),
    commands: {
      deliver: {
        input: z.object({ item, count: z.int().min(1).max(9) }),
        run(state, { item, count }) {
          state.deliveries.set(state.numbered % FAILS_AFTER, { item, count });
          state.numbered += 1;
          state.items.get(item).stock += count;
        },
      },
    },
    queries: { stock: { input: item, run: ({ items }, id) => items.get(id).stock } },
    invariants: {
      'no delivery is lost': ({ deliveries, numbered }) => deliveries.size === numbered,
    },
  }),
});
