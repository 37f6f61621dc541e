/**
 * Turns the random workload of a failed cluster run into an explicit list of calls. A seed
 * generates different calls once the definition gains an operation or a field, whereas a list stays
 * the same.
 */
import {
  type ClientOperation,
  ddmin,
  defineScenario,
  type Failure,
  isFailure,
  type Plan,
  type PlannedCall,
  run,
  type SameFailure,
  scenarioToPlan,
  subjectOf,
  type UserSystem,
  type WrittenCall,
} from '../../../../sim/src/index.ts';
import { sentFromJson } from '../machine/view.ts';
import { EMPTY_READ } from '../machine/workload.ts';

/** Returns the operations of the plan's own clients, in the order in which they began. */
export function operationsOf(plan: Plan, own: UserSystem): ClientOperation[] {
  const operations: ClientOperation[] = [];
  run(plan, { own, earlyObservers: () => [{ onInvoke: (one) => void operations.push(one) }] });
  const isCall = ({ client, f }: ClientOperation): boolean =>
    client < plan.workload.clients && f !== EMPTY_READ.f;
  return operations.filter(isCall);
}

/** Sorts by the log index in each answer, and puts unanswered commands last. */
export const inLogOrder = (operations: readonly ClientOperation[]): ClientOperation[] =>
  operations
    .filter(({ outcome }) => outcome !== 'fail')
    .toSorted((one, other) => (one.index || Infinity) - (other.index || Infinity) || 0);

/** Steps without a cluster have no idempotency keys. */
function callWithoutKey(
  { f, input: sent }: ClientOperation,
  own: UserSystem,
): Pick<WrittenCall, 'f' | 'input' | 'caller'> {
  const { input, caller } = sentFromJson(sent);
  // The history records null for "no input", so check whether the operation takes an input.
  const hasInput = input !== null || own.view!.call(f, input) !== `${f}()`;
  return { f, ...(hasInput && { input }), ...(caller !== undefined && { caller }) };
}

function callOf(operation: ClientOperation, own: UserSystem): Omit<WrittenCall, 'at'> {
  const { key, visitor, operator } = sentFromJson(operation.input);
  return {
    ...callWithoutKey(operation, own),
    ...(key && { key }),
    ...(visitor && { visitor }),
    ...(operator && { operator }),
  };
}

/** With tables: returns a plan that reproduces the finding without a cluster, or null. */
export function withoutCluster(
  plan: Plan,
  operations: readonly ClientOperation[],
  failure: Failure,
  own: UserSystem,
): Plan | null {
  const runner = own.withoutCluster;
  const isOfHandlers = failure.rule === 'MACHINE' || failure.rule === 'LIN';
  if (runner === undefined || !isOfHandlers) return null;
  const planOf = (calls: readonly PlannedCall[]): Plan =>
    scenarioToPlan(
      defineScenario({ name: plan.scenario, calls: [...calls] }),
      plan.seed,
      subjectOf(own),
    );
  const failing = (calls: readonly PlannedCall[] | undefined): Plan | null =>
    calls !== undefined && isFailure(failure, run(planOf(calls), { own })) ? planOf(calls) : null;

  let now = 0;
  const recorded = inLogOrder(operations).flatMap((operation): PlannedCall[] => {
    const call = callWithoutKey(operation, own);
    const wait = Math.max(0, Math.floor(operation.invokedAt / 1000) - now);
    now += wait;
    return wait === 0 ? [call] : [{ wait }, call];
  });
  // Generated ids and the results of effects differ without a cluster, so a search may be needed.
  return failing(recorded) ?? failing(runner.searchFor(plan, failure.identity!));
}

const withWritten = (plan: Plan, calls: readonly WrittenCall[]): Plan => ({
  ...plan,
  workload: { ...plan.workload, calls },
});

/** Returns the plan with these operations in place of its drawn workload. */
export function withOperations(
  plan: Plan,
  operations: readonly ClientOperation[],
  own: UserSystem,
): Plan {
  const calls = operations.map((operation): WrittenCall => {
    const { invokedAt: at, client, mode } = operation;
    return {
      at,
      ...(client > 0 && { client }),
      ...callOf(operation, own),
      ...(mode !== 'write' && { mode }),
    };
  });
  return withWritten(plan, calls);
}

/** Drops the scripted calls that were not sent before the failure ended the run. */
export function withSentCalls(plan: Plan, own: UserSystem): Plan {
  const { calls, clients } = plan.workload;
  if (calls === undefined) return plan;
  const sent = Array<number>(clients).fill(0);
  for (const { client } of operationsOf(plan, own)) sent[client]! += 1;
  return withWritten(
    plan,
    calls.filter(({ client = 0 }) => sent[client % clients]!-- > 0),
  );
}

/** How many more events a smaller plan may take, since changing the calls can delay an election. */
const SLACK = { factor: 2, events: 500 };

/**
 * Removes written calls, and then tries to send the rest from one client, one after the other,
 * which does not depend on timing. Returns the number of runs.
 */
export function shrinkCalls(
  first: { readonly plan: Plan; readonly events: number },
  sameFailure: SameFailure,
  mayRun: (runs: number) => boolean,
  onBest: (plan: Plan, events: number) => void,
): number {
  let { plan, events } = first;
  let runs = 0;
  const fails = (calls: readonly WrittenCall[]): boolean => {
    if (!mayRun(runs)) return false;
    runs += 1;
    const candidate = withWritten(plan, calls);
    const failingRun = sameFailure(candidate, SLACK.factor * events + SLACK.events);
    if (failingRun === null) return false;
    [plan, events] = [candidate, failingRun.events];
    onBest(plan, events);
    return true;
  };

  const calls = (): readonly WrittenCall[] => plan.workload.calls!;
  for (const name of new Set(calls().map(({ f }) => f)))
    fails(calls().filter(({ f }) => f !== name));
  ddmin(calls(), fails);
  if (calls().some(({ client }) => client)) fails(calls().map(({ client: _, ...call }) => call));
  if (calls().some(({ at }) => at > 0)) fails(calls().map((call) => ({ ...call, at: 0 })));
  return runs;
}
