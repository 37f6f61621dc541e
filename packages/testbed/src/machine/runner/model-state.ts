/**
 * The state of the user's model, kept in step with a runner. It is immutable, so checkpoints can
 * share it.
 */

import { MachineFailure, runUserCode } from '../../../../../sim/src/index.ts';
import type { Operation } from '../../../../check/src/index.ts';
import {
  type Answer,
  answerOf,
  decodeAnswer,
  decodeWritten,
  inputOf,
  type Request,
  type Spec,
  type Task,
  toJson,
} from '../../../../machine/src/index.ts';
import type { TableApplication } from '../tables/application.ts';
import type { Moment, TimerRun } from '../tables/timeline.ts';
import { inputToJson, outputFromJson, outputToJson, showReturned, showSent } from '../view.ts';
import type { RunnerStep, Taken } from './steps.ts';

/** A command or query, as a history holds it. */
function operationOf(
  spec: Spec,
  task: Task,
  answer: Answer,
  step: RunnerStep,
  context: object,
): Operation {
  const { name: f, subject, call } = task;
  const input = inputToJson(spec, f, inputOf(subject as Request));
  const caller = call?.caller && { caller: toJson(decodeWritten(call.caller)) };
  return {
    process: 'f' in step ? (step.client ?? 0) : -1,
    f,
    input: { input, ...caller, ...context },
    output: outputToJson(decodeAnswer(answer)),
    invoked: 0,
    returned: 1,
  };
}

export function historyOf(spec: Spec, taken: readonly Taken[]): Operation[] {
  return taken
    .flatMap(({ step, transactions }) => transactions.map((one) => ({ step, ...one })))
    .filter(({ task }) => task.kind === 'command' || task.kind === 'query')
    .map(({ step, task, outcome }, at) => ({
      ...operationOf(spec, task, answerOf(outcome), step, { time: task.time }),
      invoked: 2 * at,
      returned: 2 * at + 1,
    }));
}

export class ModelState {
  readonly #application: TableApplication;
  /** A model of seedraft/check may have a state for each partition. */
  readonly #states: ReadonlyMap<string | null, unknown>;
  /** The timers that have run since the last command. */
  readonly #timers: readonly TimerRun[];

  constructor(
    application: TableApplication,
    states: ReadonlyMap<string | null, unknown> = new Map(),
    timers: readonly TimerRun[] = [],
  ) {
    this.#application = application;
    this.#states = states;
    this.#timers = timers;
  }

  /**
   * The size of the model's encoded state, which is decoded for each call. It is 0 if not encoded.
   */
  get bytes(): number {
    const state = this.#states.get(null);
    return state instanceof Uint8Array ? state.length : 0;
  }

  afterTimer(run: TimerRun): ModelState {
    return new ModelState(this.#application, this.#states, [...this.#timers, run]);
  }

  /**
   * Returns the model's state after a call. Throws MachineFailure if the model does not allow the
   * answer, and UserMistake if the model throws.
   */
  afterCall(task: Task, answer: Answer, step: RunnerStep, moment: Moment): ModelState {
    const { spec, model } = this.#application;
    const ask = <T>(question: () => T): T => runUserCode(`the model ${model.name}`, question);
    const operation = operationOf(spec, task, answer, step, { timers: this.#timers, ...moment });
    const part = ask(() => model.partition?.(operation)) ?? null;
    const state = this.#states.has(part) ? this.#states.get(part) : ask(() => model.initial(part));
    const next = ask(() => model.step(state, operation));
    if (next === state && spec.queries.has(task.name)) return this;
    if (next !== null) {
      const timers = next === state ? this.#timers : [];
      return new ModelState(this.#application, new Map(this.#states).set(part, next), timers);
    }

    const expected = ask(() => model.expects?.(state, operation));
    const verdict =
      expected === undefined
        ? ', which the model does not allow'
        : `; the model expects ${showReturned(outputFromJson(expected))}`;
    const call = showSent(task.subject, task.call);
    throw new MachineFailure(0, 'LIN', {
      problem: `${call} returned ${showReturned(decodeAnswer(answer))}${verdict}.`,
      advice: `The model's state before it: ${ask(() => model.show?.(state) ?? model.key(state))}`,
      operation: call,
    });
  }
}
