/**
 * The model of a machine. The operations of its histories have the input `{ input, time }`: the
 * JSON form, and the cluster time at which the operation took effect.
 */
import { isDeepStrictEqual } from 'node:util';
import { asHandler, shown, snapshotOf, sorted } from '../../../../sim/src/index.ts';
import type { Model, Operation } from '../../../check/src/index.ts';
import {
  assertNoRowTimers,
  DefinedMachine,
  decodeAnswer,
  encodeRequest,
  hasTables,
  ownCopy,
  parseInput,
  Rejection,
  type Spec,
  specOf,
} from '../../../machine/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import type { AnySpecification } from './config.ts';
import { takeStep } from './step.ts';
import {
  callerFromJson,
  inputFromJson,
  operationNamed,
  outputFromJson,
  outputToJson,
  type Sent,
  sentToJson,
  viewOf,
} from './view.ts';

interface TimedInput extends Sent {
  readonly time: number;
}

interface State {
  readonly snapshot: readonly unknown[];
  readonly value: object;
}

/** A model that runs one copy of the machine. It accepts any result for a query that it lacks. */
export function copyModel(spec: Spec): Model<State> {
  let machine: DefinedMachine | undefined;
  const stateOf = (one: DefinedMachine): State => ({ snapshot: snapshotOf(one), value: one.state });

  const run = (state: State, operation: Operation): unknown => {
    machine ??= new DefinedMachine(spec);
    machine.restore(state.snapshot);
    return perform(machine, operation);
  };

  return {
    name: spec.name ?? 'machine',
    initial: () => stateOf(new DefinedMachine(spec)),
    step(state, operation) {
      const { f, output } = operation;
      if (operationNamed(spec, f) === undefined) return state;
      const returned = run(state, operation);
      if (output !== undefined && !agree(returned, outputFromJson(output))) return null;
      return spec.commands.has(f) ? stateOf(machine!) : state;
    },
    expects: (state, operation) => outputToJson(run(state, operation)),
    key: ({ value }) => shown(value, Infinity),
    show: ({ value }) => shown(value),
    isReadOnly: ({ f }) => !spec.commands.has(f),
    describe: describerOf(spec),
  };
}

/** Like `copyModel`, but it mutates its state, so it cannot backtrack and checks only one order. */
export function inPlaceModel(spec: Spec): Model<DefinedMachine> {
  return {
    name: spec.name ?? 'machine',
    initial: () => new DefinedMachine(spec),
    step(machine, operation) {
      const { f, output } = operation;
      if (operationNamed(spec, f) === undefined) return machine;
      const returned = perform(machine, operation);
      return output === undefined || agree(returned, outputFromJson(output)) ? machine : null;
    },
    key: () => '',
    isReadOnly: ({ f }) => !spec.commands.has(f),
  };
}

/** Returns what the handler returned. */
function perform(machine: DefinedMachine, { f, input: timed }: Operation): unknown {
  const { spec } = machine;
  const { input, time } = timed as TimedInput;
  const request = encodeRequest(f, inputFromJson(spec, f, input));
  const kind = spec.commands.has(f) ? 'command' : 'query';
  return asHandler(`the ${kind} ${f}`, () => {
    takeStep(machine, { kind: 'timers', time, index: 0 });
    return decodeAnswer(takeStep(machine, { kind, request, time, index: 0 }));
  });
}

/** Compares two results, ignoring the order of keys and of the entries of a Map or Set. */
export function agree(expected: unknown, actual: unknown): boolean {
  const orderless = (returned: unknown): string => {
    if (!(returned instanceof Rejection)) return shown(sorted(returned, 'everything'), Infinity);
    return `rejected ${shown(returned.code, Infinity)} ${orderless(returned.details)}`;
  };
  return isDeepStrictEqual(expected, actual) || orderless(expected) === orderless(actual);
}

export function describerOf(spec: Spec): (operation: Operation) => string {
  const { call, result } = viewOf(spec);
  return ({ f, input, output }) =>
    `${call(f, sentToJson(input as TimedInput))} -> ${output === undefined ? '?' : result(output)}`;
}

/** The user's simpler machine, which borrows the schemas of the real one. Throws UsageError. */
export function specificationOf(spec: Spec, specification: AnySpecification): Spec {
  let simpler: Spec;
  try {
    simpler = specOf(specification, 'model');
    assertNoRowTimers(simpler.timers);
  } catch (thrown) {
    throw new UsageError((thrown as Error).message);
  }

  const missing = [...spec.commands.keys()].find((f) => !simpler.commands.has(f));
  if (missing !== undefined) throw new UsageError(`model: commands.${missing} is missing`);
  const withSchemas = (group: 'commands' | 'queries'): Spec[typeof group] =>
    new Map(
      Array.from(simpler[group], ([f, { run }]) => {
        const real = spec[group].get(f);
        if (real === undefined) throw new UsageError(`model: the machine has no ${group}.${f}`);
        return [f, { ...real, run }];
      }),
    );

  const name = simpler.name ?? spec.name;
  return { ...simpler, name, commands: withSchemas('commands'), queries: withSchemas('queries') };
}

/**
 * Adapts a model of seedraft/check, so that it sees parsed inputs and decoded results instead of
 * their JSON forms. With `timed`, inputs also hold `time`. An operation's caller is in `caller`.
 */
export function adaptedModel(spec: Spec, model: Model, timed: boolean): Model {
  const real = (operation: Operation): Operation => {
    const { f, output } = operation;
    const { input: json, time, caller } = operation.input as TimedInput;
    const parsed = parseInput(operationNamed(spec, f)?.input, inputFromJson(spec, f, json));
    const input = parsed.ok ? ownCopy(parsed.value) : undefined;
    return {
      ...operation,
      ...(caller !== undefined && { caller: callerFromJson(caller) }),
      input: timed ? { ...(input as object), time } : (input ?? null),
      // In a history, undefined is an unknown output.
      output: output === undefined ? undefined : (outputFromJson(output) ?? null),
    };
  };

  return {
    name: model.name,
    initial: (partition) => model.initial(partition),
    step: (state, operation) => model.step(state, real(operation)),
    expects(state, operation) {
      const expected = model.expects?.(state, real(operation));
      return expected === undefined ? undefined : outputToJson(expected);
    },
    key: (state) => model.key(state),
    show: (state) => model.show?.(state) ?? model.key(state),
    isReadOnly: (operation) => model.isReadOnly(real(operation)),
    refuses: (operation) => model.refuses?.(real(operation)) ?? null,
    describe: describerOf(spec),
    ...(model.partition && { partition: (operation) => model.partition!(real(operation)) }),
  };
}

/** Whether the state has tables. Returns null if `state()` throws, which the run will report. */
export function isTransactional({ state }: Spec): boolean | null {
  try {
    return hasTables(state());
  } catch {
    return null;
  }
}

export function isModel(model: unknown): model is Model {
  return typeof (model as Partial<Model> | null)?.step === 'function';
}
