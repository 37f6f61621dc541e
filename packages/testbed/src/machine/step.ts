/** A step of a machine, and its outcome. */

import {
  type Difference,
  firstDifferingPart,
  firstExecution,
  sorted,
} from '../../../../sim/src/index.ts';
import type { Digest } from '../../../codec/src/index.ts';
import {
  type Answer,
  type DefinedMachine,
  decodeAnswer,
  decodeState,
  digestOfState,
  encodeAnswer,
  encodeState,
  Rejection,
  type Request,
} from '../../../machine/src/index.ts';
import { RESULT } from './checks/hooks.ts';
import { ignoringPromises } from './checks/promises.ts';
import { showRequest, showReturned } from './view.ts';

/** The outcome of a step must depend only on the step and the state. */
export type MachineStep = { readonly index: number; readonly time: number } & (
  | { readonly kind: 'command' | 'query'; readonly request: Request }
  | { readonly kind: 'timers' }
);

/** The newest step, until a machine executes it. Checks may replay older steps in the meantime. */
let untaken: MachineStep | null = null;

/** Marks a step as new, so that its log lines are printed only the first time it is executed. */
export function markNew(step: MachineStep): void {
  untaken = step;
}

/** The reference, the members and the model all run the user's handlers through this. */
export function takeStep(machine: DefinedMachine, step: MachineStep): Answer | null {
  if (step === untaken) {
    untaken = null;
    return firstExecution(() => takeStep(machine, step));
  }
  return ignoringPromises(() => {
    if (step.kind === 'command') return machine.apply(step.request, step);
    if (step.kind === 'query') return machine.query(step.request, step);
    machine.onTime(step.time);
    return null;
  });
}

/** Returns the name of the command or query, or '' for timers. */
export const handlerOf = (step: MachineStep): string =>
  step.kind === 'timers' ? '' : step.request[0];

/** Names the timer if one ran, and else the step: `book({"seat":3})`. */
export function stepText(step: MachineStep | null, timer: string | null = null): string {
  if (timer !== null) return `the timer ${timer}`;
  if (step === null) return 'state()';
  return step.kind === 'timers' ? `the time ${step.time}` : showRequest(step.request);
}

/** Copies a state by encoding and decoding it, as a snapshot and a restore would. */
export function restored<State>(state: State): State {
  return decodeState(encodeState(state)) as State;
}

export interface Outcome {
  /** The answer is null for timers and for the initial state. */
  readonly answer: Answer | null;
  readonly state: object;
  readonly digest: Digest;
}

/**
 * Makes outcomes comparable. Members compare bytes, so the order of keys and entries matters. A run
 * with an upgrade ignores that order, since `migrate` seldom preserves it.
 */
export class Outcomes {
  readonly #isUpgrade: boolean;

  constructor(isUpgrade: boolean) {
    this.#isUpgrade = isUpgrade;
  }

  of(machine: Pick<DefinedMachine, 'state' | 'digest'>, answer: Answer | null): Outcome {
    const { state } = machine;
    // `digest` is always called, since it throws for an unstorable state, which `sorted` would
    // hide.
    const exact = machine.digest();
    const digest = this.#isUpgrade ? digestOfState(this.#state(state)) : exact;
    return { answer: this.answer(answer), state, digest };
  }

  answer(answer: Answer | null): Answer | null {
    if (answer === null || !this.#isUpgrade) return answer;
    const returned = decodeAnswer(answer);
    const ordered =
      returned instanceof Rejection
        ? new Rejection(returned.code, sorted(returned.details, 'keys'))
        : sorted(returned, 'keys');
    return encodeAnswer(ordered);
  }

  difference(expected: Outcome, actual: Outcome): Difference | null {
    if (!isSameAnswer(expected.answer, actual.answer)) {
      const [one, other] = [expected, actual].map(({ answer }) => decodeAnswer(answer));
      return { path: RESULT, expected: showReturned(one), actual: showReturned(other) };
    }
    if (isSameDigest(expected.digest, actual.digest)) return null;
    return firstDifferingPart('state', this.#state(expected.state), this.#state(actual.state));
  }

  #state(state: object): unknown {
    return this.#isUpgrade ? sorted(state, 'everything') : state;
  }
}

export function isSameDigest(one: Digest, other: Digest): boolean {
  return one.hi === other.hi && one.lo === other.lo;
}

export function isSameAnswer(one: Answer | null, other: Answer | null): boolean {
  if (one === null || other === null) return one === other;
  return one[1] === other[1] && Buffer.compare(one[0], other[0]) === 0;
}
