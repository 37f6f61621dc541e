/**
 * `npm run bench:node -- --growth [KEYS...]`: puts over keys that are there, while the state grows
 * from 16 MB to 4 GB. Ours with its state on disk beside etcd with automatic compaction, values of
 * 400 bytes for both. Each number of keys can be measured alone. `--kept DIRECTORY`: our filled
 * members are kept there, for `npm run soak -- join --kept`.
 */
import { mkdirSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import type { Bar } from './bars.ts';
import { type Cell, Cluster, type Contestant, type Measure } from './cluster.ts';
import { writeBars } from './report.ts';

const SMALLEST = 40_000;
export const GROWTH: readonly number[] = [
  SMALLEST,
  200_000,
  400_000,
  800_000,
  1_500_000,
  10_000_000,
];
const VALUE_BYTES = 400;
const CLIENTS = 256;
const MIN_OF_SMALLEST = 0.9;
const MAX_MEGABYTES = 400;
/** Keys that are filled in a second, roughly, on two cores. */
const FILLED = 15_000;

/**
 * LevelDB merges all rows about once a minute, and the first reads make it merge what was filled
 * in. Both take the longer the more rows there are.
 */
function measureOf(keys: number): Measure {
  return {
    warmMs: Math.max(4000, Math.round(keys / 300)),
    measureMs: Math.max(20_000, Math.round(keys / 64)),
    toLeader: false,
  };
}

interface GrownCell extends Cell {
  /** The maximum over all members, including the fill phase. */
  readonly ownMegabytes: number;
  /**
   * Our largest state only: puts a second of another cluster with the smallest, right before and
   * after, since the speed of a shared machine changes.
   */
  readonly smallest?: readonly number[];
}

interface Row {
  readonly keys: number;
  readonly cells: Partial<Record<Contestant['name'], GrownCell>>;
}

/** Rough, since most of it is filling. */
export function growthMinutes(sizes: readonly number[], contestants: number): number {
  const measuring = sizes.map(measureOf).reduce((sum, one) => sum + one.warmMs + one.measureMs, 0);
  return 1 + Math.ceil((contestants * (Math.max(...sizes) / FILLED + measuring / 1000)) / 60);
}

export async function growth(
  sizes: readonly number[],
  contestants: readonly Contestant[],
  folder: string,
  kept: string | undefined,
  say: (line: string) => void,
): Promise<readonly Row[]> {
  const rows: Row[] = sizes
    .toSorted((one, other) => one - other)
    .map((keys) => ({ keys, cells: {} }));
  const largest = Math.max(...sizes);
  // One after the other, since both together would need twice the memory and disk.
  for (const contestant of contestants) {
    const { name } = contestant;
    const home = path.join(folder, `growth-${name}`);
    const start = (part: string, keys: number): Promise<Cluster> =>
      Cluster.start(contestant, path.join(home, part), 1000, { keys, bytes: VALUE_BYTES });
    const growing = await start('growing', 0);
    for (const { keys, cells } of rows) {
      say(`${name}: filling up to ${keys} keys`);
      cells[name] = await growing.withOwnMemory(async () => {
        await growing.grow(keys);
        await growing.settle();
        if (name !== 'ours' || keys < largest) return putsOf(growing, keys);
        return besideSmallest(growing, keys, await start('small', SMALLEST));
      });
      say(`${name}, ${keys} keys: ${shown(cells[name])}`);
    }
    await growing.stop();
    if (kept !== undefined && name === 'ours') {
      mkdirSync(kept, { recursive: true });
      renameSync(path.join(home, 'growing'), path.join(kept, `${largest}`));
    }
    rmSync(home, { recursive: true });
  }
  return rows;
}

function putsOf(cluster: Cluster, keys: number): Promise<Cell> {
  return cluster.measure('puts', CLIENTS, measureOf(keys));
}

async function besideSmallest(
  large: Cluster,
  keys: number,
  small: Cluster,
): Promise<Omit<GrownCell, 'ownMegabytes'>> {
  // Until its code is compiled and its cache is filled, the small one is slower.
  await putsOf(small, SMALLEST);
  const before = await putsOf(small, SMALLEST);
  const cell = await putsOf(large, keys);
  await large.settle();
  const after = await putsOf(small, SMALLEST);
  await small.stop();
  return { ...cell, smallest: [before.perSecond, after.perSecond] };
}

export function writeGrowth(rows: readonly Row[], isJson: boolean): void {
  if (isJson) {
    console.log(JSON.stringify(rows));
    return;
  }
  console.log(
    `${CLIENTS} clients put values of ${VALUE_BYTES} B; CPU of all members together, own memory of the largest\n`,
  );
  for (const { keys, cells } of rows) {
    const both = Object.entries(cells).map(([name, cell]) => `${name} ${shown(cell)}`);
    console.log(`${String(keys).padStart(10)} keys  ${both.join('  |  ')}`);
  }
  writeBars(rows.flatMap(barsOf));
}

function barsOf({ keys, cells: { ours, etcd } }: Row): Bar[] {
  const { perSecond, ownMegabytes, smallest } = ours!;
  const bar = (met: boolean, what: string): Bar => ({ met, what: `${keys} keys: ${what}` });
  const bars = [
    bar(
      ownMegabytes <= MAX_MEGABYTES,
      `${ownMegabytes.toFixed(0)} MB, wanted at most ${MAX_MEGABYTES}`,
    ),
  ];
  if (etcd !== undefined) {
    const ratio = perSecond / etcd.perSecond;
    bars.push(bar(ratio > 1, `${ratio.toFixed(2)}x etcd's puts, wanted more than 1x`));
  }
  if (smallest !== undefined) {
    const ratio = (perSecond * smallest.length) / smallest.reduce((sum, one) => sum + one);
    const what = `${ratio.toFixed(2)} of the puts at ${SMALLEST} keys, wanted ${MIN_OF_SMALLEST}`;
    bars.push(bar(ratio >= MIN_OF_SMALLEST, what));
  }
  return bars;
}

function shown({ perSecond, smallest, p99, memberCores, ownMegabytes, failed }: GrownCell): string {
  const cores = memberCores.reduce((sum, one) => sum + one, 0);
  const beside = smallest ? ` (${smallest.map(Math.round).join(' and ')} at ${SMALLEST} keys)` : '';
  const results = [
    `${perSecond.toFixed(0)} puts/s${beside}`,
    `p99 ${p99.toFixed(0)} ms`,
    `${((cores * 1e6) / perSecond).toFixed(0)} us of CPU each`,
    `${ownMegabytes.toFixed(0)} MB`,
  ];
  if (failed > 0) results.push(`${failed} failed`);
  return results.join(', ');
}
