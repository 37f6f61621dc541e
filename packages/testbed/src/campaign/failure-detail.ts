import { setImmediate } from 'node:timers/promises';
import { messageOf } from '../../../codec/src/index.ts';
import { commandLine } from '../../../support/src/index.ts';
import type { BundledConfig } from '../config/locate.ts';
import type { Saved } from '../errands/failures.ts';
import type { Cause } from '../reporters/failure.ts';
import type { ScenarioSource } from './task.ts';
import type { TaskThread } from './task-thread.ts';
import type { Threads } from './threads.ts';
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
  file: string,
  unit: UnitResult,
  words: readonly string[],
): DetailedFailure {
  const replay = commandLine('run', file, '--seed', unit.seed, ...words);
  return { unit, story: [], folder: null, replay, picture: null, note: null };
}

/**
 * Number of failures that get a run folder and a list of events, unless there are more findings.
 */
export const DETAILED_FAILURES = 10;

/** Writes the run folders of one campaign, each of them once. No method throws. */
export class FailureSaver {
  readonly #sourceOf: (unit: number) => ScenarioSource;
  readonly #out: string;
  readonly #config: BundledConfig;
  readonly #threads: Threads;
  readonly #saved = new Map<number, Saved>();
  #latest: Promise<unknown> = Promise.resolve();

  constructor(
    sourceOf: (unit: number) => ScenarioSource,
    out: string,
    { bundle, words }: BundledConfig,
    threads: Threads,
  ) {
    this.#sourceOf = sourceOf;
    this.#out = out;
    this.#config = { bundle, words };
    this.#threads = threads;
  }

  /**
   * Saves a failure in an idle thread while the campaign continues. Returns the command that
   * replays it, or null. Calls are serialised, so that failures are printed in the order of their
   * arrival.
   */
  saveNow(unit: UnitResult, thread: TaskThread): Promise<string | null> {
    const replay = this.#latest
      .then(async () => (canRunAgain(unit) ? (await this.#save(unit, thread)).replay : null))
      // `detail` tries again, and reports the error.
      .catch(() => null);
    this.#latest = replay;
    return replay;
  }

  /**
   * Saves and explains the first failure of each finding. Then saves further failures, earliest
   * first, as long as `hasTime` allows. Once `signal` is aborted, it only lists the rest.
   */
  async detail(
    units: readonly UnitResult[],
    hasTime: () => boolean,
    signal?: AbortSignal,
  ): Promise<DetailedFailure[]> {
    const firsts = byFinding(units, (unit) => unit)
      .slice(0, MAX_SAVED_FINDINGS)
      .map(([first]) => first);
    const detailed = new Map<UnitResult, DetailedFailure>();
    for (const unit of firsts) {
      if (await isAborted(signal)) break;
      detailed.set(unit, await this.#detailOf(unit, true));
    }
    for (const unit of units) {
      if (detailed.has(unit)) continue;
      if (detailed.size >= DETAILED_FAILURES || !hasTime() || (await isAborted(signal))) break;
      detailed.set(unit, await this.#detailOf(unit, false));
    }
    return units.map((unit) => detailed.get(unit) ?? this.#list(unit));
  }

  #list(unit: UnitResult): DetailedFailure {
    const listed = listFailure(this.#sourceOf(unit.unit).file, unit, this.#config.words);
    const saved = this.#saved.get(unit.unit);
    return saved === undefined ? listed : { ...listed, folder: saved.folder, replay: saved.replay };
  }

  async #save(unit: UnitResult, thread?: TaskThread): Promise<Saved> {
    const failed = { ...this.#config, unit, source: this.#sourceOf(unit.unit), out: this.#out };
    const saved = this.#saved.get(unit.unit) ?? (await this.#threads.ask('save', failed, thread));
    this.#saved.set(unit.unit, saved);
    return saved;
  }

  async #detailOf(unit: UnitResult, isFirst: boolean): Promise<DetailedFailure> {
    const plain = this.#list(unit);
    if (!canRunAgain(unit)) return plain;

    try {
      const saved = await this.#save(unit);
      const { result, story, folder, replay } = saved;
      const {
        picture,
        diagnosis: found,
        test = null,
      } = isFirst
        ? await this.#threads.ask('explain', { ...this.#config, ...saved })
        : { picture: commandLine('report', folder, ...this.#config.words) };

      const checked = checkReproduced(unit, result);
      const diagnosis = found && checked !== unit ? unrepeatable(found) : found;
      return { ...plain, unit: checked, story, folder, replay, picture, diagnosis, test };
    } catch (error) {
      // An error here must not hide the failure.
      return { ...plain, note: messageOf(error) };
    }
  }
}

/** A run of programs blocks this thread, so a signal is only handled when the event loop turns. */
async function isAborted(signal: AbortSignal | undefined): Promise<boolean> {
  // The first turn may already be past the phase in which Node polls for signals.
  await setImmediate();
  await setImmediate();
  return signal?.aborted === true;
}

/** A run that crashed or hung its worker would do so again, this time without a watchdog. */
const canRunAgain = ({ verdict }: UnitResult): boolean =>
  verdict !== 'error' && verdict !== 'unfinished';

const UNREPEATABLE =
  'The same seed gave a different run the second time, so something keeps its value from run to run, such as a module-level variable.';

function unrepeatable(cause: Cause): Cause {
  return { ...cause, details: [...cause.details, UNREPEATABLE] };
}

function checkReproduced(unit: UnitResult, again: Saved['result']): UnitResult {
  if (again.unrepeatable !== undefined) return withUnrepeatableServer(unit, again);
  if (unit.verdict === 'nondeterminism') return unit;
  if (again.hash === unit.hash && again.verdict === unit.verdict) return unit;
  const difference =
    `the same plan gave ${unit.rule ?? unit.verdict} with hash ${unit.hash} in a worker, ` +
    `and then ${again.rule ?? again.verdict} with hash ${again.hash}`;
  return notReproduced(unit, again, difference);
}
