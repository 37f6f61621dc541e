/** The part that the load generators on Node share: closed loops, and their measurement. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Throughput } from './load.ts';

export const respond = (value: object): void => console.log(JSON.stringify(value));

/** Repeats each of `operations` in a loop of its own. */
export async function measure(
  { warmMs, measureMs }: { readonly warmMs: number; readonly measureMs: number },
  operations: readonly (() => Promise<unknown>)[],
): Promise<Throughput> {
  const latencies: number[] = [];
  let failed = 0;
  let isMeasured = false;
  let isOver = false;
  const loops = operations.map(async (operation) => {
    while (!isOver) {
      const began = performance.now();
      try {
        await operation();
        if (isMeasured && !isOver) latencies.push(performance.now() - began);
      } catch {
        failed += 1;
      }
    }
  });

  await pause(warmMs);
  respond({ event: 'begin' });
  const [cpuBefore, began] = [process.cpuUsage(), performance.now()];
  isMeasured = true;
  await pause(measureMs);
  isOver = true;
  const seconds = (performance.now() - began) / 1000;
  const { user, system } = process.cpuUsage(cpuBefore);
  respond({ event: 'end' });
  await Promise.all(loops);

  latencies.sort((a, b) => a - b);
  return {
    perSecond: latencies.length / seconds,
    p50: quantile(latencies, 0.5),
    p99: quantile(latencies, 0.99),
    cores: (user + system) / 1e6 / seconds,
    failed,
  };
}

function quantile(sorted: readonly number[], q: number): number {
  return sorted[Math.floor(q * (sorted.length - 1))] ?? 0;
}
