/**
 * The reference checks the members of a run with tables against its own copy of the rows. When a
 * committed entry first takes effect, it repeats the leader's transactions with the same version,
 * date and seeds. It also repeats each query on the rows at the member's log index.
 *
 * Its judge reports to the checks. A failure that no definition could cause is a bug in seedraft,
 * and is thrown as a plain MachineError, which violates rule S22.
 */

import type { MachineHost, RanStep, RunSetting } from '../../../../../sim/src/index.ts';
import { firstFrom } from '../../../../basics/src/index.ts';
import {
  type Answer,
  answerOf,
  CATALOG,
  callTask,
  deadlineTask,
  isRequest,
  type Outcome,
  type Request,
  type Task,
} from '../../../../machine/src/index.ts';
import { MachineError } from '../../../../replica/src/index.ts';
import type { Checker } from '../checks/checker.ts';
import type { ReferenceStep } from '../checks/hooks.ts';
import { NEAR } from '../look-ahead.ts';
import type { Progress } from '../progress.ts';
import { cancelledBy } from './abandonment.ts';
import type { RunParts } from './application.ts';
import type { Effects } from './effects.ts';
import type { GuidedCalls } from './guided-calls.ts';
import { Judge, type Ran } from './judge.ts';
import type { Keys } from './keys.ts';
import type { HasNotRun } from './model.ts';
import { CommittedRows } from './rows.ts';
import { isSameBytes } from './same.ts';
import type { Seed, Seeds } from './seeded.ts';
import type { ListedRows } from './sorted-rows.ts';
import { discardsResult, effectsText, emittedBy } from './step-effects.ts';
import { checkSwitches } from './switches.ts';
import {
  countTask,
  hasNotCompleted,
  isBuiltIn,
  isDeferred,
  isHeldBack,
  named,
  taskText,
} from './tasks.ts';
import { requestKey, type Timeline } from './timeline.ts';
import { NO_CONDITIONS, type Version } from './version.ts';

/** An entry as its leader has evaluated it. */
interface Evaluated {
  readonly version: Version;
  /** `kept` is the outcome in the entry: a failure if the entry or the state had no room. */
  readonly steps: readonly { readonly ran: Ran; readonly kept: Outcome }[];
  readonly results: readonly Answer[];
  readonly date: number;
  readonly isBehind: boolean;
}

/** The rows after an entry that has taken effect. */
export interface Head {
  readonly index: number;
  readonly date: number;
  readonly position: number;
  readonly rows: ListedRows;
  readonly steps: Evaluated['steps'];
}

interface Parts extends RunParts {
  readonly seeds: Seeds;
  readonly timeline: Timeline;
  readonly effects: Effects;
  readonly keys: Keys;
  readonly guided: GuidedCalls;
  readonly latestDate: () => number;
  readonly hasNotRun: HasNotRun;
  readonly onApplied: RunSetting['onApplied'];
  readonly onQueried: RunSetting['onQueried'];
}

/**
 * Only this many timer runs per entry are checked one by one, since overdue timers can run hundreds
 * of times and an invariant may scan a table.
 */
const CHECKED_TIMER_RUNS = 20;
/** A clock jump may overshoot a deadline by this many ms, so that later timers become due too. */
const MAX_OVERSHOOT = 30_000;
/** The longest backoff of a timer that the manual allows, in ms. */
export const MAX_TIMER_RETRY = 60_000;
/** All methods throw MachineFailure when a check fails. */
export class TableReference {
  readonly judge: Judge;
  readonly #parts: Parts;
  readonly #checker: Checker;
  readonly #rows = new CommittedRows();
  readonly #evaluated: Evaluated[] = [];
  readonly #heads: Head[] = [{ index: 0, date: 0, position: 0, rows: this.#rows.at(), steps: [] }];
  #last: { readonly index: number; readonly date: number; readonly version: Version };
  /**
   * This stays true if a check fails within an entry, so the report shows the rows at that point.
   */
  #isInEntry = false;
  #shown = { position: -1, state: {} };
  /** The latest step of each operation. */
  readonly #latest = new Map<string, ReferenceStep>();
  /** Until this date, a timer that the cluster has held back may be waiting for its retry. */
  #timersWaitUntil = -Infinity;

  constructor(parts: Parts) {
    this.judge = new Judge(parts);
    this.#parts = parts;
    this.#checker = parts.checker;
    this.#last = { index: 0, date: 0, version: parts.current };
  }

  /** A query's seed depends only on its request and the log index, so a model can reproduce it. */
  seedOf({ kind, name, subject }: Task, index: number): Seed {
    const { seeds } = this.#parts;
    if (kind === 'query') return seeds.at(requestKey(subject as Request), index);
    if (kind === 'command' && isRequest(subject)) return seeds.next(requestKey(subject));
    return kind === 'timer' ? seeds.next(name) : NO_CONDITIONS.seed;
  }

  /** Records an evaluated entry, and returns the number by which `follow` finds it. */
  evaluated(entry: Evaluated): number {
    const latest = this.#parts.latestDate();
    if (entry.date > latest) {
      throw new MachineError(
        this.#checker.index,
        `its date is ${entry.date - latest} ms further ahead of the clocks of a majority than allowed`,
      );
    }
    return this.#evaluated.push(entry) - 1;
  }

  /** A member is about to apply the change of an entry. */
  follow(number: number, change: unknown, index: number, host: MachineHost): void {
    const { version, steps, results, date, isBehind } = this.#evaluated[number]!;
    for (const { ran, kept } of steps) checkSwitches(host, ran.task, kept, index);
    if (index <= this.#last.index) return;
    const { timeline, progress, effects, keys, guided } = this.#parts;
    const { judge } = this;
    if (date < this.#last.date)
      throw new MachineError(this.#checker.index, `the date goes back at entry ${index}`);
    this.#checker.index = index;
    this.#isInEntry = true;
    const isOtherVersion = version !== this.#last.version;
    this.#last = { index, date, version };

    if (
      steps.some(({ ran, kept }) => ran.task.kind === 'timer' && isHeldBack(kept.failure?.thrown))
    )
      this.#timersWaitUntil = date + MAX_TIMER_RETRY;
    const mayLeaveTimers = isBehind || judge.lacksTimers(version) || date <= this.#timersWaitUntil;
    timeline.begin({ index, time: date, results, isBehind: mayLeaveTimers });
    const written = new Map<string, Uint8Array | null>();
    let operation = (): string => named('state()', version);
    let timerRuns = 0;
    const take = ({ ran, kept }: Evaluated['steps'][number]): void => {
      const { task } = ran;
      this.#repeat(version, ran, this.#rows.position);
      if (kept.failure !== null) judge.checkFailure(version, task, kept.failure, operation);
      this.#note(ran, kept);
      const text = (): string => named(taskText(task), version);
      if (!isDeferred(kept)) {
        keys.follow(version.spec, task, kept, index, text);
        effects.follow(task, kept, { host, version, index, date }, text);
      }
      judge.checkTimer(version, task, kept);
      const before = this.#rows.at();
      this.#rows.write(kept.writes);
      for (const [name, value] of kept.writes) written.set(name, value);
      if (isBuiltIn(task)) return;

      const after = this.#rows.at();
      if (kept.writes.length > 0) {
        operation = text;
        judge.noteWriter(version, task);
        if (task.kind === 'timer') timerRuns += 1;
        if (task.kind !== 'timer' || timerRuns <= CHECKED_TIMER_RUNS)
          judge.checkState(version, after, date, operation);
        guided.follow(task, kept);
      }
      judge.checkStep(version, { task, outcome: kept, seed: ran.seed, before, after });
    };
    const checkWritten = (): void =>
      judge.checkRows(version, this.#rows.at(), date, operation, [...written.keys()]);
    for (const step of steps) this.#checker.together(() => take(step), checkWritten);
    const rows = this.#rows.at();
    if (timerRuns > CHECKED_TIMER_RUNS) judge.checkState(version, rows, date, operation);
    assertChange(index, change as unknown[], written);
    judge.checkRows(
      version,
      rows,
      date,
      operation,
      isOtherVersion || written.has(CATALOG) ? null : [...written.keys()],
    );

    const { position } = this.#rows;
    this.#heads.push({ index, date, position, rows, steps });
    guided.latest = { version, rows, time: date };
    this.#isInEntry = false;
    progress.latest = { time: date, member: this.#latestState(version) };
  }

  checkQuery(version: Version, ran: Ran, index: number): void {
    const { task, outcome } = ran;
    this.#checker.index = index;
    const { position, date, rows } = this.headAt(index);
    const [query, answer] = [task.call ?? task.subject, answerOf(outcome)];
    // The task is rebuilt with a fixed time, since the member may have applied more entries by now.
    const again = callTask(version.spec, 'query', query, { time: date });
    this.#checker.together(() => {
      this.#repeat(version, { ...ran, task: again }, position);
      if (outcome.failure !== null) this.judge.checkFailure(version, task, outcome.failure);
      if (!this.judge.isExcused(version, task, outcome))
        this.#parts.onQueried?.({ index, query, answer });
      this.judge.checkStep(version, {
        task: again,
        outcome,
        seed: ran.seed,
        before: rows,
        after: rows,
      });
    });
    this.#parts.progress.answered(
      { kind: 'query', request: task.subject as Request, index, time: date },
      answer,
      version.isEarlier,
    );
  }

  /**
   * Call this when a member has detected an edited index function. The member would rebuild the
   * index, but on a large table only after giving wrong answers, so it is still a finding.
   */
  checkIndexes(version: Version, index: number): void {
    const operation = (): string => named('the check of the indexes', version);
    this.judge.checkRows(version, this.headAt(index).rows, this.#last.date, operation, null);
  }

  /** Returns the last head at or before this log index. */
  headAt(index: number): Head {
    const heads = this.#heads;
    return heads[firstFrom(heads.length, (at) => heads[at]!.index <= index) - 1]!;
  }

  /** Describes the timers and commands of an entry, for display. */
  ranAt(index: number): RanStep[] {
    const head = this.headAt(index);
    if (head.index !== index) return [];
    const before = this.headAt(index - 1).rows;
    // An effect that the entry has emitted is written again if a later step cancels it.
    const known = new Set<string>();
    return head.steps
      .filter(({ ran: { task } }) => task.kind === 'command' || task.kind === 'timer')
      .map(({ ran: { task }, kept }) => {
        const emitted = emittedBy(kept, before).filter(({ key }) => !known.has(key));
        for (const { key } of emitted) known.add(key);
        const text = taskText(task) + effectsText(emitted, discardsResult(task, kept));
        return { text, effects: emitted.length };
      });
  }

  /** The returned state is cached, and must not be mutated. */
  stateAt(index: number): object {
    return this.#stateAt(this.#isInEntry ? this.#rows.position : this.headAt(index).position);
  }

  /**
   * Returns how far the clock should jump, in ms. A timer that has run before and is due soon needs
   * no jump, unless effects are waiting: then the jump lets the timer overtake their results.
   */
  untilFarDeadline(): number {
    const { progress, effects } = this.#parts;
    if (!effects.areWaiting)
      return this.untilDeadline((name, wait) => wait > NEAR || progress.runsOf(name) === 0);
    const wait = this.untilDeadline();
    return wait + Math.min(wait, MAX_OVERSHOOT);
  }

  /**
   * Returns the ms from the last entry to the first deadline that `counts` accepts, or Infinity.
   */
  untilDeadline(counts = (_timer: string, _wait: number): boolean => true): number {
    const { version, date, index } = this.#last;
    const waits = [...(index === 0 ? [] : version.spec.timers)].map(([name, timer]) => {
      const { failure, returned } = version.run(
        deadlineTask(name, timer, date),
        this.#rows.at(),
        NO_CONDITIONS,
      );
      const wait = failure === null ? (returned as number) - date : Infinity;
      return counts(name, wait) ? wait : Infinity;
    });
    return Math.min(...waits);
  }

  #stateAt(position: number): object {
    if (this.#shown.position !== position)
      this.#shown = { position, state: this.judge.stateOf(this.#rows.at(position)) };
    return this.#shown.state;
  }

  #latestState(version: Version): NonNullable<Progress['latest']>['member'] {
    const state = (): object => this.judge.pickableStateOf(this.#rows);
    const { current } = this.#parts;
    return {
      spec: current.spec,
      get state() {
        return state();
      },
      isRejected: (request, caller) =>
        version.rejects(request, caller, this.#rows.at(), this.#last.date),
    };
  }

  /** Runs a member's task on the committed rows at a position, and compares the outcomes. */
  #repeat(version: Version, ran: Ran, position: number): void {
    if (ran.hadNoTime) return;
    const { task } = ran;
    const view = this.#rows.at(position);
    const rowsVersion = version.executor.catalogOf(view).version;
    if (rowsVersion > version.spec.version) {
      throw new MachineError(
        this.#checker.index,
        `version ${version.spec.version} has run ${taskText(task)} on rows of version ${rowsVersion}`,
      );
    }

    const key = `${task.kind} ${task.name} ${version.isEarlier}`;
    const previous = this.#latest.get(key);
    if (previous !== undefined) this.#checker.call('beforeStep', previous);
    const reference = this.judge.repeat(version, ran, view);
    // A query is repeated later too, since an immediate repeat sees the same module state.
    if (task.kind === 'query') this.#latest.set(key, reference);
  }

  #note({ task, seed }: Ran, kept: Outcome): void {
    const { timeline, progress, hasNotRun, onApplied } = this.#parts;
    const { version, index, date: time } = this.#last;
    countTask(progress, version, task, kept);
    if (task.kind === 'timer' && kept.failure === null) timeline.timer(task, kept, seed);
    if (task.kind !== 'command' || isBuiltIn(task)) return;
    const answer = answerOf(kept);
    const isVoid =
      hasNotCompleted(version, task, kept) ||
      hasNotRun(answer[1]) ||
      this.judge.isExcused(version, task, kept);
    const request = task.subject as Request;
    timeline.command({ request, call: task.call, answer, seed, isVoid, ...cancelledBy(kept) });
    const command = task.call ?? task.subject;
    onApplied?.({ index, time, command, answer, trailing: timeline.commandsLeft });
  }
}

/** A change is `[date, name, value, ...]`. */
function assertChange(
  index: number,
  change: readonly unknown[],
  written: ReadonlyMap<string, Uint8Array | null>,
): void {
  const isWritten = (name: unknown, at: number): boolean =>
    at % 2 === 0 || isSameBytes(written.get(name as string), change[at + 1] as Uint8Array | null);
  if (change.length === 1 + 2 * written.size && change.every(isWritten)) return;
  throw new MachineError(
    index,
    `entry ${index} does not hold the rows that its transactions have written`,
  );
}
