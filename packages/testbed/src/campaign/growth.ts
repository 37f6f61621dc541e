/**
 * Decides how many workers are worth starting. Each worker must load and warm up the simulator, so
 * in a short campaign a second worker costs CPU time and gains little.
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
  /** The number of units (one scenario with one seed) that still have to be started. */
  readonly waiting: number;
  /**
   * How many of the waiting units belong to the first seed, which runs even after the time limit.
   */
  readonly waitingOfFirstSeed: number;
}

/**
 * Bounds for the measured start-up time. The measurement is too high if it includes setting up a
 * database server. It is too low if the thread that runs the user's Node services starts only
 * afterwards.
 */
const START = { min: 500, max: 3_000 };
/**
 * The cost of adding a worker, including its slow first runs, as a multiple of its start-up time.
 */
const WORKER_COST = 3;
/**
 * Until its speed is measured, a campaign is assumed to do this many runs in the time that a worker
 * takes to start.
 */
const QUICK_RUNS = 50;

export function workersRepaid(outlook: Outlook): number {
  const { elapsed, timeLeft, finished, failed, maxFailures } = outlook;
  const start = Math.min(Math.max(outlook.start, START.min), START.max);
  const hasPace = elapsed >= start;
  // Start with one worker. If there is a bug, the first few runs usually reach `maxFailures`, which
  // ends the campaign.
  if (!hasPace && maxFailures < Infinity) return 1;

  const cost = WORKER_COST * start;
  const inTime = timeLeft > cost ? outlook.waiting : outlook.waitingOfFirstSeed;
  const isEnding = failed > 0 && failed < maxFailures;
  const untilEnough = isEnding ? ((maxFailures - failed) * (finished + 1)) / failed : Infinity;
  const perUnit = hasPace ? elapsed / (finished + 1) : start / QUICK_RUNS;
  return 1 + Math.floor((Math.min(inTime, untilEnough) * perUnit) / cost);
}
