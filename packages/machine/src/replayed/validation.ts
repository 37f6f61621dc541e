/**
 * From feature level 3 an entry records whether each of its commands was valid for the member that
 * proposed it. So the log decides what is rejected, and not the code that replays it.
 */

import { isDeepStrictEqual } from 'node:util';
import { parseInput, prototypeOf } from '../../../codec/src/index.ts';
import { inputOf, type Request } from '../protocol.ts';
import { type Rejection, reject } from '../rejection.ts';
import type { Spec } from '../spec.ts';
import { type Call, callOf } from '../validation.ts';
import { ownCopy, rememberConstant, sharedParts } from '../values/own-copy.ts';

/**
 * - `true`: valid
 * - `2@22`: valid for version 2 of the machine on Node 22, whose schema returned the input as it
 *   was
 * - `copy`: valid, and the handler gets a copy of the input, since the schema has returned a
 *   constant in it.
 * - `[code, message]`: rejected
 */
export type Validation = true | string | readonly [code: string, message: string];

const NODE = Number.parseInt(process.versions.node, 10);
const COPY = 'copy';

/** See `Definition.validate`. */
export function validate(
  { commands, version }: Spec,
  request: unknown,
  whoLacks: (name: string) => string | null,
  mayCopy: boolean,
): Validation {
  const call = callOf(commands, request);
  if ('code' in call) return [call.code, call.details];
  const voter = whoLacks((request as Request)[0]);
  if (voter !== null) return ['UNKNOWN_OPERATION', `${voter} lacks it: upgrade that member first`];

  const constants = mayCopy ? constantsIn(call, request as Request) : [];
  if (constants.some((one) => ownCopy(one) !== one)) return COPY;
  return isDeepStrictEqual(call.input, inputOf(request as Request)) ? `${version}@${NODE}` : true;
}

/**
 * Call this before a handler runs. Without `copy` it may change a constant, which a member that
 * starts from a later snapshot never sees. Later copies must be the same on both.
 */
export function rememberConstants(call: Call, request: Request, validation?: Validation): void {
  if (validation === COPY) return;
  for (const one of constantsIn(call, request, validation !== undefined)) rememberConstant(one);
}

/** A constant is what the schema returns again for another decoding of the same input. */
function constantsIn({ operation, input }: Call, request: Request, mayEscape = true): object[] {
  if (typeof input !== 'object') return [];
  const again = parseInput(operation.input, inputOf(request, mayEscape));
  return again.ok ? sharedParts(input, again.value) : [];
}

/** The call of a command that was valid when it was proposed, or why this code cannot read it. */
export function validatedCall(
  { commands, version }: Spec,
  request: Request,
  validation: true | string,
): Call | Rejection<string, string> {
  const call = callOf(commands, request);
  if (validation === true) return call;
  if (validation === COPY) return 'code' in call ? call : { ...call, input: ownCopy(call.input) };

  const proposer = Number.parseInt(validation, 10);
  if (!('code' in call)) {
    const key = proposer > version ? droppedKey(inputOf(request), call.input) : null;
    return key === null ? call : reject('INVALID_INPUT', `its schema drops input${key}`);
  }
  // Schemas such as that of a URL differ between versions of Node, so there the proposer's counts.
  const isOnlyNode = proposer === version && validation !== `${version}@${NODE}`;
  if (call.code !== 'INVALID_INPUT' || !isOnlyNode) return call;
  return { operation: commands.get(request[0])!, input: inputOf(request) };
}

/** The path of a key that a schema has stripped, as object schemas do with unknown ones. */
function droppedKey(input: unknown, parsed: unknown): string | null {
  if (!isContainer(input) || !isContainer(parsed)) return null;
  for (const [key, value] of Object.entries(input)) {
    const inner = Object.hasOwn(parsed, key) ? droppedKey(value, parsed[key as never]) : '';
    if (inner !== null) return `.${key}${inner}`;
  }
  return null;
}

const isContainer = (value: unknown): value is object =>
  Array.isArray(value) || (value != null && prototypeOf(value) === Object.prototype);
