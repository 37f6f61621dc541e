/**
 * Shrinks a failure of a state machine class on a single instance, which is far cheaper than a
 * cluster. Calls may depend on each other, so each attempt regenerates them by running the workload
 * on recorded random values. The result is accepted only if it causes the same finding in a
 * cluster.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  asHandler,
  ddmin,
  defineScenario,
  exceptionOf,
  type Failure,
  type Plan,
  Randomness,
  runUserCode,
  type ShrinkBudget,
  sameFailureAs,
  scenarioToPlan,
  subjectOf,
  type UserOperation,
  type UserSystem,
  WorkloadDraw,
  type WrittenCall,
  withHandlerLogs,
  withoutAmbient,
} from '../../../../sim/src/index.ts';
import { checkClaimedOrder, type Operation } from '../../../check/src/index.ts';
import { runAlone, type SoloStep } from '../machine/replayed/run-alone.ts';
import { inLogOrder, operationsOf } from './calls.ts';
import { type RecordedDraw, recording, repeating } from './recorded-draw.ts';

/**
 * Each record holds the random values for one call of the workload's `next`. A step may have
 * several records, because a client may call `next` until it gets the kind of operation that it
 * wants, such as a read.
 */
type DrawnStep = readonly RecordedDraw[] | 'restore';
type Step = Omit<WrittenCall, 'at'> | 'restore';

/** The maximum number of steps over all attempts. */
const BUDGET = 200_000;
/**
 * In a cluster without faults, an election is given `ELECTION` ms, and each call or snapshot is
 * given `PAUSE` ms.
 */
const [ELECTION, PAUSE] = [700, 100];

/**
 * Shrinks the failure on one instance of the state machine. Returns null if the failure occurs only
 * in a cluster, or if the failing calls cannot be saved as JSON.
 */
export function shrunkAlone(
  plan: Plan,
  failure: Failure,
  own: UserSystem,
  { stop }: ShrinkBudget,
): { plan: Plan; planEvents: number } | null {
  if (plan.workload.calls !== undefined || failure.verdict !== 'violation') return null;
  const draws = drawsOf(plan, own);
  let left = BUDGET;
  for (const all of [draws, draws.flatMap((one): DrawnStep[] => [one, 'restore'])]) {
    let best: readonly Step[] = [];
    const fails = (steps: readonly DrawnStep[]): boolean => {
      left -= steps.length;
      const taken = left < 0 || stop?.() ? null : failingAlone(steps, plan, failure, own);
      if (taken === null || !isJson(taken)) return false;
      best = taken;
      return true;
    };
    if (!fails(all)) continue;
    ddmin(all, fails);
    // Try three voters as well as one. Some rules need several members: they compare a member that
    // was restored from a snapshot with another member.
    for (const voters of left < 0 ? [] : [1, 3]) {
      const written = planOf(best, voters, plan, own);
      const failing = sameFailureAs(failure, { own })(written, Infinity);
      if (failing !== null) return { plan: written, planEvents: failing.events };
    }
  }
  return null;
}

function drawsOf(plan: Plan, own: UserSystem): DrawnStep[] {
  const drawn = new Map<number, RecordedDraw[]>();
  const workload: UserSystem['workload'] = (number) => {
    const client = own.workload(number);
    return {
      learn: (operation, output) => client.learn?.(operation, output),
      next(draw) {
        const [recorder, record] = recording(draw);
        drawn.getOrInsert(draw.id, []).push(record);
        return client.next(recorder);
      },
    };
  };
  const sent = inLogOrder(operationsOf(plan, { ...own, workload }));
  return sent.map(({ id }) => drawn.get(id)).filter((one) => one !== undefined);
}

function callOf(client: number, { f, input, command, query, output }: UserOperation): Step {
  const mode = query === undefined ? undefined : 'linearizable';
  const fields = Object.entries({ client, f, input, command, query, mode, output });
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined)) as Step;
}

/** Whether the steps can be saved in a scenario file, which cannot hold an `output` function. */
function isJson(steps: readonly Step[]): boolean {
  const text = JSON.stringify(steps, (_, value) => (typeof value === 'bigint' ? null : value));
  return isDeepStrictEqual(JSON.parse(text), steps);
}

/**
 * Generates calls by running the workload on the recorded random values, and runs them on one
 * instance. Returns the steps taken if they reproduce the failure, or else null.
 */
function failingAlone(
  steps: readonly DrawnStep[],
  plan: Plan,
  failure: Failure,
  own: UserSystem,
): Step[] | null {
  const times = timesOf(steps);
  const spare = new Randomness(plan.root).stream('client.own', 0);
  const solo = steps.map((step, at): SoloStep => {
    if (step === 'restore') return step;
    const draw = new WorkloadDraw(spare, step[0]!.client, plan.workload);
    draw.id = at + 1;
    return { time: times[at]!, draw };
  });
  const taken: Step[] = [];
  // An exception from the workload must not be mistaken for a bug in the class.
  const workload: UserSystem['workload'] = (number) => {
    const client = own.workload(number);
    return {
      learn: (operation, output) => runUserCode('learn', () => client.learn?.(operation, output)),
      next: (draw) =>
        runUserCode('next', () => {
          const records = steps[draw.id - 1] as readonly RecordedDraw[];
          const operation = records.map((one) => client.next(repeating(one, draw))).at(-1)!;
          taken.push(callOf(number, operation));
          return operation;
        }),
    };
  };
  const play = (): Operation[] =>
    runAlone({ ...own, workload }, solo, { onRestore: () => taken.push('restore') });
  return hasFailure(play, failure, own) ? taken : null;
}

/**
 * Whether `play` reproduces the failure. A rule that compares members cannot fail on a single
 * instance. If the original run broke such a rule, any wrong answer counts as the same failure.
 */
function hasFailure(play: () => Operation[], { identity }: Failure, own: UserSystem): boolean {
  const isWrong = (): boolean => {
    const log = play().map((one, at) => ({ ...one, witness: { read: false, index: at + 1 } }));
    const checked = checkClaimedOrder(log, own.model);
    if (checked.verdict !== 'illegal' || identity?.error !== undefined) return false;
    return identity?.rule !== 'LIN' || identity.operation === checked.second.f;
  };
  try {
    return withHandlerLogs(undefined, () =>
      asHandler('apply', () => withoutAmbient(isWrong, true)),
    );
  } catch (thrown) {
    return exceptionOf(thrown).error === identity?.error;
  }
}

/** Returns the start time of each step in ms, followed by the end time of the last step. */
function timesOf(steps: readonly (Step | DrawnStep)[]): number[] {
  const times = [ELECTION];
  for (const step of steps) times.push(times.at(-1)! + (step === 'restore' ? ELECTION : PAUSE));
  return times;
}

function planOf(
  steps: readonly Step[],
  voters: number,
  { scenario: name, seed, workload }: Plan,
  own: UserSystem,
): Plan {
  const times = timesOf(steps);
  const at = (step: number, later = 0): string => `${times[step]! + later}ms`;
  const calls = steps.flatMap((step, n) => (step === 'restore' ? [] : { ...step, at: at(n) }));
  const faults = steps.flatMap((step, n) =>
    step === 'restore'
      ? [
          { at: at(n), snapshot: 'n1' },
          { at: at(n, PAUSE), crash: 'n1', disk: 'kept', restart: '10ms' },
        ]
      : [],
  );
  const scenario = defineScenario({
    name,
    cluster: { voters },
    workload: { clients: workload.clients, calls, for: at(steps.length, ELECTION) },
    faults,
    liveness: false,
  });
  return scenarioToPlan(scenario, seed, subjectOf(own));
}
