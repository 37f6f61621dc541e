/**
 * The vacuity check: a campaign fails if it never exercised some fault, rule or message. Only fully
 * random scenarios count, since one with fixed faults is not meant to exercise everything.
 */
import {
  EVERYTHING,
  type Expected,
  type Gap,
  missingFaults,
  namedGaps,
  VACUITY_RUNS,
} from '../../../../sim/src/index.ts';
import type { CampaignTally } from './tally.ts';

export interface Vacuity {
  /** Number of runs of fully random scenarios. */
  readonly runs: number;
  /** Whether these were enough for gaps to fail the campaign. */
  readonly isEnforced: boolean;
  /** What never occurred. Empty if there were no such runs. */
  readonly gaps: readonly Gap[];
  /** For a protocol: the option that excludes the faults among the gaps. */
  readonly remedy?: string;
}

/**
 * Number of runs from which a cluster's faults and rare situations are required. The rarest occurs
 * in one run of a hundred, so fewer runs often miss it by chance.
 */
export const RARE_RUNS = 1024;
/**
 * A protocol's campaign must have exercised every kind of fault once it has this many runs. The
 * rarest fault occurs in one of twenty timed runs, so a short campaign may miss it by chance.
 */
const RARE_PROTOCOL_RUNS = 512;

/** Finds the gaps of a campaign. `randomScenarios` of its `scenarios` are fully random. */
export function checkVacuity(
  randomScenarios: number,
  scenarios: number,
  tally: CampaignTally,
  expected: Expected,
): Vacuity {
  // A run that has ended at a known finding had no time to exercise everything.
  const ended = Object.values(tally.scenarios).reduce(
    (sum, one) => sum + (one.endedAtKnown ?? 0),
    0,
  );
  const runs = (randomScenarios * (tally.units - ended)) / scenarios;
  const isCluster = EVERYTHING.sometimes.some((point) => expected.sometimes.includes(point));
  const needed = isCluster ? RARE_RUNS : expected.without ? RARE_PROTOCOL_RUNS : 0;
  const due = runs < needed ? { ...expected, faults: [], sometimes: [] } : expected;
  const gaps = runs > 0 ? namedGaps(tally, due) : [];
  const vacuity = { runs, isEnforced: runs >= VACUITY_RUNS, gaps };

  const excludable = missingFaults(tally, due).filter((name) => !name.startsWith('own:'));
  if (due.without === undefined || excludable.length === 0) return vacuity;
  const names = [...due.without, ...excludable].map((name) => `'${name}'`);
  return { ...vacuity, remedy: `without: [${names.join(', ')}]` };
}
