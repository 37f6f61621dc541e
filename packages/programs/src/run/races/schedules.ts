/** Lists the sequential and the concurrent schedules of a race. */
import { chooseDelays, commitPoints, delaysWithinStep, ofFirstJob } from './orders.ts';
import { isControl, isWrite, pointAt } from './statements.ts';
import {
  type Interference,
  type Order,
  type Race,
  RESPONSE,
  type Schedule,
  type Trial,
} from './trial.ts';

/** A request counts as blocked once it takes this much longer than it does in a sequence. */
const PATIENCE = { factor: 1.5, micros: 100_000 };

/**
 * The outcome of simultaneous requests depends on random delays, so a suspicion gets more tries.
 */
const TRIES_ON_SUSPICION = 6;

const sequential = (...orders: Order[]): Schedule[] =>
  orders.map((order) => ({ order, isConcurrent: false }));

export function wholeSequences({ kind, steps }: Race): Schedule[] {
  if (kind === 'retry') return sequential([0]);
  if (kind === 'job' && steps.length === 2) return sequential([0, 1]);
  return kind === 'twice' || kind === 'job' ? sequential([0, 0]) : sequential([0, 1], [1, 0]);
}

export const singleRequests = (race: Race): Schedule[] =>
  sequential(...wholeSequences(race).map(({ order }) => order.slice(0, 1)));

function patienceFor(sequences: readonly Trial[]): number {
  const durations = sequences.flatMap(({ replies }) => replies.map(({ micros }) => micros));
  return Math.ceil(PATIENCE.factor * Math.max(...durations)) + PATIENCE.micros;
}

/** A job may also run after both requests, which is one more sequence. */
export function deferredJobs({ kind, steps }: Race, sequences: readonly Trial[]): Schedule[] {
  return sequences.flatMap((trial): Schedule | [] => {
    const first = ofFirstJob(trial).find((one) => !isControl(one));
    if (first === undefined || kind === 'retry') return [];
    // A late write may rest on what its request has read, so deferring it would be a race itself.
    const isLateWrite = first.sender === 'aftermath' && isWrite(first);
    const isConditional = /\bwhere\b|NX\b/i.test(first.statement.text);
    if (isLateWrite && kind !== 'job' && (steps.length === 1 || !isConditional)) return [];
    const interference = { type: 'defer', at: pointAt(first, trial.statements) } as const;
    return { ...trial.schedule, interference, patience: patienceFor(sequences) };
  });
}

/** `sequences` holds one trial of each whole sequence. `leftOut` counts what exceeds the limit. */
export function concurrentSchedules(
  { kind, steps, cachedRead, suspicion }: Race,
  sequences: readonly Trial[],
  limit: number,
): { readonly schedules: readonly Schedule[]; readonly leftOut: number } {
  const first = sequences[0]!;
  if (kind === 'retry') {
    const cuts = [RESPONSE, ...commitPoints(first)].map(
      (at): Schedule => ({ order: [0, 0], isConcurrent: false, interference: { type: 'cut', at } }),
    );
    return { schedules: cuts.slice(0, limit), leftOut: Math.max(0, cuts.length - limit) };
  }

  const patience = patienceFor(sequences);
  const concurrent = (order: Order, delays: readonly Interference[]): Schedule[] =>
    delays.map((interference) => ({ order, isConcurrent: true, interference, patience }));
  // Two users are alike, so it does not matter which of them waits.
  const all = (kind === 'pair' ? sequences : [first]).map((trial) => {
    const { order } = trial.schedule;
    const request = order[0] === cachedRead ? 'cached read' : 'request';
    return concurrent(order, chooseDelays(trial, kind === 'job' ? 'job' : request));
  });
  const withinStep = kind === 'job' && steps.length === 1 ? delaysWithinStep(first) : [];
  if (withinStep.length > 0) all.unshift(concurrent([0], withinStep));
  const delayed = all.flatMap((list) => list.slice(0, Math.ceil(limit / all.length)));
  const tries = suspicion === undefined ? 1 : TRIES_ON_SUSPICION;
  const simultaneous =
    kind === 'job' ? [] : Array<Schedule>(tries).fill({ ...first.schedule, isConcurrent: true });
  return { schedules: [...delayed, ...simultaneous], leftOut: all.flat().length - delayed.length };
}
