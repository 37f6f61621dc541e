/**
 * Decides which worker runs what, and when a campaign ends. It is pure: events go in, with the time
 * at which they occurred, and actions come out. driver.ts drives it; README.md has the rules.
 */
import type { Coverage } from './coverage.ts';
import { workersRepaid } from './growth.ts';
import { CampaignLedger, type CompleteSeed, type Totals } from './ledger.ts';
import { type Estimate, UnitOrder } from './order.ts';
import { type SeedRange, seedsIn } from './seeds.ts';
import {
  ENDLESS,
  isFailure,
  isFoundBySearch,
  kindOf,
  MAX_SAVED_FINDINGS,
  type MeasuredResult,
  type UnitResult,
} from './unit.ts';
import { FAILS_WITHOUT_FAULTS, haveMostlyFailed } from './untested.ts';

export interface SchedulerSettings {
  readonly seeds: SeedRange;
  readonly scenarios: number;
  readonly workers: number;
  /** A worker's start-up time. If set, workers are added only if they save more than they cost. */
  readonly startMilliseconds?: number;
  readonly forMilliseconds: number;
  /** This many seeds are completed even after the time limit, unless a run fails. Default 1. */
  readonly minSeeds?: number;
  readonly maxFailures: number;
  /** The number of failures that the caller runs again within the time limit, to save them. */
  readonly savedFailures: number;
  /** A finding of a search ends the campaign, since most seeds would only find it again. */
  readonly endsWithSearch?: boolean;
  /**
   * Units start in the order of their numbers: a guide chooses their seeds, or they have a search.
   */
  readonly keepsOrder: boolean;
  /** A job that comes before any result is reported. */
  readonly preliminary: Preliminary | null;
  readonly estimateOf: (unit: number) => Estimate;
}

/** Programs run once without faults, and a machine without tables is searched alone. */
export interface Preliminary {
  readonly kind: 'without faults' | 'alone';
  readonly unit: number;
}

export type Job =
  | Preliminary
  | { readonly kind: 'first run'; readonly unit: number }
  | {
      readonly kind: 'second run';
      readonly unit: number;
      readonly first: UnitResult;
      readonly coverage: Coverage | undefined;
    };

/** A worker has done its job. Only a preliminary job may have no result. */
interface JobDone {
  readonly type: 'done';
  readonly worker: number;
  readonly result: MeasuredResult | null;
  readonly milliseconds: number;
}

export type SchedulerEvent =
  | JobDone
  /** Time has passed. The first tick starts the campaign. */
  | { readonly type: 'tick'; readonly seemsToHang: boolean }
  | { readonly type: 'interrupt' };

export type SchedulerAction =
  | { readonly type: 'run'; readonly worker: number; readonly job: Job }
  | { readonly type: 'broken'; readonly result: UnitResult }
  /** Emitted before the worker's next job, so that the worker is free to save the failure. */
  | { readonly type: 'first failure'; readonly result: UnitResult; readonly worker: number }
  /** The final result of a unit: after its second run, if it has one. */
  | {
      readonly type: 'finished';
      readonly result: UnitResult;
      readonly coverage: Coverage | undefined;
    }
  | ({ readonly type: 'seed' } & CompleteSeed)
  | { readonly type: 'progress'; readonly totals: Totals }
  /** The last action. Jobs under way are abandoned. */
  | { readonly type: 'stop' };

interface WorkerState {
  job: Job | null;
  /** The unit of its latest first run. */
  latest: number | null;
  /** Oldest first. */
  readonly secondRuns: Job[];
}

/** Cheap runs go first for at most this share of the time, so that long ones get their turn. */
const OPENING_SHARE = 0.2;
/** Each scenario runs twice for one seed in this many. */
const TWICE_EVERY = 32;
/**
 * Saving a failure takes this many times as long as the run did, because saving reloads the user's
 * code, repeats the run, and records its events.
 */
const SAVING_FACTOR = 2;
/** The first one is also recorded, explained and drawn, by code that has not run before. */
const FIRST_SAVING_MILLISECONDS = 1_000;
/** Inconclusive runs that confirm that a service does not work. */
const FUTILE_RUNS = 4;
/** A later shard needs more, so that none gives up by chance where a single job would go on. */
const FUTILE_RUNS_LATER = 64;

const isBroken = ({ verdict }: UnitResult): boolean => verdict !== 'pass' && verdict !== 'known';

export class Scheduler {
  readonly ledger: CampaignLedger;
  withoutFaults: UnitResult | null = null;
  /** Whether the campaign gave up, since its programs do not work at all. */
  isFutile = false;

  readonly #settings: SchedulerSettings;
  readonly #first: number;
  readonly #order: UnitOrder;
  readonly #workers: WorkerState[] = [];
  /** The names of the findings whose first failure has been reported. */
  readonly #findings = new Set<string>();

  #phase: 'preliminary' | 'running' | 'stopped';
  /** Jobs that were done before the preliminary one. */
  readonly #postponed: JobDone[] = [];
  /** Units from here on are not needed. It only falls. */
  #limit: number;
  #elapsed = 0;
  #savingMilliseconds = 0;
  #seemsToHang = false;
  #isInterrupted = false;
  #actions: SchedulerAction[] = [];

  constructor(settings: SchedulerSettings) {
    const { seeds, scenarios, forMilliseconds, keepsOrder, estimateOf } = settings;
    const workers = Math.max(0, Math.min(settings.workers, seedsIn(seeds) * scenarios));
    this.#settings = settings;
    this.#first = seeds.first * scenarios;
    this.#limit = (seeds.last + 1) * scenarios;
    this.#phase = settings.preliminary === null ? 'running' : 'preliminary';
    this.#addWorkers(settings.startMilliseconds === undefined ? workers : Math.min(workers, 1));
    this.ledger = new CampaignLedger(this.#first, scenarios);

    // Under a time limit, a unit that is put off would keep all later seeds from being counted.
    const hasClosing = !keepsOrder && forMilliseconds === Infinity;
    const ending = hasClosing ? workers : 1;
    this.#order = new UnitOrder({ first: this.#first, scenarios, workers: ending, estimateOf });
  }

  /** The number of workers that get jobs. */
  get workers(): number {
    return this.#workers.length;
  }

  /** Whether the rest of the time is needed to save the failures. */
  get isOutOfTime(): boolean {
    return this.#elapsed + this.#savingMilliseconds >= this.#settings.forMilliseconds;
  }

  /** `elapsed` is the time since the campaign began, in ms. */
  step(event: SchedulerEvent, elapsed: number): SchedulerAction[] {
    this.#actions = [];
    this.#elapsed = elapsed;
    this.#handle(event);
    return this.#actions;
  }

  #handle(event: SchedulerEvent): void {
    if (this.#phase === 'stopped') return;
    if (event.type === 'tick') this.#seemsToHang = event.seemsToHang;
    if (event.type === 'interrupt') this.#isInterrupted = true;
    if (event.type === 'done') this.#takeResult(event);
    else this.#lowerLimit();

    if (!this.#isComplete()) this.#assignJobs();
    if (this.#isComplete() || this.#workers.every(({ job }) => job === null)) {
      this.#phase = 'stopped';
      this.#actions.push({ type: 'stop' });
    }

    const postponed = this.#phase === 'running' ? this.#postponed.shift() : undefined;
    if (postponed !== undefined) this.#handle(postponed);
  }

  // --- what runs next

  #addWorkers(total: number): void {
    while (this.#workers.length < total)
      this.#workers.push({ job: null, latest: null, secondRuns: [] });
  }

  #grow(): void {
    const { startMilliseconds: start, workers, forMilliseconds, maxFailures } = this.#settings;
    if (start === undefined || this.workers >= workers) return;
    const waiting = this.#order.countBelow(this.#limit);
    const repaid = workersRepaid({
      start,
      elapsed: this.#elapsed,
      timeLeft: forMilliseconds - this.#elapsed - this.#savingMilliseconds,
      finished: this.ledger.totals.units,
      failed: this.ledger.totals.failed,
      maxFailures,
      waiting,
      waitingOfFirstSeed: this.#order.countBelow(this.#endOfRequired()),
    });
    const busy = this.#workers.filter(({ job }) => job !== null).length;
    this.#addWorkers(Math.min(workers, repaid, busy + waiting));
  }

  #assignJobs(): void {
    this.#grow();
    if (this.#isOpeningOver()) this.#order.endOpening();
    for (const [index, worker] of this.#workers.entries()) {
      if (worker.job !== null) continue;
      const isPreliminary = index === 0 && this.#phase === 'preliminary';
      worker.job = isPreliminary ? this.#settings.preliminary : this.#nextJob(worker);
      if (worker.job !== null) this.#actions.push({ type: 'run', worker: index, job: worker.job });
    }
  }

  /** The opening looks for a first failure. */
  #isOpeningOver(): boolean {
    const doesNotWork = this.withoutFaults !== null && isBroken(this.withoutFaults);
    const hasFailed = doesNotWork || this.ledger.totals.failed > 0;
    return hasFailed || this.#settings.keepsOrder || this.#isPastOpeningTime();
  }

  #isPastOpeningTime(): boolean {
    return this.#elapsed >= OPENING_SHARE * this.#settings.forMilliseconds;
  }

  /**
   * A second run finds state that leaks from run to run, so it takes place on the same worker, and
   * after another unit. A short campaign has no time for that, since it must complete a seed.
   */
  #nextJob(worker: WorkerState): Job | null {
    const [due] = worker.secondRuns;
    const isShortOfTime = this.#isPastOpeningTime() && this.ledger.tally.units === 0;
    const isDueNow = due !== undefined && (due.unit !== worker.latest || isShortOfTime);
    const unit = isDueNow ? undefined : this.#order.take(this.#limit);
    if (unit !== undefined) {
      worker.latest = unit;
      return { kind: 'first run', unit };
    }
    return worker.secondRuns.shift() ?? null;
  }

  /** Spread over seeds and scenarios; the first unit of seed 1 is among them. */
  #runsTwice({ unit, verdict }: UnitResult): boolean {
    const { scenarios } = this.#settings;
    const [seed, scenario] = [Math.floor(unit / scenarios), unit % scenarios];
    const canDiffer = !['error', 'nondeterminism', 'unfinished'].includes(verdict);
    return canDiffer && (seed + 7 * scenario) % TWICE_EVERY === 1;
  }

  // --- what a result changes

  #takeResult(done: JobDone): void {
    const worker = this.#workers[done.worker]!;
    const job = worker.job!;
    if (this.#phase === 'preliminary' && job !== this.#settings.preliminary) {
      this.#postponed.push(done);
      return;
    }

    worker.job = null;
    if (job.kind === 'without faults') this.#afterRunWithoutFaults(done.result);
    else if (job.kind === 'alone') this.#afterSearchAlone(done.result);
    else if (job.kind === 'second run') this.#afterSecondRun(worker, done.result!, job.coverage);
    else this.#afterFirstRun(worker, done.result!, done.milliseconds);
  }

  #afterRunWithoutFaults(result: UnitResult | null): void {
    this.#phase = 'running';
    this.withoutFaults = result;
    // Each seed would take as long to hang.
    if (result?.culprit === ENDLESS) this.#endAt(result);
    // A hang or an error says nothing about whether the programs work.
    if (result === null || result.verdict === 'error' || result.verdict === 'unfinished') return;
    if (isBroken(result)) this.#actions.push({ type: 'broken', result });
  }

  #afterSearchAlone(failure: UnitResult | null): void {
    this.#phase = 'running';
    if (failure !== null) this.#endAt(failure);
  }

  #endAt(failure: UnitResult): void {
    this.ledger.fail(failure);
    this.#limit = this.#first;
  }

  #afterFirstRun(worker: WorkerState, measured: MeasuredResult, milliseconds: number): void {
    const { coverage, ...result } = measured;
    const { failed } = this.ledger.totals;
    if (isFailure(result) && failed < this.#settings.savedFailures) {
      if (failed === 0) this.#savingMilliseconds = FIRST_SAVING_MILLISECONDS;
      this.#savingMilliseconds += SAVING_FACTOR * milliseconds;
    }
    if (isFailure(result)) this.#fail(worker, result);
    if (this.#settings.endsWithSearch && isFailure(result) && isFoundBySearch(result))
      this.#limit = Math.min(this.#limit, this.#endOfSeed(result.unit));
    if (!this.#runsTwice(result)) this.#finish(result, coverage);
    else worker.secondRuns.push({ kind: 'second run', unit: result.unit, first: result, coverage });
  }

  #afterSecondRun(worker: WorkerState, result: UnitResult, coverage: Coverage | undefined): void {
    if (isFailure(result)) this.#fail(worker, result);
    this.#finish(result, coverage);
  }

  #fail(worker: WorkerState, result: UnitResult): void {
    const kind = kindOf(result);
    if (!this.#findings.has(kind) && this.#findings.size < MAX_SAVED_FINDINGS) {
      this.#findings.add(kind);
      this.#actions.push({ type: 'first failure', result, worker: this.#workers.indexOf(worker) });
    }
    this.ledger.fail(result);
  }

  #finish(ran: UnitResult, coverage: Coverage | undefined): void {
    // The run without faults is in no tally, so the units carry its result to a merge.
    const result = haveMostlyFailed(this.withoutFaults?.outcomes)
      ? { ...ran, parts: [...(ran.parts ?? []), FAILS_WITHOUT_FAULTS] }
      : ran;
    this.#actions.push({ type: 'finished', result, coverage });
    for (const seed of this.ledger.finish(result)) this.#actions.push({ type: 'seed', ...seed });
    this.#actions.push({ type: 'progress', totals: { ...this.ledger.totals } });
    this.#lowerLimit();
  }

  // --- when it ends

  #endOfSeed(unit: number): number {
    const { scenarios } = this.#settings;
    return unit - (unit % scenarios) + scenarios;
  }

  /** The end of the seeds that are completed whatever the time, unless a run has hung. */
  #endOfRequired(): number {
    const { minSeeds = 1, scenarios } = this.#settings;
    return this.#first + scenarios * (this.ledger.totals.failed > 0 ? 1 : minSeeds);
  }

  #lowerLimit(): void {
    const { maxFailures } = this.#settings;
    const { totals, tally, firstFailed, unfinished } = this.ledger;
    const lowerTo = (limit: number): void => {
      this.#limit = Math.min(this.#limit, limit);
    };

    if (this.#isInterrupted) lowerTo(this.#first);
    if (this.isOutOfTime) lowerTo(unfinished === null ? this.#endOfRequired() : this.#first);
    // The units before a failure still run, so that the first one reported is always the same.
    if (totals.failed >= maxFailures) lowerTo(this.#endOfSeed(firstFailed));
    // A state machine that hangs usually does so under many seeds, and each would block a worker.
    if (unfinished !== null) lowerTo(unfinished.unit);
    // More seeds tell nothing about a service that does not work at all.
    const isFirstShard = this.#settings.preliminary?.unit === this.#first;
    const enough = isFirstShard ? FUTILE_RUNS : FUTILE_RUNS_LATER;
    const isUndecided = tally.units >= enough && tally.inconclusive === tally.units;
    this.isFutile ||= isUndecided && this.withoutFaults?.verdict === 'inconclusive';
    if (this.isFutile) lowerTo(this.#first);
  }

  /** To abandon a run that seems to hang would turn a finding into a pass. */
  #isComplete(): boolean {
    const awaitsHang = this.#seemsToHang && this.ledger.totals.failed === 0 && !this.#isInterrupted;
    return this.ledger.contiguous >= this.#limit && !awaitsHang;
  }
}
