/**
 * Interleaved rounds: contestants take turns in one process, so that a noisy neighbour hits them
 * alike; medians are compared.
 */

export const median = (values: readonly number[]): number => {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
};

/** The smallest of the values that `percent` of them do not exceed. */
export function percentile(values: readonly number[], percent: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil((percent * sorted.length) / 100) - 1)]!;
}

/** Speeds of one contestant over the rounds that counted. */
export interface Steady {
  readonly median: number;
  readonly best: number;
}

/** A round that is faster than all before it by less than this is no longer warming up. */
const STEADY = 1.03;
/** The warm-up ends after this many such rounds in a row, since V8 compiles in bursts. */
const CALM_ROUNDS = 2;
const MAX_WARM_UP = 6;

/**
 * Measures implementations in alternating rounds, for code that needs a long JIT warm-up. Each
 * contestant returns its speed. The warm-up ends once none has beaten its own best by 3 % for two
 * rounds, or after six rounds. The best round is reported with the median, since a host's speed may
 * vary from minute to minute.
 */
export function interleaveSteady(
  rounds: number,
  contestants: Readonly<Record<string, () => number>>,
): { readonly warmUp: number; readonly speeds: Record<string, Steady> } {
  const names = Object.keys(contestants);
  const fastest = new Map<string, number>();
  let warmUp = 0;
  for (let calm = 0; calm < CALM_ROUNDS && warmUp < MAX_WARM_UP; warmUp += 1) {
    calm += 1;
    for (const name of names) {
      const speed = contestants[name]!();
      const before = fastest.get(name) ?? 0;
      if (speed > STEADY * before) calm = 0;
      fastest.set(name, Math.max(before, speed));
    }
  }
  const seen = new Map<string, number[]>(names.map((name) => [name, []]));
  for (let round = 0; round < rounds; round += 1) {
    for (const name of names) seen.get(name)!.push(contestants[name]!());
  }
  const speeds = names.map((name): [string, Steady] => {
    const all = seen.get(name)!;
    return [name, { median: median(all), best: Math.max(...all) }];
  });
  return { warmUp, speeds: Object.fromEntries(speeds) };
}

/** Runs each contestant once a round, and returns its results without that of a warm-up round. */
export async function takeTurns<T>(
  rounds: number,
  contestants: Readonly<Record<string, () => Promise<T>>>,
): Promise<[name: string, results: T[]][]> {
  const seen = Object.keys(contestants).map((name): [string, T[]] => [name, []]);
  for (let round = 0; round <= rounds; round += 1) {
    for (const [name, results] of seen) {
      const value = await contestants[name]!();
      if (round > 0) results.push(value);
    }
  }
  return seen;
}

/** Runs each contestant once a round, and returns the median of its results. */
export async function interleaveAsync(
  rounds: number,
  contestants: Readonly<Record<string, () => Promise<number>>>,
): Promise<Record<string, number>> {
  const seen = await takeTurns(rounds, contestants);
  return Object.fromEntries(seen.map(([name, results]) => [name, median(results)]));
}

/**
 * How much `work` (which returns how much it did) does in a second of CPU time, its share of
 * compiling and collecting included.
 */
export function perCpuSecond(work: () => number): number {
  const before = process.cpuUsage();
  const done = work();
  const { user, system } = process.cpuUsage(before);
  return (done * 1e6) / (user + system);
}
