/**
 * The models of a definition with tables. The inputs of its histories are those of timeline.ts, or
 * on real members `{ input, time }`.
 */

import { shown, withoutAmbient, withSubstitutes } from '../../../../../sim/src/index.ts';
import type { Model, Operation } from '../../../../check/src/index.ts';
import {
  decodeAnswer,
  decodeKey,
  decodeState,
  encodeAnswer,
  encodeRequest,
  encodeState,
  Rejection,
  type Spec,
  STAYS_DUE,
} from '../../../../machine/src/index.ts';
import { UsageError } from '../../../../support/src/index.ts';
import { BuiltIns } from '../checks/built-ins.ts';
import type { AnySpecification, DefinitionConfig } from '../config.ts';
import { perform } from '../look-ahead.ts';
import {
  adaptedModel,
  agree,
  describerOf,
  isModel,
  isTransactional,
  specificationOf,
} from '../model.ts';
import {
  callerFromJson,
  inputFromJson,
  operationNamed,
  outputFromJson,
  outputToJson,
} from '../view.ts';
import { cancellationOf } from './abandonment.ts';
import { clocksAt, seeded } from './seeded.ts';
import { hadNoTime } from './slow-handlers.ts';
import type { EntryInput, Moment, TimerRun } from './timeline.ts';

/** A model must match only the code of these rejections, not their message. */
const BUILT_IN = ['DUPLICATE_KEY', 'MACHINE_ERROR'];
/** These codes mean that the operation had no effect, so the model is not asked about them. */
const NOT_RUN = ['TRY_AGAIN', 'STATE_LIMIT', 'TOO_MANY_KEYS', 'COMMANDS_PAUSED'];
/**
 * During an upgrade these codes are not checked, since a model cannot know which version answered.
 * Without an upgrade, only a handler can have returned them.
 */
const OF_OTHER_VERSION = ['UNKNOWN_OPERATION', 'INVALID_INPUT'];
const MAX_TIMER_RUNS = 100_000;

export type HasNotRun = (code: string | undefined) => boolean;

export function hasNotRunWith(earlier: Spec | undefined): HasNotRun {
  const codes = earlier === undefined ? NOT_RUN : [...NOT_RUN, ...OF_OTHER_VERSION];
  return (code) => code !== undefined && codes.includes(code);
}

const inputOf = ({ input }: Operation): Partial<EntryInput> & Pick<EntryInput, 'time'> =>
  input as EntryInput;

function at<T>({ seed = [0, 0], time }: Partial<Moment> & Pick<Moment, 'time'>, run: () => T): T {
  return withoutAmbient(
    () =>
      withSubstitutes(
        seeded(seed, () => clocksAt(time)),
        run,
      ),
    true,
  );
}

/**
 * Wraps the user's model. A command's answer must first equal the one in its log entry, which the
 * reference has checked; only then is the model asked.
 */
export function withEntries(spec: Spec, model: Model | null, hasNotRun: HasNotRun): Model {
  const isVoid = (operation: Operation): boolean => {
    const returned = operation.output === undefined ? null : outputFromJson(operation.output);
    return (
      inputOf(operation).isVoid ??
      (returned instanceof Rejection && (hasNotRun(returned.code) || hadNoTime(returned)))
    );
  };
  const isLogged = (operation: Operation): boolean => {
    const { logged } = inputOf(operation);
    const { output } = operation;
    const isOutput = (one: unknown): boolean =>
      output === undefined || agree(outputFromJson(one), outputFromJson(output));
    return logged?.some(isOutput) ?? true;
  };

  return {
    name: spec.name ?? 'machine',
    initial: () => true,
    key: () => '',
    show: () => 'the committed rows',
    isReadOnly: ({ f }) => !spec.commands.has(f),
    describe: describerOf(spec),
    ...model,
    step(state, operation) {
      if (!isLogged(operation)) return null;
      return model === null || isVoid(operation)
        ? state
        : at(inputOf(operation), () => model.step(state, operation));
    },
    expects(state, operation) {
      if (!isLogged(operation)) return inputOf(operation).logged![0];
      return at(inputOf(operation), () => model?.expects?.(state, operation));
    },
  };
}

/** The user's model, if there is one. Throws UsageError. */
export function tableModelOf(spec: Spec, { model, timed = false }: DefinitionConfig): Model | null {
  if (isModel(model)) return adaptedModel(spec, model, timed);
  if (model === undefined) return null;
  const simpler = specificationOf(spec, model as AnySpecification);
  if (!isTransactional(simpler)) return simplerModel(simpler, [...spec.effects.keys()]);
  throw new UsageError('model: its state cannot hold a table. Use a Map');
}

/**
 * Builds a model from the user's simpler machine. Its commands are transactional too, and its
 * timers run when the real ones did. It accepts any result for a query that it lacks.
 */
function simplerModel(spec: Spec, effects: readonly string[]): Model<Uint8Array> {
  const builtIns = new BuiltIns();
  // `emit` does nothing, since the results of the real effects appear as commands in the history.
  const emit = Object.fromEntries(Array.from(effects, (name) => [name, (): void => {}]));

  /** A model has no pending effects, so `cancel` returns what it has returned to the real handler. */
  function cancelFor({ cancelled = [] }: Partial<Moment>): object {
    let left = cancelled;
    const cancel = (name: string, key: unknown): number => {
      const [{ length }, own] = [left, cancellationOf(name, key)];
      left = left.filter((one) => one !== own);
      return length - left.length;
    };
    return Object.fromEntries(effects.map((name) => [name, (key: unknown) => cancel(name, key)]));
  }

  function runTimer(state: object, moment: Moment, real?: TimerRun): boolean {
    const due = [...spec.timers]
      .map(([name, timer]) => ({ name, timer, deadline: timer.at(state) ?? Infinity }))
      .filter(({ deadline }) => deadline <= moment.time)
      .sort((one, other) => one.deadline - other.deadline);
    const next = due.find(({ name }) => name === real?.name) ?? due[0];
    if (next === undefined) return false;

    // The machine may answer between two rows, so a model that does more could not agree with it.
    let unreadRow = next.name === real?.name ? real.row : undefined;
    const key = unreadRow === undefined ? undefined : decodeKey(unreadRow);
    const context = {
      time: moment.time,
      emit,
      cancel: cancelFor(moment),
      get key(): unknown {
        unreadRow = undefined;
        return key;
      },
    };
    at(moment, () => next.timer.run(state, context));
    if (unreadRow === undefined) return true;
    throw new Error(
      `the timer ${next.name} runs row by row in the machine, so the model's timer must handle only that row: run(state, { key })`,
    );
  }

  /** Runs all due timers, since one run of a real timer may do the work of several in the model. */
  function catchUp(state: object, moment: Moment): void {
    for (let runs = 0; !moment.isBehind && runTimer(state, moment); runs += 1) {
      if (runs > MAX_TIMER_RUNS)
        throw new Error(
          `a timer of the model is stuck: ${STAYS_DUE}. If the model's timer handles only one key, the machine's timer has missed a row that is due in the model`,
        );
    }
  }

  function before(bytes: Uint8Array, operation: Operation): object {
    const state = decodeState(bytes) as object;
    const { timers = [], time, seed = [0, 0], isBehind = false } = inputOf(operation);
    for (const [position, run] of timers.entries()) {
      runTimer(state, run, run);
      if (timers[position + 1]?.time !== run.time) catchUp(state, run);
    }
    catchUp(state, { time, seed, isBehind });
    return state;
  }

  function run(bytes: Uint8Array, operation: Operation): { state: object; returned: unknown } {
    const { f } = operation;
    const { input, time, caller } = inputOf(operation);
    const context = { caller: callerFromJson(caller), emit, cancel: cancelFor(inputOf(operation)) };
    const state = before(bytes, operation);
    const request = encodeRequest(f, inputFromJson(spec, f, input));
    try {
      const returned = at(inputOf(operation), () =>
        perform(operationNamed(spec, f)!, state, request, time, context),
      );
      return { state, returned: decodeAnswer(encodeAnswer(returned)) };
    } finally {
      builtIns.restore();
    }
  }

  return {
    name: spec.name ?? 'machine',
    initial: () => encodeState(spec.state()),
    step(bytes, operation) {
      const { f, output } = operation;
      if (operationNamed(spec, f) === undefined) return bytes;
      const { state, returned } = run(bytes, operation);
      if (output !== undefined && !fits(returned, outputFromJson(output))) return null;
      if (!spec.commands.has(f)) return bytes;
      return encodeState(returned instanceof Rejection ? before(bytes, operation) : state);
    },
    expects: (bytes, operation) => outputToJson(run(bytes, operation).returned),
    key: (bytes) => Buffer.from(bytes).toString('latin1'),
    show: (bytes) => shown(decodeState(bytes)),
    isReadOnly: ({ f }) => !spec.commands.has(f),
  };
}

function fits(expected: unknown, actual: unknown): boolean {
  const isBuiltIn = actual instanceof Rejection && BUILT_IN.includes(actual.code);
  return isBuiltIn
    ? expected instanceof Rejection && expected.code === actual.code
    : agree(expected, actual);
}
