/** Counts of what a campaign has tested. The order in which runs are added does not matter. */

export interface Tried {
  /**
   * The number of simulated clusters. One seed may simulate many clusters in its search for a
   * failure.
   */
  readonly clusters: number;
  /** The total number of events simulated in those clusters. */
  readonly steps: number;
  /** How often each fault took effect, by its name. */
  readonly faults: Readonly<Record<string, number>>;
  /**
   * Absent if the simulator cannot tell which member leads. This is so for the user's Node
   * services, and for a protocol that does not define `leads`.
   */
  readonly leaderChanges?: number;
}

/** Sums the counts that have the same name. The result is sorted by name. */
export function countsByName(all: readonly (readonly [string, number])[]): Tried['faults'] {
  const sums: Record<string, number> = {};
  for (const [name, count] of all.toSorted(([one], [other]) => (one < other ? -1 : 1)))
    sums[name] = (sums[name] ?? 0) + count;
  return sums;
}

export function sumOfTried(one: Tried, other: Tried): Tried {
  const hasLeaders = (one.leaderChanges ?? other.leaderChanges) !== undefined;
  return {
    clusters: one.clusters + other.clusters,
    steps: one.steps + other.steps,
    faults: countsByName([...Object.entries(one.faults), ...Object.entries(other.faults)]),
    ...(hasLeaders && { leaderChanges: (one.leaderChanges ?? 0) + (other.leaderChanges ?? 0) }),
  };
}
