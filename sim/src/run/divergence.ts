/**
 * Checks that the simulator is deterministic: the same plan runs twice, and the hashes must be
 * equal. If not, a bisection of the checkpoints finds the first block of 1,024 events that differs,
 * and the choice logs show the first event. If the events are equal but the members' states are
 * not, digests after each event locate the difference. Both runs are repeated to get the trace
 * around it.
 */

import { endpointName } from '../engine/link.ts';
import type { RunResult } from '../engine/result.ts';
import type { Plan } from '../plan/plan.ts';
import {
  CHECKPOINT_EVERY,
  type Checkpoint,
  type Choice,
  decodeChoices,
  eventKindName,
  firstDifference,
} from '../time/choices.ts';
import { seconds } from '../time/clock.ts';
import type { RunOptions } from './run.ts';
import { run } from './run.ts';

export interface Divergence {
  /** The number of the first event that differs, or after which the members' states differ. */
  readonly event: number;
  /** In simulated microseconds. */
  readonly time: number;
  readonly sentence: string;
  /** The trace around the event, from each run. */
  readonly traces: readonly [readonly string[], readonly string[]];
}

export type Runner = (options: RunOptions) => RunResult;

export interface TwiceResult {
  readonly result: RunResult;
  readonly divergence: Divergence | null;
}

/** Runs the plan twice (with `between` called in between), and compares the results. */
export function runTwice(plan: Plan, between: () => void = () => {}): TwiceResult {
  const result = run(plan);
  between();
  const again = run(plan);
  if (again.hash === result.hash) return { result, divergence: null };
  const runner: Runner = (options) => run(plan, options);
  return { result, divergence: firstDivergence(runner, runner) };
}

/** Finds where two runs that should be equal diverge; null if they did not diverge this time. */
export function firstDivergence(first: Runner, second: Runner): Divergence | null {
  const record = { choices: true };
  const a = first({ record });
  const b = second({ record });
  if (a.hash === b.hash) return null;

  const block = firstDifferentBlock(a.checkpoints, b.checkpoints);
  const event = firstDifference(a.choices!, b.choices!);
  // In this block or before its end: members' states may differ some time before their messages do.
  const inside = firstDifferentDigest(first, second, block, event);
  const at = inside ?? Math.max(event, 0);
  const choices = [a, b].map((one) => decodeChoices(one.choices!)) as [Choice[], Choice[]];
  const range = { from: Math.max(0, at - 20), to: at + 5 };
  const stop = { record: { trace: range }, stopAt: range.to + 1 };
  return {
    event: at,
    time: Math.min(choices[0][at]?.time ?? Infinity, choices[1][at]?.time ?? Infinity),
    sentence: describe(at, choices, inside !== null),
    traces: [first(stop).trace ?? [], second(stop).trace ?? []],
  };
}

/**
 * Finds the first checkpoint that differs, by bisection, since chained hashes remain different. Its
 * block contains the events before it.
 */
function firstDifferentBlock(a: readonly Checkpoint[], b: readonly Checkpoint[]): number {
  let low = 0;
  let high = Math.min(a.length, b.length);
  while (low < high) {
    const middle = (low + high) >> 1;
    if (a[middle]?.hash === b[middle]?.hash) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Returns the first event after which the members' states differ, or null if the events differ
 * first.
 */
function firstDifferentDigest(
  first: Runner,
  second: Runner,
  block: number,
  event: number,
): number | null {
  const firstAmong = (from: number, to: number, every: number): number | null => {
    if (to <= from) return null;
    const options: RunOptions = { record: { digests: [from, to, every] }, stopAt: to + 1 };
    const [a, b] = [first(options).digests ?? [], second(options).digests ?? []];
    for (let n = 0; n < Math.max(a.length, b.length); n += 1)
      if (a[n] !== b[n]) return from + n * every;
    return null;
  };
  const end = Math.min((block + 1) * CHECKPOINT_EVERY, event < 0 ? Infinity : event);
  // A checkpoint may leave large states out, so they may have differed in an earlier block.
  const sampled = block === 0 ? null : firstAmong(0, end, CHECKPOINT_EVERY);
  const found =
    sampled === null
      ? firstAmong(Math.floor((end - 1) / CHECKPOINT_EVERY) * CHECKPOINT_EVERY, end, 1)
      : firstAmong(Math.max(0, sampled - CHECKPOINT_EVERY), sampled + 1, 1);
  // Digests are recorded at the beginning of an event, so the event before it caused the difference.
  return found === null ? null : Math.max(0, found - 1);
}

function describe(event: number, [a, b]: readonly [Choice[], Choice[]], inside: boolean): string {
  const name = (choice: Choice | undefined): string => {
    if (choice === undefined) return 'nothing (the run is over)';
    const { kind, a: from, b: to, ordinal, time } = choice;
    return `${eventKindName(kind)} ${endpointName(from)}->${endpointName(to)} #${ordinal} at ${seconds(time)} s`;
  };
  if (inside)
    return `event ${event} is the same in both runs (${name(a[event])}) but the members' states differ after it`;
  return `event ${event} is ${name(a[event])} in one run and ${name(b[event])} in the other`;
}
