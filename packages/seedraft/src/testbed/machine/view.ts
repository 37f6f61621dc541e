/**
 * The operations of a machine in histories, and for people. A history holds JSON forms: the input,
 * or null if the operation takes none, and the result, or `{"$rejected": {code, details}}`.
 */
import {
  decodeAnswer,
  fromJson,
  inputOf,
  isRequest,
  type Operation,
  Rejection,
  type Spec,
  toJson,
} from '#machine';
import type { MachineView } from '#simulator';
import { isRecord, shown } from '#simulator';

export function operationNamed(spec: Spec, f: string): Operation | undefined {
  return spec.commands.get(f) ?? spec.queries.get(f);
}

export function inputToJson(spec: Spec, f: string, input: unknown): unknown {
  return operationNamed(spec, f)?.input === undefined && input === undefined ? null : toJson(input);
}

export function inputFromJson(spec: Spec, f: string, json: unknown): unknown {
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

export function showReturned(returned: unknown): string {
  if (!(returned instanceof Rejection)) return shown(returned);
  const { code, details } = returned;
  return `rejected: ${code}${details === undefined ? '' : ` ${shown(details)}`}`;
}

export function viewOf(spec: Spec): MachineView {
  return {
    call: (f, input) => showCall(f, inputFromJson(spec, f, input)),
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
