/** How a handler turns down an operation, and how its caller learns of that. */

/** What `reject` returns. */
export class Rejection<Code extends string = string, Details = unknown> {
  readonly code: Code;
  readonly details: Details;
  /** Makes the type nominal: a result with the keys `code` and `details` is no rejection. */
  declare private readonly brand: never;

  constructor(code: Code, details: Details) {
    this.code = code;
    this.details = details;
  }
}

/**
 * Turns down an operation: `return reject('TAKEN', { by: guest })`. The caller gets a RejectedError
 * with this code and these details. With tables, that undoes what the handler has changed; without,
 * it must not have changed the state.
 */
export function reject<const Code extends string, Details = undefined>(
  code: Code,
  details?: Details,
): Rejection<Code, Details> {
  if (typeof code !== 'string') throw new TypeError("reject needs a code: reject('TAKEN')");
  return new Rejection(code, details as Details);
}

/** Rejections that every machine has. Their details are a message. */
export type BuiltInRejection =
  | Rejection<'UNKNOWN_OPERATION', string>
  | Rejection<'INVALID_INPUT', string>;

/** Rejections that a definition with tables has besides. Their details are a message. */
export type TableRejection =
  | Rejection<'MACHINE_ERROR', string>
  | Rejection<'LIMIT_EXCEEDED', string>
  | Rejection<'DUPLICATE_KEY', string>
  | Rejection<'STATE_LIMIT', string>
  | Rejection<'TRY_AGAIN', string | undefined>
  | Rejection<'TOO_MANY_EFFECTS', string>
  | Rejection<'TOO_MANY_LIVE_QUERIES', string>;

/** An operation was rejected, and has changed nothing. */
export class RejectedError<Code extends string = string, Details = unknown> extends Error {
  readonly code: Code;
  readonly details: Details;
  /** Name of the command or query. */
  readonly operation: string;

  constructor(operation: string, { code, details }: Rejection<Code, Details>) {
    super(`${operation} was rejected: ${code}${typeof details === 'string' ? `: ${details}` : ''}`);
    this.name = 'RejectedError';
    this.code = code;
    this.details = details;
    this.operation = operation;
  }
}
