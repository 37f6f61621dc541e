/**
 * Repeats a failed run in this process and records everything: its story and its run folder. If it
 * does not fail in the same way, it is reported as not deterministic.
 */
import { type RunResult, run, scenarioToPlan } from 'seedraft/sim';
import { commandLine, shownPath } from '../../support/shell.ts';
import { ownOf, planOptions, systemOf } from '../config/define.ts';
import type { ConfigInForce } from '../config/load.ts';
import { drawFailure } from '../report/write.ts';
import { recordStory } from '../reporters/story.ts';
import { writeRunFolder } from '../run-folder/write.ts';
import { loadScenario } from '../scenarios.ts';
import type { ScenarioSource } from './task.ts';
import { notReproduced, type UnitResult } from './unit.ts';

export interface DetailedFailure {
  readonly unit: UnitResult;
  readonly story: readonly string[];
  /** Path for people; null if no folder was written. */
  readonly folder: string | null;
  /** The command that reproduces the failure. */
  readonly replay: string;
  /** The report page, or the command that creates it; null: neither. */
  readonly picture: string | null;
  /** Explains why there is no folder, or what is wrong with it. */
  readonly note: string | null;
  /** Path of the folder of the shrunk run; null or absent: there is none. */
  readonly shrunk?: string | null;
}

/** Only lists the failure, with the command that runs it again. */
export function listed(
  source: ScenarioSource,
  unit: UnitResult,
  { words }: ConfigInForce,
): DetailedFailure {
  const replay = commandLine('run', source.file, '--seed', unit.seed, ...words);
  return { unit, story: [], folder: null, replay, picture: null, note: null };
}

/** Never throws, since an error here must not hide the failure. */
export function detailed(
  source: ScenarioSource,
  unit: UnitResult,
  out: string,
  inForce: ConfigInForce,
): DetailedFailure {
  const plain = listed(source, unit, inForce);
  // A run that ended its worker, or never ended, would do the same here.
  if (unit.verdict === 'error' || unit.verdict === 'unfinished') return plain;
  try {
    const { config, bundle, words } = inForce;
    const plan = scenarioToPlan(loadScenario(source), unit.seed, planOptions(config));
    const told = recordStory();
    const record = { choices: true, history: true };
    const result = run(plan, { record, observers: told.observers, ...ownOf(config) });
    const folder = shownPath(writeRunFolder(out, { source: source.file, plan, result, bundle }));
    const replay = commandLine('replay', folder, ...words);
    const runs = [{ name: 'raw', plan, replay }] as const;
    const picture = drawFailure(folder, runs, result.events, systemOf(config), words);
    const story = told.lines();
    return { ...plain, unit: compared(unit, result), story, folder, replay, picture };
  } catch (error) {
    return { ...plain, note: error instanceof Error ? error.message : String(error) };
  }
}

function compared(unit: UnitResult, again: RunResult): UnitResult {
  if (unit.verdict === 'nondeterminism') return unit;
  if (again.hash === unit.hash && again.verdict === unit.verdict) return unit;
  const difference =
    `the same plan gave ${unit.rule ?? unit.verdict} with hash ${unit.hash} in a worker, ` +
    `and then ${again.rule ?? again.verdict} with hash ${again.hash}`;
  return notReproduced(unit, again, difference);
}
