/**
 * The machine of a simulated member with tables. It is the production machine, extended to tell the
 * reference what it evaluates, applies and answers. Each log entry carries a number by which the
 * reference finds the entry's evaluation.
 */

import {
  BrokenRule,
  type ClockReading,
  type DatedTimers,
  firstExecution,
  type HostedMachine,
  type MachineHost,
  msg,
  type RanStep,
} from '../../../../../sim/src/index.ts';
import {
  type Answer,
  type Call,
  type EffectsRequest,
  type EntryWithSteps,
  encodeAnswer,
  isCall,
  type Outcome,
  type Request,
  TableMachine,
  type Task,
  TIME_IS_OVER,
  TUNING,
  UNSUPERVISED,
} from '../../../../machine/src/index.ts';
import type { Evaluation, Row } from '../../../../replica/src/index.ts';
import { effectLabel, showEffect } from '../view.ts';
import { EMPTY_READ } from '../workload.ts';
import { abandonmentIn } from './abandonment.ts';
import { DueWork } from './due-work.ts';
import type { Effects, Place } from './effects.ts';
import type { Ran } from './judge.ts';
import type { LiveResults } from './live-results.ts';
import type { QueryReadings } from './query-readings.ts';
import type { TableReference } from './reference.ts';
import { wrongRow } from './rows-audit.ts';
import { clocksAt, withReading } from './seeded.ts';
import { SlowHandlers, type SlowTasks } from './slow-handlers.ts';
import { Subscribers } from './subscribers.ts';
import { checkUniqueIndexes } from './unique-indexes.ts';
import { NO_CONDITIONS, type Version } from './version.ts';

const NUMBER_BYTES = 8;
/** A leader's longest delay before it retries a timer that lacked an index or failed, in ms. */
const RETRY = { index: 1_000, failure: 60_000 };

const NOTHING = { answer: encodeAnswer(null), readsTime: false };
const RESUME: EffectsRequest = { effects: ['resume'] };

interface Parts {
  readonly reference: TableReference;
  readonly effects: Effects;
  readonly results: LiveResults;
  readonly readings: QueryReadings;
  readonly isWithoutSkew: boolean;
  /** Counts the tasks, on all members, that a fault has slowed down. */
  readonly slowTasks: SlowTasks;
}

const CHECK_OF_FIELDS: Task = { kind: 'catalog', name: '', time: 0, mode: 'read', run() {} };

export class TableMember extends TableMachine implements DatedTimers, HostedMachine {
  readonly #reference: TableReference;
  readonly #effects: Effects;
  readonly #subscribers: Subscribers;
  readonly #due: DueWork;
  /** The keys of the effects whose runs have returned on this member since its start. */
  readonly #returnedEffects = new Set<string>();
  readonly #readings: QueryReadings;
  readonly #isWithoutSkew: boolean;
  /** `connect` sets this before the machine takes any step. */
  #host!: MachineHost;
  #slow: SlowHandlers | undefined;
  readonly #slowTasks: Parts['slowTasks'];
  #isResuming = false;
  #hasWoken = false;
  readonly #version: Version;
  /** The tasks of the running evaluation or query. */
  readonly #ran = new Map<Task, Ran>();
  #maxBytes = Infinity;
  /** Until this date, due timers may be waiting for a retry. */
  #retriesUntil = -Infinity;

  constructor(
    { reference, effects, results, readings, isWithoutSkew, slowTasks }: Parts,
    version: Version,
  ) {
    super(version.spec, version.spec.state(), version.tuning);
    this.#reference = reference;
    this.#effects = effects;
    this.#version = version;
    this.#readings = readings;
    this.#isWithoutSkew = isWithoutSkew;
    this.#slowTasks = slowTasks;
    const { liveReads, allLiveReads, fewLiveReads } = version.tuning;
    this.#subscribers = new Subscribers({
      // No run reaches the real limit of all read sets together.
      maxExactReads:
        allLiveReads < TUNING.allLiveReads ? Math.min(liveReads, fewLiveReads) : liveReads,
      name: () => this.#host.name,
      resultAt: (index, call, sent) => results.at(index, version, call, sent, this.#changedIndexes),
      suspect: () => this.#checkQueries(),
    });
    this.#due = new DueWork(this.evaluation, effects);
    this.effects.perform = (run, done) => {
      if (this.#returnedEffects.has(run.key))
        throw new BrokenRule(
          'S30.result',
          msg`${this.#host} runs ${showEffect(run)}, again, although its own earlier run has returned`,
        );
      const abort = effects.perform(run, this.#place, (ending) => {
        if ('result' in ending) this.#returnedEffects.add(run.key);
        done(ending);
      });
      this.#due.started(run.key);
      return () => {
        abort();
        this.#due.active.delete(run.key);
      };
    };
    this.executor.around = (task, run) =>
      this.#slow?.around(task, () => this.#around(task, run)) ?? this.#around(task, run);

    const { evaluate, query, write, dateOf, conflict, live, effects: runner } = this.evaluation;
    const checked: Partial<Evaluation> = {
      evaluate: (proposals, context) => {
        this.#maxBytes = context.maxBytes - NUMBER_BYTES;
        const isRestored =
          context.isRestored === true || (version.spec.effects.size > 0 && effects.seemsRestored);
        const evaluated = evaluate(proposals, { ...context, maxBytes: this.#maxBytes, isRestored });
        const entries = evaluated.entries.map((entry) => this.#numbered(entry as EntryWithSteps));
        this.#ran.clear();
        return { ...evaluated, entries };
      },
      query: (waiting, budget) => {
        this.#maxBytes = Infinity;
        const isEmpty = waiting.map((one) => (one.query as Request)[0] === EMPTY_READ.f);
        const answered = query(
          waiting.filter((_, at) => !isEmpty[at]),
          budget,
        ).values();
        this.#checkQueries();
        this.#ran.clear();
        return isEmpty.map((is) => (is ? NOTHING : answered.next().value!));
      },
      write: (numbered, index) => {
        const [number, change] = numbered as [number, unknown];
        reference.follow(number, change, index, this.#host);
        write(change, index);
        effects.checkAborts(this.#place);
        if (live.size === 0) return;
        this.#subscribers.written(change as unknown[]);
        if (!live.isDue(index)) this.#subscribers.settle(index);
      },
      dateOf: (numbered) => dateOf((numbered as [number, unknown])[1]),
      // A member with a conflict runs no task that could fail, and would only seem to be stuck.
      conflict: () => {
        const found = conflict();
        if (found !== null && !version.isEarlier)
          reference.judge.checkFailure(version, CHECK_OF_FIELDS, {
            kind: 'error',
            thrown: new TypeError(found),
          });
        return found;
      },
      effects: {
        ...runner,
        hold: (isHeld) => {
          this.#due.isHeld = isHeld;
          runner.hold(isHeld);
        },
        start: (date) => {
          runner.start(date);
          this.#resumeLater();
        },
      },
    };
    Object.assign(this.evaluation, checked);
    const runLive = live.run.bind(live);
    live.run = (index, budget) => this.#runLive(index, () => runLive(index, budget));
  }

  connect(host: MachineHost): void {
    this.#host = host;
    this.#slow = host.time && new SlowHandlers(host.name, host.time, this.#slowTasks);
    this.evaluation.supervise({
      ...UNSUPERVISED,
      ...this.#slow?.supervisor,
      wake: () => {
        this.#hasWoken = true;
        host.wake();
      },
      propose: (command, done) => {
        if (isCall(command)) this.#checkDelivery(command);
        this.#due.proposed(command);
        host.propose(command, (answer) => {
          this.#due.answered(command, answer);
          done(answer);
        });
      },
    });
  }

  #checkDelivery({ call, effect }: Call): void {
    if (!this.#returnedEffects.has(effect!) || abandonmentIn(call) === null) return;
    if (this.#effects.mayLoseResult(effect!)) return;
    throw new BrokenRule(
      'S30.abandon',
      msg`${this.#host} abandons the effect ${effectLabel(effect!)}, although its own run has returned`,
    );
  }

  runnable(index: number, servesQueries: boolean): string | null {
    const { live, dryRun } = this.evaluation;
    if (dryRun()?.hasWork) return 'the dry run';
    if (live.size === 0 || !servesQueries) return null;
    if (live.isDue(index)) return 'a live query';
    this.#subscribers.settle(index);
    return null;
  }

  mayEvaluate(isIdle: boolean): boolean {
    const { indexes, maxPendingBytes } = this.evaluation;
    if (!isIdle && maxPendingBytes < TUNING.pendingBytes) return false;
    return indexes.check()?.isUrgent === false && indexes.droppedBy(indexes.declared).length === 0;
  }

  isFinishingEffects(): boolean {
    return this.#due.isHeld && this.effects.areRunning;
  }

  runnableAsLeader(mayTick: boolean): string | null {
    return this.#due.runnable(this.#place, this.#reference.headAt(this.rows.head.index), mayTick);
  }

  auditCaches(onDisk?: ReadonlyMap<string, Row>): string | null {
    return wrongRow(this.auditRows(onDisk), this.#reference.headAt(this.rows.head.index).rows);
  }

  get #place(): Place {
    const { index, date } = this.rows.head;
    return { host: this.#host, version: this.#version, index, date };
  }

  get #changedIndexes(): ReadonlySet<string> {
    const dryRun = this.evaluation.dryRun() as { changedIndexes: ReadonlySet<string> } | null;
    return dryRun ? new Set(dryRun.changedIndexes) : NO_CONDITIONS.changedIndexes;
  }

  /** Simulates an operator who notices that effects are paused, and resumes them. */
  #resumeLater(): void {
    if (this.#isResuming || !this.#effects.isPausedAt(this.rows.head.index)) return;
    this.#isResuming = true;
    this.#host.after(this.#effects.pauseLength, () =>
      this.#host.propose(RESUME, () => {
        this.#isResuming = false;
        this.#resumeLater();
      }),
    );
  }

  override watch(
    query: unknown,
    notify: (index: number, answer: Answer) => void,
  ): (() => void) | null {
    if (!isCall(query)) return null;
    const { sends, end } = this.#subscribers.add(query as Call & { after: number });
    this.#hasWoken = false;
    const stop = super.watch(query, (index, answer) => {
      sends(answer);
      notify(index, answer);
    })!;
    // A watch is no input of the replica, so a real member sets its timer only if it is told to.
    if (!this.#hasWoken)
      throw new BrokenRule('S23.wake-up', msg`${this.#host} sets no timer for a new live query`);
    return () => {
      end();
      stop();
    };
  }

  #runLive(index: number, run: () => number): number {
    this.#maxBytes = Infinity;
    this.#subscribers.beforeRun();
    const milliseconds = run();
    if ([...this.#ran.values()].some(({ outcome }) => outcome.failure)) this.#checkQueries();
    this.#subscribers.afterRun(index, [...this.#ran.keys()]);
    if (!this.evaluation.live.isDue(index)) this.#subscribers.settle(index);
    this.#ran.clear();
    return milliseconds;
  }

  #checkQueries(): void {
    for (const ran of this.#ran.values())
      this.#reference.checkQuery(this.#version, ran, this.rows.head.index);
  }

  /** Describes the timers and commands of an entry, for display. */
  ranAt(index: number): RanStep[] {
    return this.#reference.ranAt(index);
  }

  /** The rows as they are stored. They come from the reference, so that no disk is read. */
  get state(): object {
    return this.#reference.stateAt(this.rows.head.index);
  }

  inspect(read: (state: object) => void): void {
    const { index, date } = this.rows.head;
    this.#version.read('settled()', this.#reference.headAt(index).rows, date, read);
  }

  untilFarDeadline(): number {
    return this.#reference.untilFarDeadline();
  }

  #readClocks(task: Task): ClockReading {
    if (!this.#isWithoutSkew) return this.#host.readClocks!();
    // Do not read `task.time` for a query. The member would notice the access, and treat the query
    // as one whose answer depends on the time.
    return clocksAt(task.kind === 'query' ? this.rows.head.date : task.time);
  }

  #around(task: Task, run: () => Outcome): Outcome {
    const reference = this.#reference;
    const drawn = reference.seedOf(task, this.rows.head.index);
    let reading: ClockReading | undefined;
    const clocks = (): ClockReading => {
      reading ??= this.#readClocks(task);
      return reading;
    };
    const outcome = reference.judge.guarded(task, () =>
      firstExecution(() => this.#version.around(task, drawn, run, { clocks }), this.#host?.name),
    );
    if (outcome.failure?.thrown === TIME_IS_OVER) return outcome;
    if (task.kind === 'dry run') {
      const check = this.evaluation.indexes.check();
      if (check !== null && (check.edited.size > 0 || outcome.failure !== null))
        reference.checkIndexes(this.#version, this.rows.head.index);
      if (check === null && outcome.failure !== null)
        reference.judge.checkFailure(this.#version, task, outcome.failure);
      return outcome;
    }
    if (task.kind === 'catalog' && task.name === '')
      checkUniqueIndexes(this.#host, this.rows, outcome.writes);

    if (reading && task.kind === 'query')
      this.#readings.add(task, this.rows.head.index, outcome, reading);
    const seed = withReading(drawn, reading);
    const changedIndexes = this.#changedIndexes;
    this.#ran.set(task, {
      task,
      outcome,
      seed,
      maxBytes: this.#maxBytes,
      changedIndexes,
    });
    if (outcome.failure !== null && (task.kind === 'timer' || task.kind === 'deadline')) {
      const wait = outcome.failure.kind === 'index not built' ? RETRY.index : RETRY.failure;
      this.#retriesUntil = Math.max(this.#retriesUntil, task.time + wait);
    }
    return outcome;
  }

  #numbered(entry: EntryWithSteps): EntryWithSteps {
    this.#due.evaluated(entry);
    const [date] = entry.change as [number];
    this.#slowTasks.badRows.checkSoundRows(this.#host.name, entry);
    if (entry.steps.some(({ task }) => this.#slowTasks.badRows.has(task)))
      this.#retriesUntil = date + RETRY.failure;
    const number = this.#reference.evaluated({
      version: this.#version,
      steps: entry.steps.map(({ task, outcome }) => ({
        ran: this.#ran.get(task) ?? { ...NO_CONDITIONS, task, outcome: outcome!, hadNoTime: true },
        kept: outcome!,
      })),
      results: entry.results as Answer[],
      date,
      isBehind: entry.isBehind || date <= this.#retriesUntil,
    });
    return { ...entry, change: [number, entry.change] };
  }
}
