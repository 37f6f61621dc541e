/**
 * Looks for bugs that need no cluster, before the first seed of `swarm: machine`, for a machine
 * without tables. It plays the operations of a few plans on one machine. Only a plan that fails so
 * is run in a cluster, so a finding is an ordinary run, which can be replayed, explained and
 * shrunk.
 */
import {
  fitsLog,
  Pace,
  type Plan,
  passingKnown,
  planOptionsOf,
  Randomness,
  run,
  type Scenario,
  scenarioToPlan,
  soloSeeds,
  type UserSystem,
  WorkloadDraw,
} from '../../../../sim/src/index.ts';
import { runAlone, type SoloStep } from '../machine/replayed/run-alone.ts';
import { loadScenario } from '../scenarios.ts';
import { within } from '../testing/within.ts';
import type { CampaignOptions, CampaignResult } from './campaign.ts';
import { UnitRunner } from './runner.ts';
import { CampaignTally } from './tally.ts';
import type { ParsedWork } from './task.ts';
import { isFailure, type UnitResult } from './unit.ts';
import { seedOf } from './unit-numbers.ts';

/**
 * The time limits in ms for one run: `alone` without a cluster, and `cluster` with one. Runs
 * normally take a twentieth of this, so a slow host does not change the result. If the state
 * machine hangs, the main campaign reports that later.
 */
const LIMITS = { alone: 2_000, cluster: 10_000 };
/** A failure may depend on what differs in a cluster, such as the ids of sessions. */
const MAX_FALSE_ALARMS = 3;

type Search = Pick<CampaignOptions, 'scenarios' | 'root' | 'seeds'> &
  Pick<ParsedWork, 'known'> & {
    /** Gets each run that has ended at a known finding. */
    readonly onKnown: (result: UnitResult) => void;
  };

/**
 * Returns a campaign that ended before its first seed, or null if the search found nothing. `load`
 * is called only if there is a scenario to search.
 */
export async function searchWithoutCluster(
  { scenarios, root, seeds: { first }, known, onKnown }: Search,
  load: () => Promise<UserSystem>,
): Promise<CampaignResult | null> {
  const began = performance.now();
  const loaded = scenarios.map(loadScenario);
  const position = loaded.findIndex(
    ({ swarm, expect }) => swarm[0] === 'machine' && expect === 'pass',
  );
  if (position < 0) return null;

  const unit = first * scenarios.length + position;
  const failure = firstFailure(
    { scenarios, root, parsed: loaded, known },
    unit,
    loaded[position]!,
    await load(),
    onKnown,
  );
  if (failure === null) return null;
  return {
    tally: new CampaignTally(),
    seeds: { first, last: first - 1 },
    beyond: [failure],
    interrupted: false,
    wallSeconds: (performance.now() - began) / 1000,
    workers: 1,
  };
}

function firstFailure(
  work: ParsedWork,
  unit: number,
  scenario: Scenario,
  user: UserSystem,
  onKnown: Search['onKnown'],
): UnitResult | null {
  const options = planOptionsOf(user);
  const runner = new UnitRunner(
    work,
    (plan) => run(plan, { own: passingKnown(user, work.known) }),
    options,
  );
  let falseAlarms = 0;
  for (const seed of soloSeeds(seedOf(work, unit))) {
    const plan = scenarioToPlan(scenario, seed, options);
    const isSuspect = within(LIMITS.alone, () => failsAlone(user, plan));
    if (isSuspect === false) continue;

    const result = isSuspect && within(LIMITS.cluster, () => runner.run(unit, seed));
    if (result === null || isFailure(result)) return result;
    if (result.verdict === 'known') onKnown(result);
    else falseAlarms += 1;
    if (falseAlarms === MAX_FALSE_ALARMS) break;
  }
  return null;
}

function failsAlone(user: UserSystem, plan: Plan): boolean {
  try {
    const history = runAlone(user, stepsOf(plan), { startsEarlier: true });
    const log = history.map((one, at) => ({ ...one, witness: { read: false, index: at + 1 } }));
    return !fitsLog(user, log);
  } catch {
    // The run in a cluster tells what is wrong.
    return true;
  }
}

/** The operations that the plan's clients draw, in the order of their arrival, and its restarts. */
function* stepsOf({ root, workload, faults, duration }: Plan): Generator<SoloStep> {
  const randomness = new Randomness(root);
  const pace = new Pace({ now: 0, scheduleClient: () => {} }, workload.clients, workload.rate);
  const arrivals: { readonly at: number; readonly draw: WorkloadDraw }[] = [];
  for (let index = 0; index < workload.clients; index += 1) {
    const draw = new WorkloadDraw(randomness.stream('client.own', index), index, workload);
    const arrival = randomness.stream('client.arrival', index);
    const client = { index, arrival, nextArrival: 0, token: 0 };
    for (pace.awaitArrival(client); client.nextArrival < duration; pace.awaitArrival(client)) {
      arrivals.push({ at: client.nextArrival, draw });
    }
  }

  const restarts = faults.filter(({ fault }) => fault === 'crash-all');
  let id = 0;
  for (const { at, draw } of arrivals.sort((one, other) => one.at - other.at)) {
    while (restarts[0] !== undefined && restarts[0].at <= at) {
      // A cluster has both versions during the second third of its run.
      yield restarts.shift()!.at > duration / 3 ? 'upgrade' : 'restore';
    }
    id += 1;
    draw.id = id;
    yield { time: Math.floor(at / 1000), draw };
  }
}
