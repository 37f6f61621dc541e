/**
 * Judges a concurrent trial by the sequential trials of the same requests:
 *
 * 1. No service may crash, and no request may hang or get a server error that no sequence gets.
 * 2. If only one request succeeds in every sequence, both must not succeed, unless both only delete
 *    the same thing.
 * 3. Rows, keys and calls to other programs must be those of a sequence in which the same requests
 *    succeed.
 * 4. A request may be turned away because of the other, if it leaves only counters and log entries.
 * 5. A value is masked only as far as it differs between two runs of the same sequence (masks.ts).
 */
import type { Fact } from './facts.ts';
import { type Difference, Masks } from './masks.ts';
import { isBookkeeping, isGuardCount } from './refusals.ts';
import type { Reply, Trial } from './trial.ts';

export interface Failure {
  readonly cause: 'crash' | 'no answer' | 'server error' | 'both succeed' | 'state';
  readonly differences: readonly Difference[];
  /** This is the sequential trial that is most like the failed one. */
  readonly nearest: Trial;
}

/** Tells whether the user accepts a cause, or a difference at a path. */
export type IsAllowed = (subject: string) => boolean;

/** A judge returns null if the sequences explain the trial. */
export type Judge = (
  trial: Trial,
  sequences: readonly Trial[],
  isAllowed: IsAllowed,
) => Failure | null;

const isOk = ({ outcome }: Reply): boolean => outcome === 'ok';
const isWhole = ({ replies }: Trial): boolean => replies.length === 2;
const hasGivenUp = ({ outcome }: Reply): boolean => outcome === 'unknown';

/** Describes each server error by its step, its answer and the error codes of its statements. */
const serverErrors = ({ replies, schedule, statements }: Trial): string[] =>
  replies.flatMap(({ isServerError, gist }, at) => {
    const failed = statements.filter(({ request, answer }) => request === at && answer!.isError);
    const codes = failed.map(({ answer }) => answer!.text.split(':')[0]);
    return isServerError ? `${schedule.order[at]} ${gist} ${codes}` : [];
  });

/** Tells whether the client gave up long after the trial's own delay, as it does in a deadlock. */
function timesOut(trial: Trial): boolean {
  const { patience = Infinity } = trial.schedule;
  return (
    isWhole(trial) && trial.replies.some((one) => hasGivenUp(one) && one.micros > 2 * patience)
  );
}

export const judge: Judge = (trial, sequences, isAllowed) => {
  const whole = sequences.filter(isWhole);
  const breakdown = findBreakdown(trial);
  if (breakdown !== null)
    return isAllowed(breakdown) ? null : { cause: breakdown, differences: [], nearest: whole[0]! };

  const state = compareState(trial, sequences, isAllowed);
  const isEqual = state.differences.length === 0;
  if (
    timesOut(trial) &&
    !whole.some((one) => one.replies.some(hasGivenUp)) &&
    !isAllowed('no answer')
  )
    return { ...state, cause: 'no answer' };
  const known = whole.flatMap(serverErrors);
  if (serverErrors(trial).some((error) => !known.includes(error)) && !isAllowed('server error'))
    return { ...state, cause: 'server error' };

  const onlyDeletes = isEqual && trial.replies.every(({ isDeletion }) => isDeletion);
  if (succeedsTwice(trial, sequences) && !onlyDeletes && !isAllowed('both succeed'))
    return { ...state, cause: 'both succeed' };
  return isEqual ? null : state;
};

/** A request and its retry must do what one request does, or nothing if both fail, and crash no service. */
export const judgeRetry: Judge = (trial, sequences) => {
  const masks = new Masks(sequences);
  const singles = sequences.filter(({ start }) => start === trial.start);
  const candidates = trial.replies.some(isOk) ? singles : [...singles, withoutRequests(trial)];
  const state = findNearest(candidates, (one) => masks.differences(trial, one));
  if (state.differences.length > 0) return state;
  // A service may exit by itself when it has lost its database.
  return trial.crash === null || trial.crash.endsWith(' exits')
    ? null
    : { ...state, cause: 'crash' };
};

export function findBreakdown({ crash, replies }: Trial): 'crash' | 'no answer' | null {
  if (crash !== null) return 'crash';
  return replies.some(({ outcome }) => outcome === 'hung') ? 'no answer' : null;
}

/** A service may also tell the loser with a status of 200, as in `{ "claimed": false }`. */
export function succeedsTwice({ replies }: Trial, sequences: readonly Trial[]): boolean {
  if (replies.filter(isOk).length < 2) return false;
  const isOnlyForFirst = ({ replies: [first, second], statements }: Trial): boolean =>
    // After a job, the second answer may only report the job's progress.
    statements.every(({ sender }) => sender === 'request') &&
    replies.every(({ gist }) => gist === first!.gist && gist !== second!.gist);
  return sequences.filter(isWhole).every((one) => !one.replies.every(isOk) || isOnlyForFirst(one));
}

/** Lists each step with its outcome, in a form that does not depend on their order. */
const stepOutcomes = ({ schedule, replies }: Trial, except: readonly number[] = []): string =>
  String(
    replies
      .flatMap((reply, at) => (except.includes(at) ? [] : `${schedule.order[at]} ${isOk(reply)}`))
      .sort(),
  );

const withoutRequests = (trial: Trial): Trial => ({ ...trial, replies: [], facts: new Map() });

function compareState(trial: Trial, sequences: readonly Trial[], isAllowed: IsAllowed): Failure {
  const { replies, schedule } = trial;
  const own = sequences.filter(({ start }) => start === trial.start);
  /** Lists the requests with a refusal that their step never gets at these places of a sequence. */
  const refusedUnlike = (places: readonly number[]): number[] =>
    [...replies.keys()].filter((at) => {
      const isSame = (one: Trial, place: number): boolean =>
        one.schedule.order[place] === schedule.order[at] &&
        one.replies[place]!.gist === replies[at]!.gist;
      return !isOk(replies[at]!) && !own.some((one) => places.some((place) => isSame(one, place)));
    });
  // These requests were refused because of the other one, and so need not have taken effect.
  const turnedAway = refusedUnlike([0]);
  // No sequence shows what these refusals write.
  const unfamiliar = refusedUnlike([0, 1]);

  const isOpen = replies.some(hasGivenUp);
  const wanted = [stepOutcomes(trial), stepOutcomes(trial, turnedAway)];
  const alike = [...own, withoutRequests(trial)].filter(
    (one) => (isOpen && one.replies.length > 0) || wanted.includes(stepOutcomes(one)),
  );
  const masks = new Masks(sequences);
  return findNearest(alike.length > 0 ? alike : own.filter(isWhole), (sequence) => {
    const all = masks.differences(trial, sequence);
    const isExcused = (one: Difference): boolean =>
      isBookkeeping(
        one,
        all,
        trial,
        isGuardCount(one, trial, turnedAway) ? turnedAway : unfamiliar,
      );
    return all.filter((one) => !isAllowed(one.path) && !isExcused(one));
  });
}

function findNearest(candidates: readonly Trial[], compare: (one: Trial) => Difference[]): Failure {
  return candidates
    .map((nearest): Failure => ({ cause: 'state', nearest, differences: compare(nearest) }))
    .sort((one, other) => one.differences.length - other.differences.length)[0]!;
}

/** A more severe failure has a lower rank. */
export function severityRank({ cause, differences }: Failure): number {
  const has = (aspect: Fact['aspect']): boolean => differences.some((one) => one.aspect === aspect);
  if (cause === 'both succeed') return has('amount') ? 0 : differences.length > 0 ? 1 : 2;
  if (cause === 'crash' || cause === 'no answer' || has('amount')) return 3;
  if (has('rows') || has('repeats')) return 4;
  return differences.length > 0 ? 5 : 6;
}
