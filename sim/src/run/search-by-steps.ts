/**
 * Runs one seed as a search by steps: many short runs of a protocol or a Raft cluster, until one
 * fails or the seed's budget of events is spent. The result describes the last run. The steps of
 * the last run are replayed with the caller's options. This replay is skipped if it is known to
 * give the same result. If no run failed, the result has the totals of all runs.
 */

import { NO_SUCCESS } from '../engine/outcomes.ts';
import type { HandlerCount, MissedFault, PlayOptions, RunResult } from '../engine/result.ts';
import { inconclusive, PASS } from '../engine/stop-reason.ts';
import type { System } from '../engine/system.ts';
import type { Plan } from '../plan/plan.ts';
import { everySetting } from '../plan/settings.ts';
import { type Protocol, RECOVERS } from '../protocol/protocol.ts';
import { isSearchable, type Permissions, permissionsOf } from '../protocol/search/assumptions.ts';
import { NoStepForOperation } from '../protocol/search/clients.ts';
import { ProtocolTarget } from '../protocol/search/target.ts';
import { type ProtocolSetup, ProtocolSystem, setupOf } from '../protocol/system.ts';
import { healedLimitsForAll } from '../raft/timing.ts';
import { withSchedule } from '../scenario/plan-schedule.ts';
import { formatStep } from '../schedule/step.ts';
import { takeSteps } from '../search/search.ts';
import { withDuplicates } from '../steps/player.ts';
import { ClusterTarget } from '../steps/search-target.ts';
import { StepsSystem } from '../steps/system.ts';
import { expandSeed, Randomness, type Stream } from '../time/random.ts';
import { identityText } from '../violations/identity.ts';
import { StreamDraw } from '../workloads/user-workload.ts';

/** The budget of events for one seed, chosen to take about as long as one timed run. */
const EVENTS = { withClients: 9_000, without: 2_500 };
/** The lengths of runs vary, since some errors need a fresh cluster and others a long history. */
const STEPS = { withClients: [100, 300, 800, 1600], without: [50, 100, 200, 400] };
/**
 * The share of the short runs that end by healing all faults. If the protocol has a check of its
 * final state, every run ends that way.
 */
const HEALED = 0.25;
/**
 * Recovery is required only after outages of up to this many µs, as in timed runs, since a
 * protocol's backoff may grow with the outage.
 */
const MAX_OUTAGE = 30_000_000;

/** A Raft cluster gets a small budget per seed, since only a new seed varies its settings. */
const CLUSTER = { events: 4_000, steps: [200, 400, 800, 1600] };

/** Executes one run, on the system that `create` returns if it is given. */
type Play = (plan: Plan, options: PlayOptions, create?: () => System) => RunResult;

const NOT_SEARCHED = 'all seeds are timed runs and do not search by steps, since';

/**
 * Runs the search and returns its result, or a note that says why the protocol cannot be searched.
 * The caller must have installed the determinism traps.
 */
export function searchBySteps(
  plan: Plan,
  own: Protocol | undefined,
  options: PlayOptions,
  play: Play,
): RunResult | string {
  if (own && !isSearchable(own))
    return `${NOT_SEARCHED} a search drops and delays messages, which the protocol's \`without\` excludes`;
  const idle = withSchedule(plan, []);
  const one = { ...idle, expect: 'pass' } as const;
  // Use the full seed text, so that variations of one seed (`17+vary402`) search differently.
  const stream = new Randomness(expandSeed(plan.seed)).stream('search');
  const shared = own && { may: permissionsOf(own), setup: setupOf(own), stream, play };
  // With some timeouts no leader can last, so recovery cannot be demanded.
  const canRecover = !own && plan.liveness && healedLimitsForAll(everySetting(one)) !== null;
  const passed: RunResult[] = [];
  let last: ShortRun | null;
  let eventsLeft = own ? EVENTS[own.workload ? 'withClients' : 'without'] : CLUSTER.events;
  do {
    last = shared
      ? shortRun(one, own, options, shared)
      : shortClusterRun(one, options, { stream, play, canRecover, isFirst: passed.length === 0 });
    if (last === null)
      return `${NOT_SEARCHED} an operation has an input that is not JSON, or a space in its name`;
    eventsLeft -= last.result.events;
    if (last.result.verdict === 'pass') passed.push(last.result);
  } while (last.result.verdict === 'pass' && eventsLeft > 0);

  const schedule = last.schedule();
  const isWatched = Object.values({ ...options, rules: undefined }).some(
    (one) => one !== undefined,
  );
  const replayed =
    last.repeat && !isWatched && plan.expect === 'pass'
      ? last.repeat()
      : play({ ...idle, schedule }, options);
  const { hash, verdict } = last.result;
  if (verdict === 'pass' && replayed.verdict === 'pass')
    return withCountsOf(passed, { ...replayed, schedule, missedFaults: missedIn(plan) });
  if (
    verdict === 'pass' &&
    options.stopAt === undefined &&
    replayed.rule !== null &&
    own &&
    plan.expect === 'pass'
  )
    return `${NOT_SEARCHED} a schedule does not call the workload, on which a rule depends`;
  // The replay may not reproduce the failure, since it skips the workload and the user's code may
  // keep global state. The original result is then reported.
  const isRepeated = replayed.hash === hash && (replayed.verdict === verdict || replayed.identity);
  const isLost = verdict !== 'pass' && !isRepeated && options.stopAt === undefined;
  return { ...(isLost ? last.result : replayed), schedule };
}

/** Reports the scenario's explicit faults as not injected, since a search ignores them. */
const missedIn = ({ faults }: Plan): MissedFault[] =>
  faults.map(({ id, fault, at }) => ({ id, fault, at, reason: 'not due' }));

interface ShortRun {
  readonly result: RunResult;
  schedule(): readonly string[];
  /**
   * A cheaper way to get the result of replaying this run. It is used only if the run passed and
   * there are no observers.
   */
  repeat?(): RunResult;
}

function shortClusterRun(
  plan: Plan,
  { rules, machine }: PlayOptions,
  {
    stream,
    play,
    canRecover,
    isFirst,
  }: { stream: Stream; play: Play; canRecover: boolean; isFirst: boolean },
): ShortRun {
  const draw = new StreamDraw(stream);
  let system: StepsSystem | undefined;
  const choose = (): void => {
    const target = new ClusterTarget(system!, draw);
    takeSteps(target, draw, draw.pick(CLUSTER.steps));
    // A seed in which no operation succeeds would be inconclusive.
    const needsSuccess = isFirst && system!.clients.counts.acknowledged === 0;
    if (canRecover && (needsSuccess || draw.chance(HEALED))) target.heal();
  };
  const create = (): System => {
    system = new StepsSystem(
      plan,
      { ...(rules && { rules }), ...(machine && { machine }) },
      choose,
    );
    return system;
  };
  const schedule = (): string[] => withDuplicates(system?.player.performed ?? []).map(formatStep);
  const result = play(plan, {}, create);
  return { result, schedule, ...(result.verdict === 'pass' && { repeat: () => result }) };
}

function shortRun(
  plan: Plan,
  own: Protocol,
  { rules }: PlayOptions,
  {
    may,
    setup,
    stream,
    play,
  }: { may: Permissions; setup: ProtocolSetup; stream: Stream; play: Play },
): ShortRun | null {
  const draw = new StreamDraw(stream);
  let system: ProtocolSystem | undefined;
  let target: ProtocolTarget;
  let hasSteps = true;
  let mustRecover = true;
  const choose = (): void => {
    target.begin();
    try {
      takeSteps(target, draw, draw.pick(own.workload ? STEPS.withClients : STEPS.without));
    } catch (thrown) {
      hasSteps = !(thrown instanceof NoStepForOperation);
      throw thrown;
    }
    const checksEnd = system!.world.rules.hasEnd || own.history !== undefined;
    // Healing replaces the clients by new ones. If an old client may still hold a lock or the like,
    // the new ones could be blocked for ever, so the protocol is not required to recover.
    mustRecover = system!.clients.areReplaceable && system!.world.now <= MAX_OUTAGE;
    if (checksEnd || draw.chance(HEALED)) target.heal();
  };
  const create = (): ProtocolSystem => {
    system = new ProtocolSystem(plan, own, { ...(rules && { rules }) }, choose, setup);
    target = new ProtocolTarget(system, may, stream);
    return system;
  };
  const result = play(plan, {}, create);
  // `system` is unset if creating it failed because the protocol's definition is invalid.
  const schedule = (): string[] => system?.player?.performed.map(formatStep) ?? [];
  if (result.rule === RECOVERS && !mustRecover)
    return { result: { ...result, ...PASS }, schedule: () => schedule().slice(0, -1) };
  if (result.verdict !== 'pass') return hasSteps ? { result, schedule } : null;
  // A replay of the recorded steps does not call the user's `workload`. A user's check may rely on
  // `workload` being called, and the only way to find out is to run the replay.
  const mayDiffer = own.workload && (own.history || system!.world.rules.hasUserRule);
  const again = (): System =>
    new ProtocolSystem(plan, own, { ...(rules && { rules }) }, system!.player!.performed, setup);
  return { result, schedule, repeat: () => (mayDiffer ? play(plan, {}, again) : result) };
}

type Counts = Readonly<Record<string, number>>;

function withCountsOf(runs: readonly RunResult[], last: RunResult): RunResult {
  const sum = <T extends object>(countsOf: (run: RunResult) => T): T => {
    const sums: Record<string, number> = {};
    for (const run of runs) {
      const counts = countsOf(run) as Counts;
      for (const name of Object.keys(counts)) sums[name] = (sums[name] ?? 0) + counts[name]!;
    }
    return sums as T;
  };
  const operations = sum((run) => run.operations);
  const warnings = [...new Set(runs.flatMap((run) => run.warnings ?? []))];
  const known = new Map(
    runs.flatMap((run) => run.known ?? []).map((one) => [identityText(one), one]),
  );
  return {
    ...last,
    ...(known.size > 0 && { known: [...known.values()] }),
    ...(operations.invoked > 0 && operations.acknowledged === 0 && inconclusive(NO_SUCCESS)),
    searched: sum(({ events, simulatedMicros }) => ({ runs: 1, events, simulatedMicros })),
    operations,
    strikes: sum((run) => run.strikes ?? {}),
    ...(last.leaderChanges !== undefined && sum(({ leaderChanges = 0 }) => ({ leaderChanges }))),
    rules: sum((run) => run.rules),
    messages: sum((run) => run.messages),
    sometimes: sum((run) => run.sometimes),
    handlers: sumOfHandlers(runs.flatMap((run) => run.handlers ?? [])),
    ...(warnings.length > 0 && { warnings }),
  };
}

function sumOfHandlers(all: readonly HandlerCount[]): HandlerCount[] {
  const sums = new Map<string, HandlerCount>();
  for (const { codes, ...one } of all) {
    const key = `${one.kind} ${one.name}`;
    const accepted = one.accepted + (sums.get(key)?.accepted ?? 0);
    const rejected = one.rejected + (sums.get(key)?.rejected ?? 0);
    sums.set(key, { ...one, accepted, rejected, ...(accepted === 0 && codes && { codes }) });
  }
  return [...sums.values()];
}
