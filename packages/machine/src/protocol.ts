/**
 * The commands, queries and answers of a defined machine, as the log and the wire hold them.
 *
 * - request: `[name]` or `[name, input]`
 * - check: `{ check: request }`, a query that only validates the input of a command
 * - import: `{ import: [table, rows] }`, a command that sets rows, which are `[key, row]`
 * - with tables, those of tables/operations.ts
 * - answer: `[result]`, `[details, code]`, or `[message, code, true]` for a command that was
 *   applied and whose result cannot be sent, or `[message, code, ms]` for an operation that has not
 *   run, and is to be sent again after that time, or `[message, code, culprit]` for a built-in
 *   rejection
 *
 * Input, result, details and culprit are bytes (values/cbor.ts).
 */
import { Hash64, isPromise, isWellFormed } from '../../codec/src/index.ts';
import { type Culprit, RejectedError, Rejection } from './rejection.ts';
import { decodeValue, decodeWritten, encodeValue } from './values/cbor.ts';
import { unorderedDigest } from './values/digest.ts';
import { UnstorableError } from './values/storable.ts';

export type Request = readonly [name: string, input?: Uint8Array];
export type Answer = readonly [value: Uint8Array, code?: string, more?: true | number | Uint8Array];

const UNSENDABLE = 'RESULT_UNSENDABLE';

/** A command has taken effect, but its caller cannot get the result. */
export class UnsendableResult extends Error {
  override readonly name = 'UnsendableResult';
  readonly code = UNSENDABLE;
  readonly outcome = 'applied';
}

/** Encodes a command or query. Throws UnstorableError if the input cannot be stored. */
export function encodeRequest(name: string, input: unknown): Request {
  return input === undefined ? [name] : [name, encodeValue(input, 'input')];
}

export function isRequest(value: unknown): value is Request {
  if (!Array.isArray(value) || typeof value[0] !== 'string') return false;
  return value.length === 1 || (value.length === 2 && value[1] instanceof Uint8Array);
}

export const encodeCheck = (request: Request): object => ({ check: request });

/** The request that a query asks to validate, if it is a check. */
export function checkedBy(query: unknown): Request | undefined {
  const request = (query as { readonly check?: unknown } | null | undefined)?.check;
  return isRequest(request) ? request : undefined;
}

export interface Import {
  readonly table: string;
  readonly rows: readonly (readonly [key: unknown, row: unknown])[];
}

/** Encodes a command that sets rows. Throws UnstorableError if a row cannot be stored. */
export function encodeImport({ table, rows }: Import): object {
  return { import: encodeValue([table, rows], 'rows') };
}

export function isImport(command: unknown): command is { readonly import: unknown } {
  return (command as { readonly import?: unknown } | null | undefined)?.import !== undefined;
}

/** The rows that a command sets, if it is an import. */
export function importedBy(command: unknown): Import | Rejection | undefined {
  if (!isImport(command)) return undefined;
  try {
    const bytes = command.import;
    const [table, rows] = decodeValue(bytes as Uint8Array, 'rows') as [string, Import['rows']];
    return { table, rows: rows.map(([key, row]) => [key, row]) };
  } catch {
    return new Rejection('INVALID_INPUT', 'an import is the name of a table, and its rows');
  }
}

/** Decodes the input of a request, and throws if its bytes hold no storable value. */
export function inputOf([, input]: Request, mayEscape = true): unknown {
  return input === undefined ? undefined : decodeValue(input, 'input', mayEscape);
}

/** Encodes what a handler returned. Throws UnstorableError. */
export function encodeAnswer(returned: unknown): Answer {
  if (!(returned instanceof Rejection)) return [encodeValue(returned, 'result')];
  const { details, code, culprit } = returned;
  const answer = [encodeValue(details, 'details'), wellFormed(code)] as const;
  return culprit === undefined ? answer : [...answer, encodeValue(culprit, 'details')];
}

/** A code is a string of the log, not a value of the machine. */
const wellFormed = (code: string): string =>
  isWellFormed(code) ? code : code.replace(/\p{Cs}/gu, '\ufffd');

/** For a member, which must go on. A promise still throws, since it may change the state later. */
export function encodeAnswerOrFailure(returned: unknown): Answer {
  try {
    return encodeAnswer(returned);
  } catch (thrown) {
    if (!(thrown instanceof UnstorableError) || isPromise(returned)) throw thrown;
    const { message } = thrown;
    if (returned instanceof Rejection) return encodeAnswer(new Rejection(returned.code, message));
    return unsendable(message);
  }
}

export function tryAgain(delay: number, reason?: string): Answer {
  return [encodeValue(reason, 'details'), 'TRY_AGAIN', delay];
}

/** After how many ms the operation is to be sent again, if it has not run. */
export function retryDelayOf(answer: unknown): number | undefined {
  return isAnswer(answer) && typeof answer[2] === 'number' ? answer[2] : undefined;
}

export function unsendable(reason: string): Answer {
  return [encodeValue(reason, 'details'), UNSENDABLE, true];
}

/**
 * Hashes an answer, or those of a batch, by what an upgrade must keep: neither the order of keys
 * nor the messages of schemas.
 */
export function digestOfAnswers(answers: unknown): number {
  const hash = new Hash64();
  for (const [bytes, code = ''] of (isAnswer(answers) ? [answers] : answers) as Answer[]) {
    hash.text(code);
    if (code === 'UNKNOWN_OPERATION' || code === 'INVALID_INPUT' || code === UNSENDABLE) continue;
    hash.word(unorderedDigest(decodeWritten(bytes))!.lo);
  }
  return hash.lo;
}

const isAnswer = (value: unknown): value is Answer =>
  Array.isArray(value) && value[0] instanceof Uint8Array;

/** Returns what the handler returned: its result, or a Rejection. */
export function decodeAnswer(answer: unknown): unknown {
  if (!isAnswer(answer)) {
    throw new TypeError(
      'the cluster does not run a machine of defineMachine: start its members with --machine FILE',
    );
  }
  const [bytes, code, more] = answer;
  const value = decodeValue(bytes, 'result');
  if (code === undefined) return value;
  const culprit =
    more instanceof Uint8Array ? (decodeValue(more, 'details') as Culprit) : undefined;
  return new Rejection(code, value, culprit);
}

/** Returns the result of an operation, or throws RejectedError or UnsendableResult. */
export function resultOf(name: string, answer: unknown): unknown {
  const returned = decodeAnswer(answer);
  if (!(returned instanceof Rejection)) return returned;
  if ((answer as Answer)[2] !== true) throw new RejectedError(name, returned);
  throw new UnsendableResult(`${name} was applied, but ${returned.details}`);
}
