/**
 * Reruns a failure in this process before it is reported, to record its events and its run folder.
 * If it does not fail in the same way, it is reported as nondeterministic.
 */
import { type RunResult, run, scenarioToPlan } from 'seedraft/sim';
import { commandLine, shownPath } from '../../support/shell.ts';
import { ownOf, planOptions, systemOf } from '../config/define.ts';
import type { ActiveConfig } from '../config/load.ts';
import { drawFailure } from '../report/write.ts';
import { recordStory } from '../reporters/story.ts';
import { writeRunFolder } from '../run-folder/write.ts';
import { loadScenario } from '../scenarios.ts';
import type { ScenarioSource } from './task.ts';
import { notReproduced, type UnitResult } from './unit.ts';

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

/** Reruns and saves a failure. Never throws, since an error here must not hide the failure. */
export function detailFailure(
  source: ScenarioSource,
  unit: UnitResult,
  out: string,
  activeConfig: ActiveConfig,
): DetailedFailure {
  const plain = listFailure(source, unit, activeConfig);
  // A run that crashed or hung its worker would do the same to this process.
  if (unit.verdict === 'error' || unit.verdict === 'unfinished') return plain;

  try {
    const { config, bundle, words } = activeConfig;
    const plan = scenarioToPlan(loadScenario(source), unit.seed, planOptions(config));
    const recorder = recordStory();
    const record = { choices: true, history: true };
    const result = run(plan, { record, observers: recorder.observers, ...ownOf(config) });

    const folder = shownPath(writeRunFolder(out, { source: source.file, plan, result, bundle }));
    const replay = commandLine('replay', folder, ...words);
    const runs = [{ name: 'raw', plan, replay }] as const;
    const picture = drawFailure(folder, runs, result.events, systemOf(config), words);
    const story = recorder.lines();
    return { ...plain, unit: checkReproduced(unit, result), story, folder, replay, picture };
  } catch (error) {
    return { ...plain, note: error instanceof Error ? error.message : String(error) };
  }
}

function checkReproduced(unit: UnitResult, again: RunResult): UnitResult {
  if (unit.verdict === 'nondeterminism') return unit;
  if (again.hash === unit.hash && again.verdict === unit.verdict) return unit;
  const difference =
    `the same plan gave ${unit.rule ?? unit.verdict} with hash ${unit.hash} in a worker, ` +
    `and then ${again.rule ?? again.verdict} with hash ${again.hash}`;
  return notReproduced(unit, again, difference);
}
