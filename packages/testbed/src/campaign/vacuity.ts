/**
 * The vacuity check: a campaign fails if it never exercised some fault, rule or message. Only fully
 * random scenarios count, since one with fixed faults is not meant to exercise everything.
 */
import {
  EVERYTHING,
  type Expected,
  expectedOf,
  expectedOfPrograms,
  type Gap,
  isPrograms,
  isProtocol,
  missingFaults,
  namedGaps,
  type RunOptions,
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
 * Only the built-in store has a reference model (S28), and only its state can be put on disk by a
 * seed. By default, no other machine gets `reboots` or `interrupt`. Only with tables does it get a
 * drill, which checks L8 and L9.
 */
const EXPECTED_OF_USER_MACHINE = {
  ...EVERYTHING,
  faults: EVERYTHING.faults.filter(
    (name) => !['state-on-disk', 'state-rot', 'reboots', 'interrupt'].includes(name),
  ),
  rules: EVERYTHING.rules.filter((id) => !['S28', 'L8', 'L9'].includes(id)),
  sometimes: EVERYTHING.sometimes.filter((point) => !point.endsWith('with the default settings')),
};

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

/** Everything that runs of this system must exercise. */
export function expectedFrom(own: RunOptions['own']): Expected {
  if (own === undefined) return EVERYTHING;
  if (isPrograms(own)) return expectedOfPrograms(own);
  return isProtocol(own) ? expectedOf(own) : EXPECTED_OF_USER_MACHINE;
}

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
