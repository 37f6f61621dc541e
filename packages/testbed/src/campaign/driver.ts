/** Runs a campaign: tracks elapsed time, and executes the decisions of scheduler.ts on workers. */
import type { CampaignOptions, CampaignResult } from './campaign.ts';
import { CampaignWorker } from './campaign-worker.ts';
import type { Outline } from './outline.ts';
import { type Job, Scheduler, type SchedulerAction, type SchedulerEvent } from './scheduler.ts';
import type { CampaignTask, ParsedWork } from './task.ts';
import type { Threads } from './threads.ts';
import { isFailure, type UnitResult } from './unit.ts';
import { seedOf } from './unit-numbers.ts';
import { UnitWatch } from './watch.ts';

const TICK_MILLISECONDS = 50;
/** A failure without a cluster may depend on what differs in one, such as the ids of sessions. */
const MAX_FALSE_ALARMS = 3;

export class Driver {
  readonly #began = performance.now();
  readonly #options: CampaignOptions;
  readonly #work: ParsedWork;
  readonly #soloSeeds: readonly string[];
  readonly #knownAlone: UnitResult[] = [];
  readonly #scheduler: Scheduler;
  readonly #watch: UnitWatch;
  readonly #threads: Threads;
  readonly #workers: CampaignWorker[] = [];
  /** These resolve or reject the promise that `run` awaits. */
  #stop = (): void => {};
  #fail = (_error: unknown): void => {};

  constructor(options: CampaignOptions, outline: Outline, threads: Threads) {
    const { scenarios, guide, maxFailures = Infinity, savedFailures = 0 } = options;
    const { work, hasSearch, preliminary, hasHandlers, estimates } = outline;
    this.#options = options;
    this.#work = work;
    this.#soloSeeds = outline.soloSeeds;
    this.#scheduler = new Scheduler({
      ...options,
      scenarios: scenarios.length,
      maxFailures,
      savedFailures,
      keepsOrder: guide !== undefined || hasSearch,
      preliminary,
      estimateOf: (unit) => estimates.get(unit) ?? { cost: 0, classes: 0 },
    });
    this.#watch = new UnitWatch({
      ...options,
      hasHandlers,
      isOver: () =>
        this.#scheduler.isOutOfTime &&
        this.#scheduler.ledger.tally.units >= ((options.minSeeds ?? 1) - 1) * scenarios.length,
    });
    this.#threads = threads;
  }

  /** Runs the campaign. Threads that are idle when it ends are left open. */
  async run(): Promise<CampaignResult> {
    const { signal, seeds, scenarios } = this.#options;
    const tick = (): void => this.#send({ type: 'tick', seemsToHang: this.#watch.hasSuspect });
    const interrupt = (): void => this.#send({ type: 'interrupt' });
    let clock: NodeJS.Timeout | undefined;
    try {
      clock = setInterval(tick, TICK_MILLISECONDS);
      await new Promise<void>((resolve, reject) => {
        [this.#stop, this.#fail] = [resolve, reject];
        signal.addEventListener('abort', interrupt);
        if (signal.aborted) interrupt();
        tick();
      });
    } finally {
      signal.removeEventListener('abort', interrupt);
      clearInterval(clock);
      this.#watch.close();
      await Promise.all(this.#workers.map((worker) => worker.close()));
    }

    const { ledger, withoutFaults, isFutile, workers } = this.#scheduler;
    // If a seed has failed, the run without faults would most likely only repeat its finding.
    if (withoutFaults && isFailure(withoutFaults) && ledger.totals.failed === 0)
      ledger.fail(withoutFaults);
    return {
      tally: ledger.tally,
      seeds: { first: seeds.first, last: ledger.counted / scenarios.length - 1 },
      beyond: ledger.beyond,
      uncounted: ledger.uncounted,
      uncountedReasons: ledger.uncountedReasons,
      ...(withoutFaults && { withoutFaults }),
      knownAlone: this.#knownAlone,
      isFutile,
      interrupted: signal.aborted,
      wallSeconds: this.#elapsed() / 1000,
      workers,
    };
  }

  #elapsed(): number {
    return performance.now() - this.#began;
  }

  #send(event: SchedulerEvent): void {
    const actions = this.#scheduler.step(event, this.#elapsed());
    for (let index = this.#workers.length; index < this.#scheduler.workers; index += 1)
      this.#workers.push(new CampaignWorker(this.#threads.at(index), this.#work, this.#watch));
    for (const action of actions) this.#perform(action);
  }

  #perform(action: SchedulerAction): void {
    const { guide, onBroken, onFirstFailure, onProgress, onSeed } = this.#options;
    switch (action.type) {
      case 'run':
        this.#runJob(action.worker, action.job).catch(this.#fail);
        break;
      case 'broken':
        onBroken?.(action.result);
        break;
      case 'first failure':
        this.#workers[action.worker]!.lend((thread) =>
          onFirstFailure?.(action.result, thread),
        ).catch(this.#fail);
        break;
      case 'finished':
        guide?.take?.(action.result, action.coverage);
        break;
      case 'seed':
        onSeed?.(action.seed, action.results);
        break;
      case 'progress':
        onProgress({ ...action.totals, wallSeconds: this.#elapsed() / 1000 });
        break;
      case 'stop':
        this.#stop();
    }
  }

  async #runJob(index: number, job: Job): Promise<void> {
    const worker = this.#workers[index]!;
    const result = await (job.kind === 'alone'
      ? this.#searchAlone(worker, job.unit)
      : worker.run(this.#taskOf(job)));
    if (worker.isClosed) return;
    this.#send({ type: 'done', worker: index, result, milliseconds: worker.milliseconds });
  }

  /** Returns the first failure. Each seed is a task of its own, so that a hang names its seed. */
  async #searchAlone(worker: CampaignWorker, unit: number): Promise<UnitResult | null> {
    let falseAlarms = 0;
    for (const seed of this.#soloSeeds) {
      const result = await worker.run({ unit, seed, isAlone: true });
      if (result === null) continue;
      if (isFailure(result)) return result;
      if (result.verdict === 'known') this.#knownAlone.push(result);
      else falseAlarms += 1;
      if (falseAlarms === MAX_FALSE_ALARMS) break;
    }
    return null;
  }

  #taskOf(job: Job): CampaignTask {
    const { unit } = job;
    if (job.kind === 'second run') return { unit, seed: job.first.seed, first: job.first };
    const seed = seedOf(this.#work, unit);
    if (job.kind === 'without faults') return { unit, seed, isWithoutFaults: true };
    return { unit, seed: this.#options.guide?.seedOf(unit) ?? seed };
  }
}
