/**
 * Precomputes the data that the campaign driver needs from the simulator, so that the driver does
 * not have to load the simulator.
 */
import { hasSearch, scenarioToPlan, soloSeeds } from '../../../../sim/src/index.ts';
import { subjectOfConfig } from '../config/define.ts';
import { runBundle } from '../config/load.ts';
import { loadScenario } from '../scenarios.ts';
import type { CampaignOptions } from './campaign.ts';
import { type Estimate, estimateOf, sortedUnits } from './order.ts';
import type { Preliminary } from './scheduler.ts';
import type { ParsedWork } from './task.ts';
import { seedOf, splitUnit } from './unit-numbers.ts';

export interface Outline {
  readonly work: ParsedWork;
  readonly hasSearch: boolean;
  readonly hasPrograms: boolean;
  readonly preliminary: Preliminary | null;
  /** The seeds of the search without a cluster, if that is the preliminary job. */
  readonly soloSeeds: readonly string[];
  readonly hasHandlers: boolean;
  /** The estimated cost of each run that order.ts may reorder, keyed by the run's number. */
  readonly estimates: ReadonlyMap<number, Estimate>;
}

export async function outlineOf(
  options: Pick<
    CampaignOptions,
    | 'scenarios'
    | 'root'
    | 'config'
    | 'seeds'
    | 'workers'
    | 'forMilliseconds'
    | 'firstSeed'
    | 'endsWithSearch'
  >,
): Promise<Outline> {
  const { scenarios, root, config: bundle, seeds, forMilliseconds } = options;
  const config = bundle && (await runBundle(bundle));
  const subject = subjectOfConfig(config);
  const parsed = scenarios.map(loadScenario);
  const work = {
    scenarios,
    parsed,
    root,
    known: config?.known,
    ...(bundle && { config: { file: bundle.file, module: bundle.module } }),
  };
  const searches = parsed.some((one) => hasSearch(one, subject));

  const { length } = scenarios;
  const workers = forMilliseconds === Infinity ? options.workers : 1;
  const order = { first: seeds.first * length, scenarios: length, workers };
  const estimates = new Map<number, Estimate>();
  for (const unit of searches ? [] : sortedUnits(order, (seeds.last + 1) * length)) {
    const scenario = parsed[splitUnit(work, unit).scenario]!;
    try {
      estimates.set(unit, estimateOf(scenarioToPlan(scenario, seedOf(work, unit), subject)));
    } catch {
      // Ignore the error here. The worker that runs this scenario and seed will report it.
    }
  }

  const hasPrograms = subject.kind === 'programs';
  const first = (options.firstSeed ?? seeds.first) * length;
  const solo = parsed.findIndex(({ swarm, expect }) => swarm[0] === 'machine' && expect === 'pass');
  // With tables, each seed has a search of its own.
  const isSearched = subject.kind === 'machine' && !subject.hasTables && solo >= 0;
  const alone =
    isSearched && options.endsWithSearch ? ({ kind: 'alone', unit: first + solo } as const) : null;
  return {
    work,
    hasSearch: searches,
    hasPrograms,
    preliminary: hasPrograms ? { kind: 'without faults', unit: first } : alone,
    soloSeeds: soloSeeds(seedOf(work, first)),
    hasHandlers: subject.kind === 'machine' || subject.kind === 'protocol',
    estimates,
  };
}
