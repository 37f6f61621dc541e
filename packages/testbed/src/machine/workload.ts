/**
 * The clients of a machine: drawn from its schemas, or the user's own. Until every member is
 * upgraded they send only what the earlier version understands, as a careful operator ensures.
 */

import type { UserClient, UserDraw, UserOperation } from '../../../../sim/src/index.ts';
import { askInMix, isRecord, shown, UserMistake } from '../../../../sim/src/index.ts';
import {
  decodeAnswer,
  encodeRequest,
  keyedCall,
  mayCall,
  type Operation,
  onBehalfOf,
  parseInput,
  publicNames,
  Rejection,
  type Spec,
  withRoles,
} from '../../../machine/src/index.ts';
import type { ReadMode } from '../../../replica/src/index.ts';
import {
  Callers,
  callerFor,
  candidatesOf,
  type SimulatedCaller,
  simulatedCaller,
} from './callers.ts';
import type { AnyClient } from './config.ts';
import { DrawnCalls, type Menu } from './drawn-calls.ts';
import { inputsFor } from './inputs/inputs.ts';
import { KeyedCalls, OPERATORS, requesterOfSending, type Sending } from './keyed-calls.ts';
import type { Progress } from './progress.ts';
import type { GuidedCalls } from './tables/guided-calls.ts';
import { hadNoTime } from './tables/slow-handlers.ts';
import {
  callerFromJson,
  inputFromJson,
  inputToJson,
  operationNamed,
  outputFromJson,
  outputToJson,
  sentToJson,
  showCall,
} from './view.ts';

/**
 * Creates a run's clients. Those for real members get no `progress`, and use no callers or keys.
 */
export type Workload = (
  isUpgraded: () => boolean,
  progress?: Progress,
  guided?: GuidedCalls,
) => (client: number) => UserClient;

/** This read exercises the cluster's read path when there is no query to send. */
export const EMPTY_READ: UserOperation = {
  f: 'read nothing',
  input: null,
  query: ['read nothing'],
  output: () => null,
  isChecked: false,
};

const NOT_RUN: readonly string[] = ['COMMANDS_PAUSED', 'STATE_LIMIT'];

/** Builds a workload of drawn calls. Throws UsageError if an operation's inputs cannot be drawn. */
export function drawnWorkload(spec: Spec, before: Spec | undefined, hasKeys: boolean): Workload {
  const candidates = candidatesOf(spec);
  const current = menuOf(spec, '');
  const earlier = before && menuOf(withoutRemovedQueries(before, spec), 'before.');

  return (isUpgraded, progress, guided) => {
    const calls = new DrawnCalls(progress, guided);
    const callers = new Callers(progress ? candidates : [], () => guided?.callers() ?? null);
    const keys = hasKeys && progress ? new KeyedCalls() : null;
    const learn: NonNullable<UserClient['learn']> = ({ f, input }, output) => {
      if (f === EMPTY_READ.f || (isRecord(output) && '$rejected' in output)) return;
      let values: unknown[] | undefined;
      calls.accepted(() => (values ??= [inputFromJson(spec, f, input), outputFromJson(output)]));
    };
    return () => {
      const ownCaller = callers.forClient();
      const next: UserClient['next'] = (draw) => {
        const isEarlier = earlier !== undefined && !isUpgraded();
        const version = isEarlier ? before! : spec;
        const caller = version.caller ? ownCaller(draw) : null;
        const drawn = calls.next(isEarlier ? earlier : current, draw, (f) =>
          callerFor(version, f, caller, draw),
        );
        if (drawn === undefined) return EMPTY_READ;
        const sent = keys && version.commands.has(drawn.f) ? keys.next(drawn, draw) : drawn;
        // A key that is used again may combine one call's command with another's caller.
        const isAllowed =
          version.commands.has(sent.f) && mayCall(version, sent.f, requesterOfSending(sent));
        return operationOf(version, isAllowed ? sent : drawn);
      };
      return { next, learn };
    };
  };
}

/** Unlike commands, queries are not in the log, so an upgrade may safely remove an unused one. */
function withoutRemovedQueries(before: Spec, spec: Spec): Spec {
  return { ...before, queries: new Map([...before.queries].filter(([f]) => spec.queries.has(f))) };
}

function menuOf(spec: Spec, prefix: string, only?: string): Menu {
  const list = (group: 'commands' | 'queries'): Menu[typeof group] =>
    [...spec[group]]
      .filter(([f, { isInternal }]) => !isInternal && (only ?? f) === f)
      .map(([f, one]) => [f, inputsFor(`${prefix}${group}.${f}`, one)]);
  return { commands: list('commands'), queries: list('queries'), isEarlier: prefix !== '' };
}

export function userWorkload(
  spec: Spec,
  before: Spec | undefined,
  create: (client: number) => AnyClient,
): Workload {
  const candidates = candidatesOf(spec);
  return (isUpgraded, progress, guided) => {
    const callers = new Callers(progress ? candidates : [], () => guided?.callers() ?? null);
    const calls = new DrawnCalls(progress, guided);
    return (number) => {
      const client = create(number);
      const ownCaller = callers.forClient();
      const drawn = (draw: UserDraw, named?: string): ReturnType<AnyClient['next']> => {
        assertDrawable(spec, named);
        const { commands, queries } = menuOf(spec, '', named);
        // Commands stand in for missing queries, since `drawn` must not return an empty read.
        const menu = {
          commands,
          queries: queries.length > 0 ? queries : commands,
          isEarlier: false,
          isFixed: named !== undefined,
        };
        const { f, input, caller } = calls.next(menu, draw, (one) =>
          callerFor(spec, one, ownCaller(draw), draw),
        )!;
        return { f, input: structuredClone(input), caller: callerFromJson(caller?.json) };
      };
      return {
        next(draw) {
          const call = validated(
            spec,
            askInMix(draw, () => client.next(draw, (named) => drawn(draw, named))),
          );
          const { f, input, mode } = call;
          const caller = 'caller' in call ? givenCaller(spec, f, call.caller) : ownCaller(draw);
          const isEarly = before !== undefined && !isUpgraded();
          if (isEarly && !understands(operationNamed(before, f), input)) return EMPTY_READ;
          const version = isEarly ? before : spec;
          const isTaken = progress && version.caller && mayCall(version, f, 'caller');
          return operationOf(spec, { f, input, caller: isTaken ? caller : null }, mode);
        },
        learn({ f, input: json }, output) {
          if (f === EMPTY_READ.f) return;
          const input = inputFromJson(spec, f, json);
          const returned = outputFromJson(output);
          // A call that timed out, was postponed, or met a pause or a limit is treated like a lost request.
          if (hadNoTime(returned)) return;
          if (returned instanceof Rejection && NOT_RUN.includes(returned.code)) return;
          if (!(returned instanceof Rejection)) calls.accepted(() => [input, returned]);
          client.learn?.(completed(f, input, returned));
        },
      };
    };
  };
}

/** Builds the argument for a client's `learn`. */
export const completed = (f: string, input: unknown, returned: unknown): object =>
  returned instanceof Rejection
    ? { f, input, rejection: returned }
    : { f, input, result: returned };

export const operationNames = (spec: Spec): string[] => [
  ...publicNames(spec.commands),
  ...spec.queries.keys(),
];

/** Checks the argument of a workload's `drawn`, and throws UserMistake if it is invalid. */
export function assertDrawable(spec: Spec, f: string | undefined): void {
  if (
    f === undefined
      ? operationNames(spec).length > 0
      : operationNamed(spec, f)?.isInternal === false
  )
    return;
  throw new UserMistake(
    `the workload's drawn() takes no argument, or one of ${operationNames(spec).join(', ')}; it got ${shown(f)}`,
  );
}

export function isValidInput(
  spec: Spec,
  { f, input }: { readonly f: string; readonly input?: unknown },
): boolean {
  const operation = operationNamed(spec, f);
  return operation !== undefined && parseInput(operation.input, input).ok;
}

export function givenCaller(spec: Spec, f: string, given: unknown): SimulatedCaller | null {
  if (given === undefined) return null;
  try {
    if (spec.caller === undefined) throw new TypeError('the definition has no caller');
    if (!mayCall(spec, f, 'caller'))
      throw new TypeError(`${f} is only for your own server, so leave its caller out`);
    return simulatedCaller(given);
  } catch (thrown) {
    throw new UserMistake(
      `the workload's caller ${shown(given)} is not valid: ${(thrown as Error).message}`,
    );
  }
}

export function validated<Call extends { readonly f: string; readonly input?: unknown }>(
  spec: Spec,
  call: Call,
): Call {
  const operation = operationNamed(spec, call?.f);
  if (operation === undefined || operation.isInternal || 'command' in call || 'query' in call) {
    const names = operationNames(spec).join(', ');
    throw new UserMistake(
      `the workload's next() must return { f, input }, where f is one of ${names}; it returned ${shown(call)}${call === undefined ? '. To let the fuzzer generate a call, write next: (draw, drawn) => drawn()' : ''}`,
    );
  }

  const parsed = parseInput(operation.input, call.input);
  if (parsed.ok) return call;
  throw new UserMistake(
    `the workload's ${showCall(call.f, call.input)} is not valid: ${parsed.message}`,
  );
}

export function understands(operation: Operation | undefined, input: unknown): boolean {
  const parsed = operation && parseInput(operation.input, input);
  return parsed?.ok === true && !dropsKeys(input, parsed.value);
}

/** Whether a schema has stripped unknown keys, such as an option that a later version added. */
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

/** Callers and keys are sent as a member passes them on. */
export function operationOf(spec: Spec, sending: Sending, mode?: ReadMode): UserOperation {
  const { f, input: given, caller, key, isVisitor, operator } = sending;
  const request = encodeRequest(f, given);
  const json = inputToJson(spec, f, given);
  const input = sentToJson({
    input: json,
    caller: caller?.json,
    key,
    visitor: isVisitor,
    operator,
  });
  const sent =
    key === undefined
      ? onBehalfOf(caller === null ? undefined : { caller: caller.bytes }, request)
      : withRoles(keyedCall(spec, request, key, { ...sending, token: operator }), OPERATORS);
  if (spec.commands.has(f)) return { f, input, output: outputOf, command: sent, logged: request };
  const query = { f, input, output: outputOf, query: sent };
  return mode === undefined ? query : { ...query, mode };
}
