/**
 * From feature level 3 an entry records whether each of its commands was valid for the member that
 * proposed it. So the log decides what is rejected, and not the code that replays it.
 */
import { isDeepStrictEqual } from 'node:util';
import { inputOf, isRequest, type Request } from './protocol.ts';
import { type Rejection, reject } from './rejection.ts';
import { invalid, type Parsed, parseInput } from './schema.ts';
import type { Operation } from './spec.ts';

/**
 * - `true`: valid
 * - a version of Node: valid there, and the schema returned the input as it was
 * - `[code, message]`: rejected
 */
export type Validation = true | string | readonly [code: string, message: string];

/** A request that a handler can run. */
export interface Call {
  readonly operation: Operation;
  readonly input: unknown;
}

type Operations = ReadonlyMap<string, Operation>;

/** `mayEscape`: see `decodeValue`. */
export function callOf(
  operations: Operations,
  request: unknown,
  mayEscape = true,
): Call | Rejection<string, string> {
  const operation = isRequest(request) ? operations.get(request[0]) : undefined;
  if (operation === undefined) {
    const known = [...operations.keys()].join(', ') || 'none';
    return reject('UNKNOWN_OPERATION', `the machine has: ${known}`);
  }
  const parsed = parseRequest(operation, request as Request, mayEscape);
  return parsed.ok ? { operation, input: parsed.value } : reject('INVALID_INPUT', parsed.message);
}

function parseRequest({ input: schema }: Operation, request: Request, mayEscape: boolean): Parsed {
  try {
    return parseInput(schema, inputOf(request, mayEscape));
  } catch (thrown) {
    return invalid((thrown as Error).message);
  }
}

/** `whoLacks` describes a voter whose version lacks a command, or returns null. */
export function validate(
  commands: Operations,
  request: unknown,
  whoLacks: (name: string) => string | null,
): Validation {
  const call = callOf(commands, request);
  if ('code' in call) return [call.code, call.details];
  const voter = whoLacks((request as Request)[0]);
  if (voter !== null) return ['UNKNOWN_OPERATION', `${voter} lacks it: upgrade that member first`];
  return isDeepStrictEqual(call.input, inputOf(request as Request)) ? process.versions.node : true;
}

/**
 * The call of a command that was valid when it was proposed, or why this code cannot read it.
 * Schemas such as that of a URL differ between versions of Node, so there the proposer's counts.
 */
export function validatedCall(
  commands: Operations,
  request: Request,
  validation: true | string,
): Call | Rejection<string, string> {
  const call = callOf(commands, request);
  const isOtherNode = validation !== true && validation !== process.versions.node;
  if (!('code' in call) || call.code !== 'INVALID_INPUT' || !isOtherNode) return call;
  return { operation: commands.get(request[0])!, input: inputOf(request) };
}
