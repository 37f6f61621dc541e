/**
 * Reruns a failure in this process before it is reported, to record its events and its run folder.
 * If it does not fail in the same way, it is reported as nondeterministic.
 */

import { type RunResult, scenarioToPlan } from 'seedraft/sim';
import { withCalls } from '#simulator';
import { commandLine, shownPath } from '#support/shell';
import { planOptions, systemOf } from '../config/define.ts';
import type { ActiveConfig } from '../config/load.ts';
import { recordFailure } from '../report/record-run.ts';
import { drawFailure } from '../report/write.ts';
import type { Cause } from '../reporters/failure.ts';
import { runWithStory } from '../reporters/recent-events.ts';
import { testToKeep } from '../reporters/search.ts';
import { writeRunFolder } from '../run-folder/write.ts';
import { loadScenario } from '../scenarios.ts';
import type { ScenarioSource } from './task.ts';
import { kindOf, notReproduced, type UnitResult, withUnrepeatableServer } from './unit.ts';

export interface DetailedFailure {
  readonly unit: UnitResult;
  readonly story: readonly string[];
  /** The run folder as shown to the user, or null if none was written. */
  readonly folder: string | null;
  /** The command that reproduces the failure. */
  readonly replay: string;
  /** The report page, or the command that creates it. */
  readonly picture: string | null;
  /** Explains why there is no folder, or what is wrong with it. */
  readonly note: string | null;
  /** The folder of the shrunk run, if there is one. */
  readonly shrunk?: string | null;
  /** A test file that fails in the same way. */
  readonly test?: string | null;
  /** Only the first failure of each kind has one. */
  readonly diagnosis?: Cause | undefined;
}

/** Describes a failure without rerunning it. */
export function listFailure(
  source: ScenarioSource,
  unit: UnitResult,
  { words }: ActiveConfig,
): DetailedFailure {
  const replay = commandLine('run', source.file, '--seed', unit.seed, ...words);
  return { unit, story: [], folder: null, replay, picture: null, note: null };
}

/** Number of failures that get a run folder and a list of events. The others are only listed. */
export const DETAILED_FAILURES = 10;

/**
 * Reruns and saves the first failure of each kind, and then the earliest of the others, as long as
 * `hasTime` allows.
 */
export function detailFailures(
  units: readonly UnitResult[],
  sourceOf: (unit: number) => ScenarioSource,
  out: string,
  activeConfig: ActiveConfig,
  hasTime: () => boolean,
): DetailedFailure[] {
  const firsts = new Set(new Map(units.toReversed().map((unit) => [kindOf(unit), unit])).values());
  const byPriority = [...units.filter((unit) => firsts.has(unit)), ...units];
  const detailed = new Map<UnitResult, DetailedFailure>();
  for (const unit of [...new Set(byPriority)].slice(0, DETAILED_FAILURES)) {
    const isFirst = firsts.has(unit);
    if (!isFirst && !hasTime()) break;
    detailed.set(unit, detailFailure(sourceOf(unit.unit), unit, out, activeConfig, isFirst));
  }
  return units.map(
    (unit) => detailed.get(unit) ?? listFailure(sourceOf(unit.unit), unit, activeConfig),
  );
}

/** Never throws, since an error here must not hide the failure. */
function detailFailure(
  source: ScenarioSource,
  unit: UnitResult,
  out: string,
  activeConfig: ActiveConfig,
  isFirst: boolean,
): DetailedFailure {
  const plain = listFailure(source, unit, activeConfig);
  // A run that crashed or hung its worker would do the same to this process.
  if (unit.verdict === 'error' || unit.verdict === 'unfinished') return plain;

  try {
    const { config, bundle, words } = activeConfig;
    const plan = withCalls(
      scenarioToPlan(loadScenario(source), unit.seed, planOptions(config)),
      unit,
    );
    const own = systemOf(config);
    const { result, story } = runWithStory(plan, own);

    const folder = shownPath(writeRunFolder(out, { source: source.file, plan, result, bundle }));
    const replay = commandLine('replay', folder, ...words);
    const recording = isFirst ? recordFailure(plan, result, own) : undefined;
    const runs = [{ name: 'raw', plan, replay, recording }] as const;
    const picture = isFirst
      ? drawFailure(folder, runs, result.events, own, words)
      : commandLine('report', folder, ...words);

    const checked = checkReproduced(unit, result);
    const found = recording?.header.diagnosis;
    const diagnosis = found && checked !== unit ? unrepeatable(found) : found;
    const test = bundle && testToKeep(diagnosis, bundle.file);
    return { ...plain, unit: checked, story, folder, replay, picture, diagnosis, test };
  } catch (error) {
    return { ...plain, note: error instanceof Error ? error.message : String(error) };
  }
}

const UNREPEATABLE =
  'The same seed gave another run the second time, so something keeps its value from run to run, such as a variable of the module.';

function unrepeatable(cause: Cause): Cause {
  return { ...cause, details: [...cause.details, UNREPEATABLE] };
}

function checkReproduced(unit: UnitResult, again: RunResult): UnitResult {
  if (again.unrepeatable !== undefined) return withUnrepeatableServer(unit, again);
  if (unit.verdict === 'nondeterminism') return unit;
  if (again.hash === unit.hash && again.verdict === unit.verdict) return unit;
  const difference =
    `the same plan gave ${unit.rule ?? unit.verdict} with hash ${unit.hash} in a worker, ` +
    `and then ${again.rule ?? again.verdict} with hash ${again.hash}`;
  return notReproduced(unit, again, difference);
}
