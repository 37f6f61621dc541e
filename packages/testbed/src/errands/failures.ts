/** Reruns a failure to produce its run folder, its diagnosis and its HTML report. */

import { isMainThread } from 'node:worker_threads';
import {
  type Plan,
  type RunOptions,
  type RunResult,
  scenarioToPlan,
  subjectOf,
  withCalls,
  withFound,
} from '../../../../sim/src/index.ts';
import { commandLine, shownPath } from '../../../support/src/index.ts';
import type { DetailedFailure } from '../campaign/failure-detail.ts';
import type { ScenarioSource } from '../campaign/task.ts';
import type { UnitResult } from '../campaign/unit.ts';
import { systemOf } from '../config/define.ts';
import { runBundle } from '../config/load.ts';
import type { BundledConfig } from '../config/locate.ts';
import { inOwnTask } from '../machine/checks/promises.ts';
import type { RemotePrograms } from '../programs/remote.ts';
import { recordPlan } from '../report/record-run.ts';
import { drawFailure } from '../report/write.ts';
import { runWithStory } from '../reporters/recent-events.ts';
import { testToKeep } from '../reporters/search.ts';
import { writeRunFolder } from '../run-folder/write.ts';
import { loadScenario } from '../scenarios.ts';

export interface Saved {
  readonly plan: Plan;
  readonly result: Pick<RunResult, 'verdict' | 'rule' | 'hash' | 'events' | 'unrepeatable'>;
  readonly story: readonly string[];
  readonly folder: string;
  readonly replay: string;
}

interface Failed extends BundledConfig {
  readonly unit: UnitResult;
  readonly source: ScenarioSource;
  readonly out: string;
}

/**
 * Loads the system under test from a copy of the config that the campaign has not used. State that
 * earlier runs left in the config's variables then cannot cause the failure again. Simulated Node
 * services (`programs`) need no such copy, because each run reloads them.
 */
async function untouchedSystem(bundle: BundledConfig['bundle']): Promise<RunOptions['own']> {
  // The campaign's runs never use the main thread's copy of the config, so that copy can be reused.
  // If a config cannot be evaluated twice, this call fails in a worker, and the main thread takes
  // over the job.
  return systemOf(bundle && (await runBundle(bundle, isMainThread ? '' : 'failures')));
}

/** Throws UsageError if the folder cannot be written. */
export async function save(failed: Failed, programs?: RemotePrograms): Promise<Saved> {
  const { unit, source, out, words } = failed;
  const own = programs ?? (await untouchedSystem(failed.bundle));
  const drawn = scenarioToPlan(loadScenario(source), unit.seed, subjectOf(own));
  const given = withCalls(drawn, unit);
  const { result, story } = await inOwnTask(() => runWithStory(given, own));
  const plan = withFound(given, result);
  const bundle = programs ? { ...failed.bundle!, attachments: programs } : failed.bundle;
  const folder = shownPath(writeRunFolder(out, { source: source.file, plan, result, bundle }));

  const { verdict, rule, hash, events, unrepeatable } = result;
  return {
    plan,
    result: { verdict, rule, hash, events, ...(unrepeatable && { unrepeatable }) },
    story,
    folder,
    replay: commandLine('replay', folder, ...words),
  };
}

/** Diagnoses a saved failure, and writes its HTML report. */
export async function explain(
  { plan, result, folder, replay, bundle, words }: Saved & BundledConfig,
  programs?: RemotePrograms,
): Promise<Pick<DetailedFailure, 'picture' | 'diagnosis' | 'test'>> {
  const own = programs ?? (await untouchedSystem(bundle));
  const recording = await inOwnTask(() => recordPlan(plan, result, own));
  const runs = [{ name: 'raw', plan, replay, recording }] as const;
  const picture = await inOwnTask(() => drawFailure(folder, runs, result.events, own, words));
  const diagnosis = recording?.header.diagnosis;
  return { picture, diagnosis, test: bundle && testToKeep(diagnosis, bundle.file) };
}
