/**
 * Shrinks the failure of a class on one instance, where an attempt costs far less than in a cluster.
 * The few calls that remain count only if a cluster then has the same finding with them.
 */
import { isDeepStrictEqual } from 'node:util';
import { checkClaimedOrder } from 'seedraft/check';
import {
  defineScenario,
  type Failure,
  type Plan,
  planOptionsOf,
  type ShrinkBudget,
  sameFailureAs,
  scenarioToPlan,
  type UserDraw,
  type UserOperation,
  type UserSystem,
} from 'seedraft/sim';
import {
  asHandler,
  ddmin,
  exceptionOf,
  type WrittenCall,
  withHandlerLogs,
  withoutAmbient,
} from '#simulator';
import { runAlone, type SoloStep } from '../machine/replayed/run-alone.ts';
import { inLogOrder, operationsOf } from './calls.ts';

type Step = Omit<WrittenCall, 'at'> | 'restore';

/** The steps that all attempts together may take. */
const BUDGET = 200_000;
/** In ms: the time for an election, and for a call or a snapshot in a calm cluster. */
const [ELECTION, PAUSE] = [700, 100];

/** Returns null if the failure needs a cluster, or if its calls cannot be written out. */
export function shrunkAlone(
  plan: Plan,
  failure: Failure,
  own: UserSystem,
  { stop }: ShrinkBudget,
): { plan: Plan; planEvents: number } | null {
  const calls =
    plan.workload.calls === undefined && failure.verdict === 'violation'
      ? callsOf(plan, own)
      : null;
  if (calls === null) return null;
  let left = BUDGET;
  for (const all of [calls, calls.flatMap((call): Step[] => [call, 'restore'])]) {
    let best: readonly Step[] = all;
    const fails = (steps: readonly Step[]): boolean => {
      left -= steps.length;
      if (left < 0 || stop?.() || !failsAlone(steps, failure, own)) return false;
      best = steps;
      return true;
    };
    if (!fails(all)) continue;
    ddmin(best, fails);
    // Some rules compare a restored member with another one.
    for (const voters of left < 0 ? [] : [1, 3]) {
      const written = planOf(best, voters, plan, own);
      const failing = sameFailureAs(failure, { own })(written, Infinity);
      if (failing !== null) return { plan: written, planEvents: failing.events };
    }
  }
  return null;
}

function callsOf(plan: Plan, own: UserSystem): Step[] | null {
  const drawn = new Map<number, UserOperation>();
  const workload: UserSystem['workload'] = (number) => {
    const client = own.workload(number);
    return {
      learn: (operation, output) => client.learn?.(operation, output),
      next(draw) {
        drawn.set(draw.id, client.next(draw));
        return drawn.get(draw.id)!;
      },
    };
  };
  const sent = inLogOrder(operationsOf(plan, { ...own, workload }));
  const calls = sent.flatMap(({ id, client }) => {
    if (!drawn.has(id)) return [];
    const { f, input, command, query, output } = drawn.get(id)!;
    const mode = query === undefined ? undefined : 'linearizable';
    const fields = Object.entries({ client, f, input, command, query, mode, output });
    return Object.fromEntries(fields.filter(([, value]) => value !== undefined)) as Step;
  });
  // A scenario holds only JSON, and so no function `output`.
  const text = JSON.stringify(calls, (_, value) => (typeof value === 'bigint' ? null : value));
  return isDeepStrictEqual(JSON.parse(text), calls) ? calls : null;
}

/** One instance cannot differ from another, so a wrong answer stands for the rules about that. */
function failsAlone(steps: readonly Step[], { identity }: Failure, own: UserSystem): boolean {
  const times = timesOf(steps);
  const solo = steps.map(
    (step, at): SoloStep =>
      step === 'restore'
        ? step
        : { time: times[at]!, draw: { id: at + 1, client: step.client } as UserDraw },
  );
  const workload: UserSystem['workload'] = () => ({
    next: ({ id }) => steps[id - 1] as UserOperation,
  });
  const isWrong = (): boolean => {
    const history = runAlone({ ...own, workload }, solo, {});
    const log = history.map((one, at) => ({ ...one, witness: { read: false, index: at + 1 } }));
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

/** Returns when each step begins in ms, and at last when all have ended. */
function timesOf(steps: readonly Step[]): number[] {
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
  return scenarioToPlan(scenario, seed, planOptionsOf(own));
}
