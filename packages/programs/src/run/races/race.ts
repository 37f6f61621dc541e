/** Tries one race: in turn, for what may happen, and then at once in each promising order. */
import type { Phase } from '#simulator';
import { tellingOf } from './findings.ts';
import { commitsOf, holdsOf, isWrite, mayConflict } from './orders.ts';
import { NotTried, type Race, type Schedule, type Trials } from './trials.ts';
import { type Failure, rankOf, Sequences, type Trial } from './verdict.ts';

export interface Failed {
  /** The position of the schedule, from 1. */
  readonly order: number;
  readonly schedule: Schedule;
  readonly trial: Trial;
  readonly failure: Failure;
}

export interface Tried {
  readonly failed: Failed | null;
  readonly orders: number;
  readonly ordersLeftOut: number;
  readonly notes: readonly string[];
  /** Whether a trial had both requests refused, or one that other trials had not. */
  readonly wasRefused: boolean;
}

export interface Limits {
  readonly maxOrders: number;
  /** Tries only the schedule at this position. */
  readonly order: number | undefined;
}

/** The step writes nothing, so there is nothing to compare. */
export class ChangesNothing extends NotTried {}

type Order = Trial['order'];

/** How much longer than alone the second request may take before it counts as blocked. */
const PATIENCE = { factor: 1.5, micros: 100_000 };
const MAX_CONFIRMATIONS = 3;

function ordersOf({ kind }: Race): { readonly whole: Order[]; readonly single: Order[] } {
  if (kind === 'retry') return { whole: [[0]], single: [] };
  if (kind === 'twice') return { whole: [[0, 0]], single: [[0]] };
  return {
    whole: [
      [0, 1],
      [1, 0],
    ],
    single: [[0], [1]],
  };
}

class CrashesInTurn extends Error {
  readonly trial: Trial;

  constructor(trial: Trial) {
    super(trial.crash!);
    this.trial = trial;
  }
}

/** Returns null if the two requests share no data. Throws NotTried. */
export function* tryRace(trials: Trials, race: Race, limits: Limits): Phase<Tried | null> {
  try {
    return yield* tryOrders(trials, race, limits);
  } catch (thrown) {
    if (!(thrown instanceof CrashesInTurn)) throw thrown;
    const { trial } = thrown;
    const schedule = { order: trial.order, overlap: null };
    const failure: Failure = { cause: 'crash', differences: [], nearest: trial };
    const failed = { order: 1, schedule, trial, failure };
    return { failed, orders: 1, ordersLeftOut: 0, notes: [], wasRefused: false };
  }
}

function* tryOrders(trials: Trials, race: Race, limits: Limits): Phase<Tried | null> {
  const sequences = new Sequences(race.kind === 'twice');
  const { whole, single } = ordersOf(race);
  function* inTurn(orders: readonly Order[]): Phase<void> {
    for (const order of orders) {
      const trial = yield* trials.run(race, { order, overlap: null });
      if (trial.crash !== null && order.length === 2) throw new CrashesInTurn(trial);
      assertSequence(race, trial);
      sequences.add(trial);
    }
  }
  yield* inTurn(whole.slice(0, 1));
  const [first] = sequences.trials;
  if (whole.length === 1 && first!.facts.size === 0) {
    // The second request may have undone the first, as with a toggle.
    if (first!.statements.some(isWrite)) yield* inTurn(single);
    if (sequences.trials.every(({ facts }) => facts.size === 0))
      throw new ChangesNothing('it changes nothing');
  }
  const isOfTwo = whole.length === 2;
  if (isOfTwo && !mayConflict(sequences.trials[0]!, race.kind !== 'pair')) return null;
  yield* inTurn(whole.slice(1));
  // One that is refused only after the first may be half of a write skew.
  const hasSecond = ({ order, replies }: Trial): boolean =>
    replies[order.indexOf(1)]?.outcome === 'ok';
  if (race.kind === 'pair' && !sequences.trials.some(hasSecond))
    throw new NotTried('the second step needs the first');
  yield* inTurn(whole);

  const { schedules, ordersLeftOut } = schedulesOf(
    race,
    sequences.trials.slice(0, whole.length),
    limits.maxOrders,
  );
  const all: Omit<Failed, 'failure'>[] = [];
  const isRefused: boolean[] = [];
  for (const [at, schedule] of schedules.entries()) {
    if (limits.order !== undefined && limits.order !== at + 1) continue;
    const trial = yield* trials.run(race, schedule);
    isRefused.push(trial.replies.every(({ outcome }) => outcome !== 'ok'));
    const isAsPlanned = trial.hasStruck || (schedule.holdAfter ?? schedule.cutAfter) === undefined;
    if (isAsPlanned) all.push({ order: at + 1, schedule, trial });
  }
  if (all.length === 0 && race.kind === 'retry')
    throw new NotTried('no commit was seen, after which its connection could break');

  const judge = (trial: Trial): Failure | null =>
    race.kind === 'retry' ? sequences.judgeRetry(trial) : sequences.judge(trial);
  const failing = (): Failed[] =>
    all
      .flatMap((one) =>
        [judge(one.trial)].flatMap((failure) => (failure ? { ...one, failure } : [])),
      )
      .sort(byGravity);
  // Chance may have made two repetitions equal, and a request that is refused may leave no trace.
  if (failing().length > 0) yield* inTurn([...single, ...single, ...whole]);

  const notes = notesOf(
    sequences,
    all.map(({ trial }) => trial),
  );
  const outcomes = new Set(
    sequences.trials.map(
      ({ order, replies }) => `${order} ${replies.map(({ outcome }) => outcome)}`,
    ),
  );
  const wasRefused =
    outcomes.size > new Set(sequences.trials.map(({ order }) => String(order))).size ||
    isRefused.includes(true);
  const result = { orders: all.length, ordersLeftOut, notes, wasRefused };
  const suspects = failing();
  for (const suspect of suspects.slice(0, MAX_CONFIRMATIONS)) {
    const trial = yield* trials.run(race, suspect.schedule, true);
    const failure = judge(trial);
    if (failure !== null && isAlike(failure, suspect.failure))
      return { ...result, failed: { ...suspect, trial, failure } };
  }
  const paths = suspects.flatMap(({ failure }) =>
    tellingOf(failure.differences).map(({ path }) => path),
  );
  if (suspects.length > 0)
    notes.push(
      `${[...new Set(paths)].join(', ') || 'the outcome'} differed once, and not when that order was repeated`,
    );
  return { ...result, failed: null };
}

/** One with a held statement comes first, since it repeats exactly. */
function byGravity(one: Failed, other: Failed): number {
  const isLoose = ({ schedule }: Failed): number => Number(schedule.holdAfter === undefined);
  return rankOf(one.failure) - rankOf(other.failure) || isLoose(one) - isLoose(other);
}

function isAlike(one: Failure, other: Failure): boolean {
  if (one.cause !== 'state') return one.cause === other.cause;
  return one.differences.some(({ path }) => other.differences.some((was) => was.path === path));
}

/** Throws NotTried unless the trial shows what the race's requests do in turn. */
function assertSequence({ kind }: Race, { order, replies, crash }: Trial): void {
  const [first] = replies;
  if (crash !== null) throw new NotTried(`even in turn, ${crash.split('\n')[0]}`);
  const lost = replies.find(({ outcome }) => outcome === 'unknown');
  if (lost !== undefined) throw new NotTried(`even in turn, it gets no answer: ${lost.reason}`);

  const mayBeRefused = kind === 'pair' && order[0] === 1;
  if (first!.outcome !== 'ok' && !mayBeRefused)
    throw new NotTried(
      `${order[0] === 1 ? 'for a second user, ' : ''}it is refused: ${first!.reason}`,
    );
}

function schedulesOf(
  { kind }: Race,
  inTurn: readonly Trial[],
  maxOrders: number,
): { readonly schedules: readonly Schedule[]; readonly ordersLeftOut: number } {
  if (kind === 'retry') {
    const cuts = ['response' as const, ...commitsOf(inTurn[0]!)];
    const schedules = cuts.map(
      (cutAfter): Schedule => ({ order: [0, 0], overlap: null, cutAfter }),
    );
    return {
      schedules: schedules.slice(0, maxOrders),
      ordersLeftOut: Math.max(0, cuts.length - maxOrders),
    };
  }

  const longest = Math.max(
    ...inTurn.flatMap(({ replies }) => replies.map(({ duration }) => duration)),
  );
  const overlap = Math.ceil(PATIENCE.factor * longest) + PATIENCE.micros;
  // Two users are alike, so it does not matter which of them waits.
  const leading = kind === 'pair' ? inTurn : inTurn.slice(0, 1);
  const share = Math.ceil(maxOrders / leading.length);
  const holds = leading.map(holdsOf);
  const held = leading.flatMap(({ order }, at) =>
    holds[at]!.slice(0, share).map((holdAfter): Schedule => ({ order, overlap, holdAfter })),
  );
  return {
    schedules: [...held, { order: inTurn[0]!.order, overlap: 0 }],
    ordersLeftOut: holds.flat().length - held.length,
  };
}

function notesOf(sequences: Sequences, atOnce: readonly Trial[]): string[] {
  const errorIn = (trials: readonly Trial[]): string | undefined =>
    trials.flatMap(({ replies }) => replies).find(({ status }) => (status ?? 0) >= 500)?.reason;
  const hasSingles = sequences.trials.every(({ order }) => order.length === 1);
  const error = hasSingles || errorIn(sequences.trials) !== undefined ? undefined : errorIn(atOnce);
  const { blindSpots } = sequences;
  const crash = hasSingles ? atOnce.find((one) => one.crash !== null)?.crash : undefined;
  return [
    ...(crash ? [`a retry met no service, since ${crash.split('\n')[0]}`] : []),
    ...(error === undefined ? [] : [`a request fails with a server error only at once: ${error}`]),
    ...(blindSpots.length === 0
      ? []
      : [
          `${blindSpots.join(', ')} could not be compared, since the change is another one each time`,
        ]),
  ];
}
