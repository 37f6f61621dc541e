/** Tries one race: sequentially, to learn what may happen, and then in each concurrent schedule. */
import type { Phase } from '../../../../../sim/src/index.ts';
import { isCall } from './calls.ts';
import { concurrentProblems } from './concurrent-problems.ts';
import { allowedBy } from './exemptions.ts';
import {
  type Failure,
  findBreakdown,
  judge,
  judgeRetry,
  severityRank,
  succeedsTwice,
} from './judge.ts';
import { Masks, mainDifferences, repeatsFirstRun } from './masks.ts';
import { isOfJob, mayConflict } from './orders.ts';
import { concurrentSchedules, deferredJobs, singleRequests, wholeSequences } from './schedules.ts';
import { isWrite } from './statements.ts';
import {
  NeedsChange,
  NotTried,
  type Race,
  raceName,
  type Schedule,
  type Trial,
  Untestable,
} from './trial.ts';
import type { Trials } from './trials.ts';

export interface Failed {
  /** This is the position of the schedule, from 1. */
  readonly order: number;
  readonly trial: Trial;
  readonly failure: Failure;
}

export interface Tried {
  /** This is the most severe failure that no earlier finding explains. */
  readonly failed: Failed | null;
  /** Lists the causes and paths that must be allowed for every schedule to pass. */
  readonly subjects: readonly string[];
  readonly orders: number;
  readonly ordersLeftOut: number;
  /** Describes which rows the first sequence has added, and which numbers it has changed. */
  readonly counts: readonly string[];
  readonly masked: readonly string[];
  readonly notes: readonly string[];
  /** This is true if refusals suggest that the trials have used something up. */
  readonly wasRefused: boolean;
}

export interface RaceOptions {
  readonly maxOrders: number;
  /** Holds the entries of `races.allow`. */
  readonly allow: readonly string[];
  /** Holds the entries that would allow the findings so far. */
  readonly reported: readonly string[];
}

/** The step writes nothing, so there is nothing to compare. */
export class ChangesNothing extends NotTried {}
/** The requests cannot affect each other. */
export class Independent extends NotTried {}

class SequenceCrashes extends Error {
  readonly trial: Trial;

  constructor(trial: Trial) {
    super(trial.crash!);
    this.trial = trial;
  }
}

const MAX_CONFIRMATIONS = 3;
const BREAKDOWNS: readonly Failure['cause'][] = ['crash', 'no answer', 'server error'];

const bothSucceed = ({ replies }: Trial): boolean =>
  replies.filter(({ outcome }) => outcome === 'ok').length === 2;
const hasSuccess = ({ replies }: Trial): boolean => replies.some(({ outcome }) => outcome === 'ok');

export class RaceAttempt {
  readonly #trials: Trials;
  readonly #race: Race;
  readonly #options: RaceOptions;
  readonly #sequences: Trial[] = [];
  readonly #concurrent: Omit<Failed, 'failure'>[] = [];
  readonly #notes: string[] = [];
  #ordersLeftOut = 0;

  constructor(trials: Trials, race: Race, options: RaceOptions) {
    this.#trials = trials;
    this.#race = race;
    this.#options = options;
  }

  /**
   * Runs the requests sequentially, then concurrently. Throws NotTried if the race cannot be tried
   * with its present settings.
   */
  *run(): Phase<Tried> {
    try {
      const firstRuns = yield* this.#learnSequences();
      yield* this.#runConcurrently(firstRuns);
      const failed = yield* this.#investigate(firstRuns);
      if (failed === null && new Masks(this.#sequences).hidesAll(firstRuns[0]!))
        throw new Untestable(
          'nothing that the step writes can be compared, since its rows or keys differ even between sequential trials',
        );
      return this.#result(failed);
    } catch (thrown) {
      if (!(thrown instanceof SequenceCrashes)) throw thrown;
      this.#sequences.push(thrown.trial);
      this.#concurrent.splice(0, Infinity, { order: 1, trial: thrown.trial });
      // The crash is allowed, but it leaves no sequence with which a trial could be compared.
      if (this.#suspects([]).length === 0) throw crashesInSequence(thrown.message);
      return this.#result(this.#suspects()[0] ?? null);
    }
  }

  *#runSequences(schedules: readonly Schedule[]): Phase<void> {
    const race = this.#race;
    for (const schedule of schedules) {
      const trial = yield* this.#trials.run(race, schedule);
      // Distant steps are sent out of the client's order, so their crash in turn proves no race.
      if (trial.crash !== null && race.between !== undefined) throw crashesInSequence(trial.crash);
      if (trial.crash !== null && schedule.order.length === 2) throw new SequenceCrashes(trial);
      if (schedule.interference === undefined) {
        if (!race.needsNewUsers && !repeatsFirstRun(trial, this.#sequences))
          throw new NeedsChange('needsNewUsers');
        assertUsable(race, trial);
      }
      if (!this.#wasOvertaken(trial) && !this.#repeatsCall(trial)) this.#sequences.push(trial);
    }
  }

  /** A step that works once must not make its call again just because its job is late. */
  #repeatsCall(trial: Trial): boolean {
    if (trial.schedule.interference?.type !== 'defer' || this.#race.steps.length > 1) return false;
    const calls = ({ changes }: Trial): number =>
      changes.filter(({ table }) => isCall(table)).length;
    const plain = this.#sequences[0]!;
    return !bothSucceed(plain) && calls(trial) > calls(plain);
  }

  /** A job may overtake the held part of a slow sequence, which is then no sequence any more. */
  #wasOvertaken(trial: Trial): boolean {
    const { interference, order } = trial.schedule;
    if (!this.#race.hasJob || (interference?.type ?? 'defer') === 'defer') return false;
    const size = ({ changes }: Trial): number => changes.filter(({ expires }) => !expires).length;
    return !this.#sequences.some(
      (one) => String(one.schedule.order) === String(order) && size(one) === size(trial),
    );
  }

  /** Returns one trial of each whole sequence. */
  *#learnSequences(): Phase<readonly Trial[]> {
    const [race, sequences] = [this.#race, this.#sequences];
    const [forward, ...backward] = wholeSequences(race);
    yield* this.#runSequences([forward!]);
    const first = sequences[0]!;
    if (!race.hasJob && first.statements.some(isOfJob)) throw new NeedsChange('hasJob');
    // A step that works only once may do no more than renew a time, which is no fact.
    const worksOnce =
      first.changes.length > 0 && hasSuccess(first) && first.replies[1]?.outcome === 'refused';
    if (backward.length === 0 && first.facts.size === 0 && !worksOnce) {
      // The second request may have undone the first, as with a toggle.
      if (first.statements.some(isWrite)) yield* this.#runSequences(singleRequests(race));
      if (sequences.every(({ facts }) => facts.size === 0))
        throw new ChangesNothing('the step changes no data');
    }
    if (backward.length > 0 && !mayConflict(first, race.kind !== 'pair'))
      throw new Independent('they share no data');

    yield* this.#runSequences(backward);
    const firstRuns = sequences.slice(0, 1 + backward.length);
    yield* this.#runSequences([forward!]);
    // A step that is refused only after the first one may be half of a write skew.
    const secondActs = ({ schedule, replies, statements }: Trial): boolean => {
      const at = schedule.order.indexOf(1);
      const writes = statements.some((one) => one.request === at && isWrite(one));
      // Without the steps before it, a step may succeed and do nothing.
      if (race.between === 'skipped' && race.cachedRead !== 1 && !writes) return false;
      return replies[at]!.outcome === 'ok' || (race.steps[1]!.error !== null && writes);
    };
    if (race.kind === 'pair' && !firstRuns.some(secondActs))
      throw new Independent('the second step needs the result of the first');
    return firstRuns;
  }

  *#runConcurrently(firstRuns: readonly Trial[]): Phase<void> {
    const { maxOrders } = this.#options;
    const { schedules, leftOut } = concurrentSchedules(this.#race, firstRuns, maxOrders);
    this.#ordersLeftOut = leftOut;
    for (const [at, schedule] of schedules.entries()) {
      const trial = yield* this.#trials.run(this.#race, schedule);
      if (trial.isAsPlanned) this.#concurrent.push({ order: at + 1, trial });
      // The service may have skipped the statement, because it has cached this user's data.
      else if (this.#concurrent.length === 0 && !this.#race.needsNewUsers)
        throw new NeedsChange('needsNewUsers');
    }
    const missed = schedules.length - this.#concurrent.length;
    if (missed > 0)
      this.#notes.push(
        `${missed} of ${schedules.length} orders of statements could not be tried, since the statements vary from trial to trial`,
      );
    if (this.#concurrent.length > 0) return;
    throw new Independent(
      this.#race.kind === 'retry'
        ? "no commit was seen, so there is no point at which to break the step's connection and retry"
        : 'there are no two statements between which another request could run',
    );
  }

  #judge(trial: Trial, entries: readonly string[]): Failure | null {
    const isAllowed = allowedBy([...this.#options.allow, ...entries], this.#race);
    return (this.#race.kind === 'retry' ? judgeRetry : judge)(trial, this.#sequences, isAllowed);
  }

  /** Returns the failures that these entries do not allow, the most severe first. */
  #suspects(entries = this.#options.reported): Failed[] {
    // A schedule with a delay comes first, since it repeats exactly.
    const rank = ({ failure, trial }: Failed): number =>
      2 * severityRank(failure) + Number(trial.schedule.interference === undefined);
    return this.#concurrent
      .flatMap((one) => {
        const failure = this.#judge(one.trial, entries);
        return failure === null ? [] : { ...one, failure };
      })
      .sort((one, other) => rank(one) - rank(other));
  }

  /** Runs the further sequences that may explain a suspect, and confirms one that remains. */
  *#investigate(firstRuns: readonly Trial[]): Phase<Failed | null> {
    const race = this.#race;
    const whole = wholeSequences(race);
    const deferred = deferredJobs(race, firstRuns);
    const singlesFor = (suspects: readonly Failed[]): Schedule[] =>
      suspects.some(({ trial }) => !bothSucceed(trial)) ? singleRequests(race) : [];
    const isSuspect = (): boolean => this.#suspects([]).length > 0;

    // The last repetition also shows whether a limit in memory has refused the later trials.
    if (isSuspect() || this.#concurrent.some(({ trial }) => !hasSuccess(trial)))
      yield* this.#runSequences(whole);
    for (let round = 0; round < 2 && isSuspect(); round += 1)
      yield* this.#runSequences([...singlesFor(this.#suspects([])), ...deferred]);

    const repeated = new Set<number>();
    while (repeated.size < MAX_CONFIRMATIONS) {
      const suspect = this.#suspects().find(({ order }) => !repeated.has(order));
      if (suspect === undefined) break;
      repeated.add(suspect.order);
      const { schedule } = suspect.trial;
      const trial = yield* this.#trials.run(race, schedule, true);
      // A slow sequence shows which values depend only on how long a request takes.
      const slow =
        schedule.patience === undefined || schedule.order.length === 1
          ? []
          : [{ ...schedule, isConcurrent: false }];
      const singles = singlesFor([{ ...suspect, trial }]);
      if (findBreakdown(trial) === null)
        yield* this.#runSequences([...whole, ...singles, ...deferred, ...slow]);
      const failure = this.#judge(trial, this.#options.reported);
      if (failure !== null && isAlike(failure, suspect.failure))
        return { ...suspect, trial, failure: this.#judge(trial, [])! };
    }

    return this.#judgeUnconfirmed();
  }

  /** Data may differ once by chance, but a single crash, hang or server error is proof. */
  #judgeUnconfirmed(): Failed | null {
    const suspects = this.#suspects();
    if (suspects.length === 0) return null;
    const broken = suspects.find(({ failure }) => BREAKDOWNS.includes(failure.cause));
    // What a service remembers of earlier trials may have caused these, and hidden others.
    if (!this.#race.needsNewUsers) throw new NeedsChange('needsNewUsers', broken?.failure.cause);
    if (broken !== undefined) return { ...broken, failure: this.#judge(broken.trial, [])! };

    const subjects = new Set(suspects.flatMap(({ failure }) => subjectsIn(failure)));
    this.#notes.push(
      `${[...subjects].join(', ')} differed in one trial, but not when that order of statements was repeated`,
    );
    return null;
  }

  /** Allowing one subject may uncover the next, so each trial is judged until it passes. */
  #subjects(trials: readonly Trial[]): string[] {
    const subjects: string[] = [];
    const entries = (): string[] => subjects.map((one) => `${raceName(this.#race)}: ${one}`);
    for (const trial of trials) {
      for (let count = -1; count < subjects.length;) {
        count = subjects.length;
        const failure = this.#judge(trial, entries());
        const found = new Set(failure === null ? [] : subjectsIn(failure));
        subjects.push(...[...found].filter((one) => !subjects.includes(one)));
      }
    }
    return subjects;
  }

  #result(failed: Failed | null): Tried {
    const sequences = this.#sequences;
    const trials = this.#concurrent.map(({ trial }) => trial);
    const plain = sequences.filter(({ schedule }) => schedule.interference === undefined);
    const kinds = (key: (trial: Trial) => unknown): number => new Set(plain.map(key)).size;
    const isUnsteady =
      kinds(({ schedule, replies }) => `${schedule.order} ${replies.map((one) => one.outcome)}`) >
      kinds(({ schedule }) => String(schedule.order));
    const subjects = this.#subjects(failed === null ? trials : [failed.trial, ...trials]);
    return {
      failed,
      subjects,
      orders: trials.length,
      ordersLeftOut: this.#ordersLeftOut,
      counts: [...sequences[0]!.facts].flatMap(([key, { aspect, values }]) =>
        aspect === 'rows' || aspect === 'amount' ? `${key} ${values}` : [],
      ),
      masked: new Masks(sequences).paths(sequences),
      notes: [...this.#notes, ...(subjects.length > 0 ? [] : this.#remarks(trials))],
      wasRefused: isUnsteady || (hasSuccess(sequences[0]!) && !trials.every(hasSuccess)),
    };
  }

  #remarks(trials: readonly Trial[]): string[] {
    if (this.#race.kind === 'retry') {
      const crash = trials.find((one) => one.crash !== null)?.crash;
      return crash
        ? [`the service was down when the retry arrived, since ${crash.split('\n')[0]}`]
        : [];
    }
    const deletesTwice = (trial: Trial): boolean =>
      trial.replies[0]!.isDeletion && succeedsTwice(trial, this.#sequences);
    // Without its statements, a trial has nothing that excuses the writes of a refused request.
    const excused = trials.flatMap(
      (trial) => this.#judge({ ...trial, statements: [] }, [])?.differences ?? [],
    );
    const tables = [...new Set(excused.map(({ table }) => table))].join(', ');
    const { suspicion } = this.#race;
    const isOpen =
      suspicion !== undefined && !allowedBy(this.#options.allow, this.#race)(suspicion);
    const isAllowed = trials.some((trial) => judge(trial, this.#sequences, () => false) !== null);
    return [
      ...(isAllowed ? ['the step still has a race, which races.allow accepts'] : []),
      ...(isAllowed ? [] : concurrentProblems(this.#race, trials, this.#sequences)),
      ...(isOpen
        ? [
            `"${suspicion}" occurred in trials on a restored database, but could not be confirmed with new users`,
          ]
        : []),
      ...(trials.some(deletesTwice) ? ['two deletions of the same thing both succeed'] : []),
      ...(tables === ''
        ? []
        : [`a refused request wrote to ${tables}, which races accepted as a counter or a log`]),
    ];
  }
}

function subjectsIn({ cause, differences }: Failure): string[] {
  const paths = mainDifferences(differences).map(({ path }) => path);
  return cause === 'state' ? paths : [cause, ...paths];
}

function isAlike(one: Failure, other: Failure): boolean {
  if (one.cause !== 'state') return one.cause === other.cause;
  return one.differences.some(({ path }) => other.differences.some((was) => was.path === path));
}

const crashesInSequence = (crash: string): Untestable =>
  new Untestable(`even when the requests are sent in turn, ${crash.split('\n')[0]}`);

/** Checks that the trial shows what the requests do sequentially, or throws Untestable. */
function assertUsable({ kind, steps }: Race, { schedule: { order }, replies, crash }: Trial): void {
  if (crash !== null) throw crashesInSequence(crash);
  const lost = replies.find(({ outcome }) => outcome === 'unknown' || outcome === 'hung');
  if (lost !== undefined)
    throw new Untestable(
      `even when the requests are sent in turn, a request gets no answer: ${lost.reason}`,
    );

  const { outcome, isServerError, reason } = replies[0]!;
  const isRefusedByDesign = steps[0]!.error !== null && !isServerError;
  if (outcome === 'ok' || isRefusedByDesign || (kind === 'pair' && order[0] === 1)) return;
  throw new Untestable(
    `${order[0] === 1 ? 'for a second user, ' : ''}the step is refused: ${reason}`,
  );
}
