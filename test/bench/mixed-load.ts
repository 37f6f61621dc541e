/**
 * Workloads that mix reads and writes, modelled on YCSB's workloads B and A. The load generator for
 * etcd, `node/etcd-load/main.go`, picks its keys in the same way.
 */

/** The share of reads in each load. */
export const READ_SHARES = { mixed95: 0.95, mixed50: 0.5 } as const;
export type MixedLoad = keyof typeof READ_SHARES;

export const isMixed = (name: string): name is MixedLoad => Object.hasOwn(READ_SHARES, name);

const EXPONENT = 0.99;
/**
 * A key's popularity rank is multiplied by this prime, so that the popular keys are not neighbours
 * in one page of storage.
 */
const SCATTER = 15_485_863;

/** Returns a function that draws a number below `count` from a Zipfian distribution. */
export function zipfian(count: number): () => number {
  let total = 0;
  const sums = Float64Array.from({ length: count }, (_, rank) => {
    total += (rank + 1) ** -EXPONENT;
    return total;
  });
  return () => {
    const drawn = Math.random() * total;
    let [low, high] = [0, count - 1];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (sums[middle]! < drawn) low = middle + 1;
      else high = middle;
    }
    return (low * SCATTER) % count;
  };
}
