/**
 * Reruns a failure in this process before it is reported, to record its events and its run folder.
 * If it does not fail in the same way, it is reported as nondeterministic.
 */

import { type Plan, type RunResult, scenarioToPlan } from 'seedraft/sim';
import { withCalls, withFound } from '#simulator';
import { commandLine, shownPath } from '#support/shell';
import { planOptions, systemOf } from '../config/define.ts';
import type { ActiveConfig } from '../config/load.ts';
import type { RemotePrograms } from '../programs/remote.ts';
import { recordFailure } from '../report/record-run.ts';
import { drawFailure } from '../report/write.ts';
import type { Cause } from '../reporters/failure.ts';
import { runWithStory } from '../reporters/recent-events.ts';
import { testToKeep } from '../reporters/search.ts';
import { writeRunFolder } from '../run-folder/write.ts';
import { loadScenario } from '../scenarios.ts';
import type { ScenarioSource } from './task.ts';
import {
  byFinding,
  MAX_SAVED_FINDINGS,
  notReproduced,
  type UnitResult,
  withUnrepeatableServer,
} from './unit.ts';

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
  /** The diagnosed cause. Only the first failure of each finding is diagnosed. */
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

/**
 * Number of failures that get a run folder and a list of events, unless there are more findings.
 */
export const DETAILED_FAILURES = 10;

interface Saved {
  readonly plan: Plan;
  readonly result: RunResult;
  readonly story: readonly string[];
  readonly folder: string;
}

/** Writes the run folders of one campaign, each of them once. No method throws. */
export class FailureSaver {
  readonly #sourceOf: (unit: number) => ScenarioSource;
  readonly #out: string;
  readonly #activeConfig: ActiveConfig;
  readonly #saved = new Map<number, Saved>();
  /** A second thread for saving failed runs of programs, since the campaign occupies the first. */
  readonly #spare: RemotePrograms | undefined;

  constructor(sourceOf: (unit: number) => ScenarioSource, out: string, activeConfig: ActiveConfig) {
    this.#sourceOf = sourceOf;
    this.#out = out;
    this.#activeConfig = activeConfig;
    this.#spare = (activeConfig.bundle?.attachments as RemotePrograms | undefined)?.withOwnThread();
  }

  /** Saves a failure while the campaign goes on. Returns the command that replays it, or null. */
  saveNow(unit: UnitResult): string | null {
    try {
      return canRunAgain(unit) ? this.#replayOf(this.#save(unit, this.#spare)) : null;
    } catch {
      // `detail` tries again, and reports the error.
      return null;
    }
  }

  async close(): Promise<void> {
    await this.#spare?.close();
  }

  /**
   * Saves and explains the first failure of each finding. Then saves further failures, earliest
   * first, as long as `hasTime` allows.
   */
  detail(units: readonly UnitResult[], hasTime: () => boolean): DetailedFailure[] {
    const firsts = byFinding(units, (unit) => unit)
      .slice(0, MAX_SAVED_FINDINGS)
      .map(([first]) => first);
    const detailed = new Map(firsts.map((unit) => [unit, this.#detailOf(unit, true)]));
    for (const unit of units) {
      if (detailed.has(unit)) continue;
      if (detailed.size >= DETAILED_FAILURES || !hasTime()) break;
      detailed.set(unit, this.#detailOf(unit, false));
    }
    return units.map((unit) => detailed.get(unit) ?? this.#list(unit));
  }

  #list(unit: UnitResult): DetailedFailure {
    return listFailure(this.#sourceOf(unit.unit), unit, this.#activeConfig);
  }

  #replayOf({ folder }: Saved): string {
    return commandLine('replay', folder, ...this.#activeConfig.words);
  }

  #save(unit: UnitResult, programs?: RemotePrograms): Saved {
    const known = this.#saved.get(unit.unit);
    if (known !== undefined) return known;

    const { config, bundle: own } = this.#activeConfig;
    const source = this.#sourceOf(unit.unit);
    const drawn = scenarioToPlan(loadScenario(source), unit.seed, planOptions(config));
    const given = withCalls(drawn, unit);
    const { result, story } = runWithStory(given, programs ?? systemOf(config));
    const plan = withFound(given, result);
    const bundle = programs ? { ...own!, attachments: programs } : own;
    const folder = writeRunFolder(this.#out, { source: source.file, plan, result, bundle });
    const saved = { plan, result, story, folder: shownPath(folder) };
    this.#saved.set(unit.unit, saved);
    return saved;
  }

  #detailOf(unit: UnitResult, isFirst: boolean): DetailedFailure {
    const plain = this.#list(unit);
    if (!canRunAgain(unit)) return plain;

    try {
      const { config, bundle, words } = this.#activeConfig;
      const saved = this.#save(unit);
      const { plan, result, story, folder } = saved;
      const [own, replay] = [systemOf(config), this.#replayOf(saved)];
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
      // An error here must not hide the failure.
      return { ...plain, note: error instanceof Error ? error.message : String(error) };
    }
  }
}

/** A run that crashed or hung its worker would do the same to this process. */
const canRunAgain = ({ verdict }: UnitResult): boolean =>
  verdict !== 'error' && verdict !== 'unfinished';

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
