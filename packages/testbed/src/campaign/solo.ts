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
  Randomness,
  run,
  runCallbacks,
  scenarioToPlan,
  subjectOf,
  type UserSystem,
  WorkloadDraw,
  withHandlerLogs,
  withoutAmbient,
} from '../../../../sim/src/index.ts';
import { runAlone, type SoloStep } from '../machine/replayed/run-alone.ts';
import { UnitRunner } from './runner.ts';
import type { CampaignTask, ParsedWork } from './task.ts';
import type { UnitResult } from './unit.ts';
import { splitUnit } from './unit-numbers.ts';

/** Returns the result of the seed's cluster, or null if its operations pass on one machine. */
export function trySoloSeed(
  work: ParsedWork,
  user: UserSystem,
  { unit, seed }: CampaignTask,
): UnitResult | null {
  const subject = subjectOf(user);
  const plan = scenarioToPlan(work.parsed[splitUnit(work, unit).scenario]!, seed, subject);
  const own = passingKnown(user, work.known);
  const runner = new UnitRunner(work, (one) => run(one, { own }), subject);
  return withHandlerLogs(undefined, () => {
    const fails = withoutAmbient(() => failsAlone(user, plan), true);
    return runCallbacks().length > 0 || fails ? runner.run(unit, seed) : null;
  });
}

function failsAlone(user: UserSystem, plan: Plan): boolean {
  try {
    const history = runAlone(user, stepsOf(plan), { startsEarlier: true, spacesChecks: true });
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
  // This finds a state that cannot be stored, also if its last steps were not checked.
  yield 'restore';
}
