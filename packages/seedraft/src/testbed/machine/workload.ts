/**
 * The clients of a machine: drawn from its schemas, or the user's own. Until every member is
 * upgraded they send only what the earlier version understands, as a careful operator ensures.
 */
import type { ReadMode } from 'seedraft/replica';
import type { UserClient, UserOperation } from 'seedraft/sim';
import {
  decodeAnswer,
  encodeRequest,
  type Operation,
  parseInput,
  Rejection,
  type Spec,
} from '#machine';
import { isRecord, shown, UserMistake } from '#simulator';
import type { AnyClient } from './config.ts';
import { DrawnCalls, type Menu } from './drawn-calls.ts';
import { inputsOf } from './inputs/inputs.ts';
import type { Progress } from './progress.ts';
import {
  inputFromJson,
  inputToJson,
  operationNamed,
  outputFromJson,
  outputToJson,
  showCall,
} from './view.ts';

/** Creates the clients of one run. */
export type Workload = (
  isUpgraded: () => boolean,
  progress?: Progress,
) => (client: number) => UserClient;

/** Exercises the cluster's reads when there is nothing to ask. */
export const EMPTY_READ: UserOperation = {
  f: 'read nothing',
  input: null,
  query: ['read nothing'],
  output: () => null,
  isChecked: false,
};

/** Throws UsageError if the inputs of an operation cannot be drawn. */
export function drawnWorkload(spec: Spec, before: Spec | undefined): Workload {
  const current = menuOf(spec, '');
  const earlier = before && menuOf(withoutRemovedQueries(before, spec), 'before.');

  return (isUpgraded, progress) => {
    const calls = new DrawnCalls(progress);
    return () => ({
      next(draw) {
        const isEarlier = earlier !== undefined && !isUpgraded();
        const call = calls.next(isEarlier ? earlier : current, draw);
        return call ? operationOf(isEarlier ? before! : spec, call.f, call.input) : EMPTY_READ;
      },
      learn({ f, input }, output) {
        if (f === EMPTY_READ.f || (isRecord(output) && '$rejected' in output)) return;
        let values: unknown[] | undefined;
        calls.accepted(() => (values ??= [inputFromJson(spec, f, input), outputFromJson(output)]));
      },
    });
  };
}

/** Unlike commands, queries are not in the log, so one that nobody asks may be removed. */
function withoutRemovedQueries(before: Spec, spec: Spec): Spec {
  return { ...before, queries: new Map([...before.queries].filter(([f]) => spec.queries.has(f))) };
}

function menuOf(spec: Spec, prefix: string): Menu {
  const list = (group: keyof Menu): Menu[keyof Menu] =>
    Array.from(spec[group], ([f, one]) => [f, inputsOf(`${prefix}${group}.${f}`, one)]);
  return { commands: list('commands'), queries: list('queries') };
}

export function userWorkload(
  spec: Spec,
  before: Spec | undefined,
  create: (client: number) => AnyClient,
): Workload {
  return (isUpgraded) => (number) => {
    const client = create(number);
    return {
      next(draw) {
        const { f, input, mode } = validated(spec, client.next(draw));
        const isEarly = before !== undefined && !isUpgraded();
        if (isEarly && !understands(operationNamed(before, f), input)) return EMPTY_READ;
        return operationOf(spec, f, input, mode);
      },
      learn({ f, input: json }, output) {
        if (f === EMPTY_READ.f) return;
        const input = inputFromJson(spec, f, json);
        const returned = outputFromJson(output);
        const ending =
          returned instanceof Rejection ? { rejection: returned } : { result: returned };
        client.learn?.({ f, input, ...ending });
      },
    };
  };
}

function validated<Call extends { readonly f: string; readonly input?: unknown }>(
  spec: Spec,
  call: Call,
): Call {
  const operation = operationNamed(spec, call?.f);
  if (operation === undefined || 'command' in call || 'query' in call) {
    const names = [...spec.commands.keys(), ...spec.queries.keys()].join(', ');
    throw new UserMistake(
      `next of the workload must return { f, input }, where f is one of ${names}; it returned ${shown(call)}`,
    );
  }

  const parsed = parseInput(operation.input, call.input);
  if (parsed.ok) return call;
  throw new UserMistake(
    `the workload's ${showCall(call.f, call.input)} is not valid: ${parsed.message}`,
  );
}

function understands(operation: Operation | undefined, input: unknown): boolean {
  const parsed = operation && parseInput(operation.input, input);
  return parsed?.ok === true && !dropsKeys(input, parsed.value);
}

/** Schemas drop the keys that they do not know, such as an option of a later version. */
function dropsKeys(input: unknown, parsed: unknown): boolean {
  const areAlike = Array.isArray(input)
    ? Array.isArray(parsed)
    : isRecord(input) && isRecord(parsed);
  if (!areAlike) return false;
  const kept = parsed as Record<string, unknown>;
  return Object.entries(input as object).some(([key, one]) =>
    key in kept ? dropsKeys(one, kept[key]) : one !== undefined,
  );
}

const outputOf = (answer: unknown): unknown => outputToJson(decodeAnswer(answer));

function operationOf(spec: Spec, f: string, given: unknown, mode?: ReadMode): UserOperation {
  const request = encodeRequest(f, given);
  const input = inputToJson(spec, f, given);
  if (spec.commands.has(f)) return { f, input, output: outputOf, command: request };
  const query = { f, input, output: outputOf, query: request };
  return mode === undefined ? query : { ...query, mode };
}
