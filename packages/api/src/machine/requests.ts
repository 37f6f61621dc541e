/** Reads the parts of a request to a machine's HTTP API. All throw Failure. */

import {
  fromJson,
  MAX_IDEMPOTENCY_KEY_LENGTH,
  MIN_VISITOR_KEY_LENGTH,
  needsTables,
  type Spec,
} from '../../../machine/src/index.ts';
import type { ReadMode } from '../../../replica/src/index.ts';
import type { HttpRequest } from '../http.ts';
import { parseJsonBytes } from '../json-value.ts';
import { Failure } from './answers.ts';

const READ_MODES: readonly ReadMode[] = ['linearizable', 'lease', 'stale'];
/** A string of RFC 8941, as the draft asks; and the bare text that most clients send. */
const QUOTED_KEY = /^"((?:[ !#-[\]-~]|\\["\\])*)"$/;
const BARE_KEY = /^[!#-~][!-~]*$/;

/** Undefined for an empty body. A GET has it in the parameter `input` instead. */
export function jsonOf({ body, query, method }: HttpRequest): unknown {
  const text =
    body.length === 0 && method !== 'POST' ? Buffer.from(query.get('input') ?? '') : body;
  if (text.length === 0) return undefined;
  const parsed = parseJsonBytes(text);
  if (parsed.ok) return parsed.value;
  throw new Failure(400, parsed.code, parsed.message);
}

export function inputFrom(json: unknown): unknown {
  try {
    return fromJson(json, 'input');
  } catch (thrown) {
    throw new Failure(400, 'INVALID_INPUT', (thrown as Error).message);
  }
}

export const inputOf = (request: HttpRequest): unknown => inputFrom(jsonOf(request));

export function modeOf({ query }: HttpRequest): ReadMode {
  const written = query.get('mode') ?? 'linearizable';
  const mode = READ_MODES.find((one) => one === written);
  if (mode !== undefined) return mode;
  throw new Failure(400, 'BAD_REQUEST', `mode must be one of ${READ_MODES.join(', ')}.`);
}

export function idempotencyKeyOf({ headers, token }: HttpRequest, spec: Spec): string | undefined {
  const text = headers['idempotency-key'] as string | undefined;
  if (text === undefined) return undefined;
  const key = BARE_KEY.test(text) ? text : QUOTED_KEY.exec(text)?.[1]?.replace(/\\(.)/g, '$1');
  if (key === undefined || key === '' || key.length > MAX_IDEMPOTENCY_KEY_LENGTH) {
    const message = `Send one Idempotency-Key of 1 to ${MAX_IDEMPOTENCY_KEY_LENGTH} ASCII characters, such as a UUID.`;
    throw new Failure(400, 'BAD_REQUEST', message);
  }
  if (token === '' && spec.restrictsVisitors && key.length < MIN_VISITOR_KEY_LENGTH) {
    const message = `Without a token, an Idempotency-Key needs at least ${MIN_VISITOR_KEY_LENGTH} characters, since another visitor who guesses the key gets your result. Send a random key, such as crypto.randomUUID().`;
    throw new Failure(400, 'BAD_REQUEST', message);
  }
  return key;
}

/** A machine without tables cannot keep answers, so a retry with the key would run again. */
export function refuseIdempotencyKey({ headers }: HttpRequest): undefined {
  if (headers['idempotency-key'] === undefined) return;
  const message = `The command has not run, since ${needsTables('idempotency keys')}. Alternatively, send the command without the header Idempotency-Key, which seedraft/browser always sends.`;
  throw new Failure(400, 'BAD_REQUEST', message);
}
