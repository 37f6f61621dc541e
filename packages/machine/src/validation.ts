/** Finds the operation that a request names, and validates its input. */

import { invalidInput, type ParsedInput, parseInput } from '../../codec/src/index.ts';
import { refusalOfCall } from './access.ts';
import {
  type Answer,
  checkedBy,
  encodeAnswer,
  inputOf,
  isRequest,
  type Request,
} from './protocol.ts';
import { rejectInput } from './reject-input.ts';
import { type Rejection, reject } from './rejection.ts';
import { type Operation, publicNames, type Spec } from './spec.ts';

/** A request that a handler can run. */
export interface Call {
  readonly operation: Operation;
  readonly input: unknown;
}

type Operations = ReadonlyMap<string, Operation>;

/** `mayEscape`: see `decodeValue`. This does not check who may call the operation. */
export function callOf(
  operations: Operations,
  request: unknown,
  mayEscape = true,
): Call | Rejection<string, string> {
  const operation = isRequest(request) ? operations.get(request[0]) : undefined;
  if (operation === undefined) {
    const known = publicNames(operations).join(', ') || 'none';
    return reject('UNKNOWN_OPERATION', `the machine has: ${known}`);
  }
  const parsed = parseRequest(operation, request as Request, mayEscape);
  return parsed.ok ? { operation, input: parsed.value } : rejectInput(parsed);
}

/** Answers a query that only validates the input of a command. Undefined for any other. */
export function answerToCheck(spec: Spec, query: unknown): Answer | undefined {
  const checked = checkedBy(query);
  if (checked === undefined || !spec.commands.has(checked[0])) return undefined;
  const call =
    refusalOfCall(spec, 'commands', checked[0], 'server') ?? callOf(spec.commands, checked);
  return encodeAnswer('code' in call ? call : undefined);
}

function parseRequest(
  { input: schema }: Operation,
  request: Request,
  mayEscape: boolean,
): ParsedInput {
  try {
    return parseInput(schema, inputOf(request, mayEscape));
  } catch (thrown) {
    return invalidInput((thrown as Error).message);
  }
}
