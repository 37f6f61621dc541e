/**
 * Runs handlers speculatively on a copy of a machine's state: to find an input that a command
 * accepts, the time at which a timer runs, and whether a handler treats the time as a date.
 * Exceptions from user code are not reported here, since the members will run into them next.
 */

import { shown, TIMER_HORIZON } from '../../../../sim/src/index.ts';
import {
  DefinedMachine,
  decodeState,
  encodeRequest,
  encodeState,
  inputOf,
  type Operation,
  ownCopy,
  parseInput,
  Rejection,
  type Request,
} from '../../../machine/src/index.ts';
import { type MemberState, withTimerRuns } from './progress.ts';
import { restored } from './step.ts';
import { operationNamed } from './view.ts';

export function perform(
  { input, run }: Operation,
  state: object,
  request: Request,
  time: number,
  context: object = {},
): unknown {
  const parsed = parseInput(input, inputOf(request));
  if (!parsed.ok) return new Rejection('INVALID_INPUT', undefined);
  try {
    return run(state, ownCopy(parsed.value), { time, ...context });
  } catch (thrown) {
    if (thrown instanceof Rejection) return thrown;
    throw thrown;
  }
}

export interface Search {
  /** The first candidate that was not rejected, or else the last. */
  readonly input: unknown;
  readonly isFound: boolean;
  /** The cost depends on the candidates that were tried, and on the size of the state. */
  readonly tried: number;
  readonly bytes: number;
}

const CANDIDATES = 40;

/** One copy serves all candidates, since a rejection changes nothing. */
export function searchInput(
  { spec, state, isRejected }: MemberState,
  time: number,
  f: string,
  candidate: () => unknown,
  caller: Uint8Array | undefined,
): Search {
  let input = candidate();
  let bytes = 0;
  let tried = 1;
  try {
    let rejects = isRejected;
    if (rejects === undefined) {
      const encoded = encodeState(state);
      bytes = encoded.length;
      const copy = decodeState(encoded) as object;
      rejects = (request) =>
        perform(operationNamed(spec, f)!, copy, request, time) instanceof Rejection;
    }
    for (; tried < CANDIDATES; tried += 1) {
      if (!rejects(encodeRequest(f, input), caller)) return { input, isFound: true, tried, bytes };
      input = candidate();
    }
    return { input, isFound: false, tried, bytes };
  } catch {
    return { input, isFound: true, tried, bytes };
  }
}

/** The clock does not jump for a timer that has run before and is due within this many ms. */
export const NEAR = 30_000;
/**
 * Limits the runs of other timers that a clock jump may cause. To reach a timer that has never run,
 * the limit allows a day's runs of a timer that fires every second.
 */
const OTHER_RUNS = { first: 100_000, later: 1_000 };

/** Returns a time by which each distant or untested timer runs up to `runs` times, or Infinity. */
export function farDeadline(
  { spec, state }: MemberState,
  time: number,
  runs: number,
  runsOf: (timer: string) => number,
): number {
  let reached = Infinity;
  let trying = Infinity;
  try {
    const wanted = [...spec.timers].filter(([name, { at }]) => {
      const deadline = at(state) ?? Infinity;
      return deadline <= TIMER_HORIZON && (deadline > time + NEAR || runsOf(name) === 0);
    });
    if (wanted.length === 0) return Infinity;

    const left = new Map(wanted.map(([name]) => [name, runs]));
    const untried = new Set([...left.keys()].filter((name) => runsOf(name) === 0));
    let others = 0;
    const observed = withTimerRuns(spec, (name) => {
      const count = left.get(name) ?? 0;
      untried.delete(name);
      if (count === 0) others += 1;
      else reached = trying;
      if (count > 1) left.set(name, count - 1);
      else left.delete(name);
    });

    const copy = new DefinedMachine({ ...observed, state: () => restored(state) });
    const mayGoOn = (): boolean =>
      others < (untried.size > 0 ? OTHER_RUNS.first : OTHER_RUNS.later);
    while (left.size > 0 && mayGoOn() && copy.nextDeadline() <= TIMER_HORIZON) {
      trying = copy.nextDeadline();
      copy.onTime(trying);
    }
    return reached;
  } catch {
    return trying;
  }
}

/** Two cluster times beyond every duration but before all generated dates, and one after them. */
const TIMES = [TIMER_HORIZON + 1e11, TIMER_HORIZON + 2e11, Date.UTC(2200, 0)];

/**
 * Whether an operation behaves the same at two times before the dates in its input, but differently
 * once the time has passed those dates.
 */
export function comparesTimeWithDate(
  { spec, state }: MemberState,
  request: Request,
  times = TIMES,
): boolean {
  const operation = operationNamed(spec, request[0]);
  if (operation === undefined) return false;
  try {
    const outcomes = times.map((time) => {
      const copy = restored(state);
      const returned = perform(operation, copy, request, time);
      return returned instanceof Rejection
        ? [returned.code, returned.code, shown(copy, Infinity)]
        : [null, shown(returned, Infinity), shown(copy, Infinity)];
    });
    const [early, later, last] = outcomes as [unknown[], unknown[], unknown[]];
    // A part that merely contains the time differs in all three outcomes, and so does not match.
    return early.some((part, at) => part === later[at] && part !== last[at]);
  } catch {
    return false;
  }
}

/** The Dates in a value, and the texts that are dates, in ms since 1970. */
export const datesIn = (value: unknown): number[] =>
  Array.from(shown(value, Infinity).matchAll(/"(\d{4}-\d\d-\d\d[^"]*)"/g), ([, text]) =>
    Date.parse(text!),
  );
