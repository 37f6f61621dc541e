/**
 * Decides how many workers a campaign repays. Each one loads the simulator and warms it up by
 * itself, so a second worker makes a short campaign costlier, and hardly quicker.
 */

/** All times are in ms. */
export interface Outlook {
  /** The time that the first worker took to start, which measures the speed of the host. */
  readonly start: number;
  readonly elapsed: number;
  readonly timeLeft: number;
  readonly finished: number;
  readonly failed: number;
  readonly maxFailures: number;
  /** The number of units that are needed and have not begun. */
  readonly waiting: number;
  /** Those of the first seed run even after the time limit. */
  readonly waitingOfFirstSeed: number;
}

/** A start may include the setup of a server, or exclude a thread of programs that starts later. */
const START = { min: 500, max: 3_000 };
/** With its slow first runs, a worker costs about as much as this many starts. */
const WORKER_COST = 3;
/** Until a campaign has shown its pace, it is taken to do this many runs in the time of a start. */
const QUICK_RUNS = 50;

export function workersRepaid(outlook: Outlook): number {
  const { elapsed, timeLeft, finished, failed, maxFailures } = outlook;
  const start = Math.min(Math.max(outlook.start, START.min), START.max);
  const hasPace = elapsed >= start;
  // Most bugs end such a campaign within its first runs.
  if (!hasPace && maxFailures < Infinity) return 1;

  const cost = WORKER_COST * start;
  const inTime = timeLeft > cost ? outlook.waiting : outlook.waitingOfFirstSeed;
  const isEnding = failed > 0 && failed < maxFailures;
  const untilEnough = isEnding ? ((maxFailures - failed) * (finished + 1)) / failed : Infinity;
  const perUnit = hasPace ? elapsed / (finished + 1) : start / QUICK_RUNS;
  return 1 + Math.floor((Math.min(inTime, untilEnough) * perUnit) / cost);
}
