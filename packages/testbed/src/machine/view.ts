/**
 * Converts a machine's operations for histories and for display. A history holds JSON forms. The
 * input is null if the operation takes none, and `{"$call": {input, caller, key}}` if the call has
 * a caller or a key. The output is the result, or `{"$rejected": {code, details}}`.
 */

import type { MachineView } from '../../../../sim/src/index.ts';
import { isRecord, shown } from '../../../../sim/src/index.ts';
import {
  type Call,
  decodeAnswer,
  decodeWritten,
  fromJson,
  inputOf,
  isRequest,
  type Operation,
  Rejection,
  type Run,
  type Spec,
  toJson,
} from '../../../machine/src/index.ts';

export function operationNamed(spec: Spec, f: string): Operation | undefined {
  return spec.commands.get(f) ?? spec.queries.get(f);
}

export function inputToJson(spec: Spec, f: string, input: unknown): unknown {
  return operationNamed(spec, f)?.input === undefined && input === undefined ? null : toJson(input);
}

/** The JSON forms of what a client has sent. */
export interface Sent {
  readonly input: unknown;
  readonly caller?: unknown;
  readonly key?: string | undefined;
  /** The key is a visitor's. */
  readonly visitor?: true | undefined;
  /** The operator's token with which the server has sent the key. */
  readonly operator?: string | undefined;
}

export function sentToJson({ input, caller, key, visitor, operator }: Sent): unknown {
  if (caller === undefined && key === undefined) return input;
  const sender = { ...(caller !== undefined && { caller }), ...(visitor && { visitor }) };
  return { $call: { input, ...sender, ...(key && { key }), ...(operator && { operator }) } };
}

export function sentFromJson(json: unknown): Sent {
  return isRecord(json) && Object.keys(json).join() === '$call'
    ? (json.$call as Sent)
    : { input: json };
}

export const callerFromJson = (json: unknown): unknown =>
  json === undefined ? undefined : fromJson(json, 'caller');

export function inputFromJson(spec: Spec, f: string, sent: unknown): unknown {
  const json = sentFromJson(sent).input;
  const isAbsent = operationNamed(spec, f)?.input === undefined && json === null;
  return isAbsent ? undefined : fromJson(json, 'input');
}

/** Converts what a handler returned. */
export function outputToJson(returned: unknown): unknown {
  if (!(returned instanceof Rejection)) return toJson(returned);
  return { $rejected: { code: returned.code, details: toJson(returned.details) } };
}

export function outputFromJson(json: unknown): unknown {
  const isRejection = isRecord(json) && Object.keys(json).join() === '$rejected';
  if (!isRejection) return fromJson(json, 'result');
  const { code, details } = json.$rejected as Rejection;
  return new Rejection(code, fromJson(details, 'details'));
}

export function showCall(f: string, input: unknown): string {
  return `${f}(${input === undefined ? '' : shown(input)})`;
}

export function showRequest(request: unknown): string {
  return isRequest(request) ? showCall(request[0], inputOf(request)) : shown(request);
}

/** This prefix of an effect's key suffices to identify the effect within a run. */
export const effectLabel = (key: string): string => key.slice(0, 8);

export const showEffect = ({ key, name, input }: Pick<Run, 'key' | 'name' | 'input'>): string =>
  `the effect ${effectLabel(key)}, ${showCall(name, input)}`;

export function showSender(caller: unknown, key?: string, isVisitor?: true): string {
  const by = caller ? ` by ${shown(caller)}` : isVisitor && ' by a visitor';
  return (by ?? '') + (key ? ` with the key ${shown(key)}` : '');
}

/** A request with what a member has added to it: `book({"seat":3}) by {"id":"ann"}`. */
export function showSent(request: unknown, call: Partial<Call> = {}): string {
  const { caller, key, isVisitor, effect } = call;
  const origin = effect === undefined ? '' : ` for the effect ${effectLabel(effect)}`;
  return (
    showRequest(request) + showSender(caller && decodeWritten(caller), key?.[1], isVisitor) + origin
  );
}

export function showReturned(returned: unknown): string {
  if (!(returned instanceof Rejection)) return shown(returned);
  const { code, details } = returned;
  return `rejected: ${code}${details === undefined ? '' : ` ${shown(details)}`}`;
}

export function viewOf(spec: Spec): MachineView {
  return {
    call(f, sent) {
      const { caller, key, visitor, operator } = sentFromJson(sent);
      const sender = showSender(callerFromJson(caller), key, visitor);
      const token = operator ? ` and the token ${shown(operator)}` : '';
      return showCall(f, inputFromJson(spec, f, sent)) + sender + token;
    },
    result: (output) => showReturned(outputFromJson(output)),
    request: showRequest,
    answer(answer) {
      // Entries of the session table have plain results.
      const isAnswer = Array.isArray(answer) && answer[0] instanceof Uint8Array;
      return isAnswer ? showReturned(decodeAnswer(answer)) : shown(answer);
    },
    state: (machine) => (machine as typeof machine & { readonly state: object }).state,
  };
}
