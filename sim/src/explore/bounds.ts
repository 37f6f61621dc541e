/**
 * The bounds of an exploration: a finite cluster, and how often each kind of event may occur. Every
 * state within the bounds is visited.
 */

export interface Bounds {
  /**
   * The number of voters, 1 to 5. They are interchangeable, so states that differ only in their
   * names count once.
   */
  readonly voters: number;
  /** The highest term in which an election may begin. */
  readonly terms: number;
  /** Number of commands that leaders propose, in addition to the no-op of every leader. */
  readonly entries: number;
  /**
   * Number of crashes, each followed by a restart. The disk keeps none, some or all of the writes
   * in progress.
   */
  readonly crashes: number;
  /** Number of messages that are delivered twice. */
  readonly duplicates: number;
  /**
   * Number of ticks of leaders and pre-candidates. Each repeats lost messages, and begins no term.
   */
  readonly heartbeats: number;
  /**
   * Number of single-server changes: any voter is removed, or one spare member is added as a voter.
   */
  readonly changes: number;
  readonly preVote: boolean;
}

export const DEFAULT_BOUNDS: Bounds = {
  voters: 3,
  terms: 2,
  entries: 1,
  crashes: 1,
  duplicates: 0,
  heartbeats: 0,
  changes: 0,
  preVote: false,
};

/** Smallest and largest sensible value of each number. */
const RANGES = {
  voters: [1, 5],
  terms: [1, 15],
  entries: [0, 15],
  crashes: [0, 15],
  duplicates: [0, 15],
  heartbeats: [0, 15],
  changes: [0, 7],
} as const;

/** Describes each error in the bounds. */
export function validateBounds(bounds: Bounds): string[] {
  const wrong: string[] = [];
  for (const name of Object.keys(RANGES) as (keyof typeof RANGES)[]) {
    const [least, most] = RANGES[name];
    const value = bounds[name];
    if (Number.isInteger(value) && value >= least && value <= most) continue;
    wrong.push(`${name} must be a whole number from ${least} to ${most}, not ${value}.`);
  }
  return wrong;
}
