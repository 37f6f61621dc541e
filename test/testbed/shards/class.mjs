import { defineConfig } from 'seedraft';
import { defineModel } from 'seedraft/check';

const step = Number(process.env.HAS_BUG) ? 2 : 1;

class Counter {
  total = 0;
  apply() {
    this.total += step;
    return this.total;
  }
  query() {
    return this.total;
  }
  snapshot() {
    return [this.total].values();
  }
  restore([total]) {
    this.total = total;
  }
}

export default defineConfig({
  machine: () => new Counter(),
  workload: () => ({ next: () => ({ f: 'add', command: 1 }) }),
  model: defineModel({
    name: 'counter',
    initial: 0,
    operations: { add: { apply: (total) => ({ state: total + 1, output: total + 1 }) } },
  }),
});
