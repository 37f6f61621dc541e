/** Counts how often a machine looks at its entries: a measure of work that needs no clock. */
import type { KvMachine } from '../../packages/kv/src/index.ts';

/** Finds the largest map that `fill` writes to, which holds the entries of a namespace. */
function largestMap(fill: () => void): Map<string, object> {
  const { set } = Map.prototype;
  let largest = new Map();
  Map.prototype.set = function (key, value) {
    if (this.size > largest.size) largest = this;
    return set.call(this, key, value);
  };
  try {
    fill();
  } finally {
    Map.prototype.set = set;
  }
  return largest;
}

/** From its return on, `visits` counts each read of an entry's field and each step of iteration. */
export function countEntryVisits(filled: () => KvMachine) {
  let machine!: KvMachine;
  const entries = largestMap(() => {
    machine = filled();
  });
  const counter = { machine, visits: 0 };

  for (const entry of entries.values()) {
    for (let [field, value] of Object.entries(entry)) {
      Object.defineProperty(entry, field, {
        get() {
          counter.visits += 1;
          return value;
        },
        set(next) {
          value = next;
        },
      });
    }
  }

  for (const method of [Symbol.iterator, 'keys', 'values', 'entries'] as const) {
    const iterate = entries[method].bind(entries);
    Object.defineProperty(entries, method, {
      *value() {
        for (const item of iterate()) {
          counter.visits += 1;
          yield item;
        }
      },
    });
  }
  return counter;
}
