/**
 * Simulates one cluster after another from a single seed, until one fails or the seed's budget of
 * events is spent. The clusters are "bare": they consist only of Raft cores, without replicas,
 * stores or clients. The result describes the last cluster. If the caller wants observers or a
 * recording, that cluster is run a second time with them.
 */

import { hash64, hexOf } from '../../../packages/codec/src/index.ts';
import { outcomeOfLoad } from '../bare/load.ts';
import type { PlayOptions, RunResult } from '../engine/result.ts';
import type { Plan } from '../plan/plan.ts';
import { clusterSeed } from '../plan/search.ts';
import { scenarioToPlan } from '../scenario/draw-plan.ts';
import type { Scenario } from '../scenario/schema.ts';

/**
 * The budget of events for one seed. It is chosen so that the scenario `bare` gets a third of the
 * time when it is fuzzed together with the scenarios `swarm` and `steps`.
 */
const EVENTS = 50_000;
/** Limits how many clusters one seed runs, in case each uses very little of the event budget. */
const MAX_CLUSTERS = 200;

export function runBareSeries(
  { series, seed, expect }: Plan,
  options: PlayOptions,
  play: (plan: Plan, options: PlayOptions) => RunResult,
): RunResult {
  const { rules, ...watching } = options;
  const scenario: Scenario = { ...(series as Scenario), expect: 'pass' };
  const runs: RunResult[] = [];
  let plan: Plan;
  let last: RunResult;
  let events = 0;
  do {
    plan = scenarioToPlan(scenario, clusterSeed(seed, runs.length + 1));
    last = play(plan, rules ? { rules } : {});
    runs.push(last);
    events += last.events;
  } while (last.verdict === 'pass' && events < EVENTS && runs.length < MAX_CLUSTERS);

  const cluster = { ...plan, expect };
  const isPlain = expect === 'pass' && Object.keys(watching).length === 0;
  const result = { ...(isPlain ? last : play(cluster, options)), cluster };
  return last.verdict === 'pass' && result.verdict === 'pass' ? withTotals(result, runs) : result;
}

function withTotals(last: RunResult, runs: readonly RunResult[]): RunResult {
  const sum = <T extends Record<keyof T, number>>(countsOf: (run: RunResult) => T): T => {
    const sums: Record<string, number> = {};
    for (const counts of runs.map(countsOf))
      for (const name of Object.keys(counts))
        sums[name] = (sums[name] ?? 0) + counts[name as keyof T];
    return sums as T;
  };
  const { hi, lo } = hash64(runs.map(({ hash }) => hash).join());
  const operations = sum((run) => run.operations);
  return {
    ...last,
    ...outcomeOfLoad(operations),
    seriesHash: hexOf(hi) + hexOf(lo),
    searched: sum(({ events, simulatedMicros }) => ({ runs: 1, events, simulatedMicros })),
    operations,
    strikes: sum((run) => run.strikes ?? {}),
    faults: sum((run) => run.faults),
    rules: sum((run) => run.rules),
    messages: sum((run) => run.messages),
    sometimes: sum((run) => run.sometimes),
    missedFaults: last.missedFaults!.filter(({ id }) =>
      runs.every((run) => run.missedFaults!.some((missed) => missed.id === id)),
    ),
  };
}
