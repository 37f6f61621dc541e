import { defineConfig } from 'seedraft';
import { defineModel } from 'seedraft/check';
import { FAILS_AFTER, ROWS } from './size.js';

class Stock {
  #items = new Map(Array.from({ length: ROWS }, (_, id) => [`k${id}`, 0]));
  #deliveries = 0;

  apply([item, count]) {
    this.#deliveries += 1;
    if (this.#deliveries !== FAILS_AFTER) this.#items.set(item, this.query([item]) + count);
    return null;
  }

  query([item]) {
    return this.#items.get(item) ?? 0;
  }

  snapshot() {
    return [{ deliveries: this.#deliveries, items: [...this.#items] }].values();
  }

  restore([{ deliveries, items }]) {
    this.#deliveries = deliveries;
    this.#items = new Map(items);
  }
}

export default defineConfig({
  machine: () => new Stock(),
  workload: () => ({
    next: (draw) =>
      draw.chance(0.6)
        ? { f: 'deliver', command: [draw.key(), draw.integer(1, 9)] }
        : { f: 'stock', query: [draw.key()] },
  }),
  model: defineModel({
    name: 'stock',
    initial: 0,
    partition: ([item]) => item,
    operations: {
      deliver: { apply: (stock, [, count]) => ({ state: stock + count, output: null }) },
      stock: { readOnly: true, apply: (stock) => ({ state: stock, output: stock }) },
    },
  }),
});
