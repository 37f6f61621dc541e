/**
 * Proves: the size that counts towards the state limit matches the memory that the state uses, for
 * small and large values.
 */
import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';

/**
 * Fills machines in a separate process, and prints the heap size after a full garbage collection
 * beside the size that the machine reports.
 */
const MEASURED = `
  import { KvMachine, put } from '#kv';
  const used = () => {
    gc();
    gc();
    const { heapUsed, external } = process.memoryUsage();
    return { heap: heapUsed, all: heapUsed + external };
  };
  const fill = (bytes, count, options, keys = count) => {
    const machine = new KvMachine();
    for (let i = 0; i < count; i += 1) {
      const value = bytes === 0 ? i : String(i).padEnd(bytes, 'x');
      const command = put('', 'key' + (i % keys), value, options);
      machine.apply(command, { index: i + 1, time: i, sessionId: 0 });
    }
    return machine;
  };
  fill(0, 1000);
  const lasts = { ttl: 1e9 };
  const states = [
    [0, 30_000],
    [50, 30_000],
    [200, 15_000],
    [5000, 2000],
    [0, 30_000, lasts],
    [200_000, 120, lasts, 60],
  ];
  const found = states.map(([bytes, ...how]) => {
    const before = used();
    const machine = fill(bytes, ...how);
    const after = used();
    return {
      bytes,
      heap: machine.heapBytes() / (after.heap - before.heap),
      all: machine.size() / (after.all - before.all),
    };
  });
  console.log(JSON.stringify(found));
`;

describe('the reported size of a state', () => {
  test('the estimated state size is within 25 percent of the heap after a full collection, for any value size, with deadlines or rewrites', () => {
    const flags = ['--expose-gc', '--input-type=module', '-e', MEASURED];
    const found = JSON.parse(String(execFileSync(process.execPath, flags)));
    expect(found).toHaveLength(6);
    for (const { bytes, heap, all } of found) {
      expect(all, `values of ${bytes} bytes`).toBeGreaterThan(0.85);
      expect(all, `values of ${bytes} bytes`).toBeLessThan(1.25);
      if (bytes <= 50) expect(heap, `values of ${bytes} bytes on the heap`).toBeGreaterThan(0.85);
    }
  });
});
