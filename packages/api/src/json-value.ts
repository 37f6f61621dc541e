/**
 * Parses JSON into values that can be stored unchanged. Numbers are doubles, so integers that a
 * double cannot represent and numbers that overflow or underflow are refused; the client can send
 * them as strings. Text that is not UTF-8 is refused too.
 */
import { isUtf8 } from 'node:buffer';
import type { KvValue } from 'seedraft/kv';

/**
 * Strings match as a whole, so that digits inside them do not count as numbers; a number includes
 * its fraction and exponent.
 */
const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?/g;

export type ParsedJson =
  | { readonly ok: true; readonly value: KvValue }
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
    value = JSON.parse(text) as KvValue;
  } catch (thrown) {
    const message = `Invalid JSON: ${(thrown as Error).message}.`;
    return { ok: false, code: 'NOT_JSON', message };
  }

  const token = text.match(TOKENS)?.find(wouldChange);
  if (token === undefined) return { ok: true, value };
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

/** Whether storing the token would change it. Rounding a fraction to a double does not count. */
function wouldChange(token: string): boolean {
  if (token.startsWith('"')) return false;
  if (/[.eE]/.test(token)) {
    const number = Number(token);
    return number === 0 ? /^[^eE]*[1-9]/.test(token) : !Number.isFinite(number);
  }
  return token.length > 15 && String(Number(token)) !== token;
}
