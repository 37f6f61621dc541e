/**
 * Finds everything that a campaign never exercised, and decides whether that is a failure. A
 * scenario with fixed faults need not exercise everything, but one that leaves everything to the
 * seed must do so over enough seeds. So only runs of the latter count.
 */
import {
  EVERYTHING,
  type Expected,
  expectedOf,
  expectedOfPrograms,
  isPrograms,
  isProtocol,
  type RunOptions,
  type Scenario,
  SWARM_GROUPS,
  VACUITY_RUNS,
  vacuityGaps,
} from 'seedraft/sim';
import type { CampaignTally } from './tally.ts';

export interface Vacuity {
  /** Runs of scenarios that leave everything to the seed. */
  readonly runs: number;
  /** Whether these were enough for gaps to fail the campaign. */
  readonly judged: boolean;
  /** One sentence for each thing that never occurred; empty if there were no such runs. */
  readonly gaps: readonly string[];
}

/** True if the scenario leaves every group to the seed, and fixes no part of it. */
export function leavesAllToTheSeed(scenario: Scenario): boolean {
  const { cluster, network, disk, clocks, workload } = scenario;
  return (
    SWARM_GROUPS.every((group) => scenario.swarm.includes(group)) &&
    [cluster, network, disk, clocks, workload].every((part) => Object.keys(part).length === 0)
  );
}

/** Only the built-in store has a twin, and only for it does a seed put the state on disk. */
const OF_OWN_MACHINE = {
  ...EVERYTHING,
  faults: EVERYTHING.faults.filter((name) => name !== 'state-on-disk' && name !== 'state-rot'),
  rules: EVERYTHING.rules.filter((id) => id !== 'S28'),
};

/**
 * A cluster has so many kinds of faults and rare situations that fewer runs often miss one by
 * chance. The rarest occurs in one run of a hundred.
 */
export const RARE_RUNS = 1024;

/** Everything that runs of this system must exercise. */
export function expectedFrom(own: RunOptions['own']): Expected {
  if (own === undefined) return EVERYTHING;
  if (isPrograms(own)) return expectedOfPrograms(own);
  return isProtocol(own) ? expectedOf(own) : OF_OWN_MACHINE;
}

/** `free`: number of the campaign's scenarios that leave everything to the seed. */
export function checkVacuity(
  free: number,
  scenarios: number,
  tally: CampaignTally,
  expected: Expected,
): Vacuity {
  const runs = (free * tally.units) / scenarios;
  const isCluster = EVERYTHING.sometimes.some((point) => expected.sometimes.includes(point));
  const due = isCluster && runs < RARE_RUNS ? { ...expected, faults: [], sometimes: [] } : expected;
  return { runs, judged: runs >= VACUITY_RUNS, gaps: runs > 0 ? vacuityGaps(tally, due) : [] };
}
