/**
 * Reasons why a value cannot be encoded, or bytes cannot be decoded. The codes are stable, so
 * programs may branch on them; the reason is for people.
 */

/**
 * When encoding: UNSUPPORTED (outside the data model), UNDEFINED, NOT_FINITE, TOO_DEEP (or cyclic),
 * BAD_TEXT (a lone surrogate). When decoding: TRUNCATED, TRAILING (more than one item), MALFORMED
 * (not well-formed CBOR), UNSUPPORTED (tags, undefined, indefinite lengths), UNSAFE_INTEGER,
 * NOT_FINITE, BAD_TEXT (not UTF-8), BAD_KEY, DUPLICATE_KEY, TOO_DEEP.
 */
export type CodecCode =
  | 'UNSUPPORTED'
  | 'UNDEFINED'
  | 'NOT_FINITE'
  | 'BAD_KEY'
  | 'DUPLICATE_KEY'
  | 'BAD_TEXT'
  | 'TOO_DEEP'
  | 'UNSAFE_INTEGER'
  | 'TRUNCATED'
  | 'TRAILING'
  | 'MALFORMED';

/**
 * Thrown by `encode` and `decodeOrThrow`; the other functions return the same two fields as a
 * value.
 */
export class CodecError extends Error {
  readonly code: CodecCode;

  constructor(code: CodecCode, reason: string) {
    super(reason);
    this.name = 'CodecError';
    this.code = code;
  }
}

export interface Refused {
  readonly ok: false;
  readonly code: CodecCode;
  readonly reason: string;
}

/**
 * Converts an error that was thrown while encoding or decoding into a refusal. Any other error is a
 * broken invariant, and is thrown again.
 */
export function refusalOf(thrown: unknown): Refused {
  if (thrown instanceof CodecError) return { ok: false, code: thrown.code, reason: thrown.message };
  throw thrown;
}
