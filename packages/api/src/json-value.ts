/**
 * Parses JSON into values that can be stored unchanged. Numbers are doubles, so integers that a
 * double cannot represent and numbers that overflow or underflow are refused; the client can send
 * them as strings. Text that is not UTF-8 is refused too.
 */

import { isUtf8 } from 'node:buffer';
import type { KvValue } from '../../kv/src/index.ts';
import { parseJsonText } from '../../machine/src/index.ts';

/**
 * Strings match as a whole, so that digits inside them do not count as numbers; a number includes
 * its fraction and exponent.
 */
const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?/g;

export type ParsedJson =
  | {
      readonly ok: true;
      readonly value: KvValue;
      /** The source text of the first fractional number that was rounded to fit a double. */
      readonly rounded?: string;
    }
  | {
      readonly ok: false;
      readonly code: 'NOT_JSON' | 'BAD_VALUE' | 'BAD_REQUEST';
      readonly message: string;
      /** The inexact value, if there is one. It serves only to choose the format of the error. */
      readonly readable?: KvValue;
    };

export function parseJson(text: string): ParsedJson {
  let value: KvValue;
  try {
    value = parseJsonText(text) as KvValue;
  } catch (thrown) {
    const message = `Invalid JSON: ${(thrown as Error).message}.`;
    return { ok: false, code: 'NOT_JSON', message };
  }

  const inexact = text.match(TOKENS)?.filter(isInexact) ?? [];
  if (inexact.length === 0) return { ok: true, value };
  const token = inexact.find((one) => !isRoundedFraction(one));
  if (token === undefined) return { ok: true, value, rounded: inexact[0]! };
  const message = `The number ${token.slice(0, 32)} cannot be stored exactly: send it as a string.`;
  return { ok: false, code: 'BAD_VALUE', message, readable: value };
}

export function parseJsonBytes(bytes: Buffer): ParsedJson {
  // RFC 8259 lets a parser ignore a byte order mark, which tools on Windows write.
  const text = bytes.toString('utf8').replace(/^\uFEFF/, '');
  const parsed = parseJson(text);
  if (isUtf8(bytes)) return parsed;

  const readable = parsed.ok ? parsed.value : parsed.readable;
  const message = 'The JSON text is not UTF-8. Send binary values as base64.';
  return { ok: false, code: 'BAD_REQUEST', message, ...(readable !== undefined && { readable }) };
}

/** The most digits that `toPrecision` gives. */
const MAX_PRECISION = 100;

/** Whether the JSON token is a number that loses digits when it is parsed as a double. */
function isInexact(token: string): boolean {
  if (token.startsWith('"') || (token.length <= 15 && !/[eE]/.test(token))) return false;
  const number = Number(token);
  if (String(number) === token) return false;
  if (!/[.eE]/.test(token) || !Number.isFinite(number)) return true;

  const digits = significantDigits(token);
  if (digits === significantDigits(String(number))) return false;
  // Other languages print a double with more digits than it needs, such as 0.10000000000000001.
  return (
    digits.length > MAX_PRECISION || digits !== significantDigits(number.toPrecision(digits.length))
  );
}

/** Returns the digits without the exponent and without leading or trailing zeros. */
const significantDigits = (token: string): string =>
  /[1-9](?:\d*[1-9])?/.exec(token.replace(/\.|[eE].*/g, ''))?.[0] ?? '';

/** Whether an inexact number has lost only digits after its decimal point. */
function isRoundedFraction(token: string): boolean {
  const size = Math.abs(Number(token));
  return size > 0 && size <= Number.MAX_SAFE_INTEGER;
}
