/** How a handler turns down an operation, and how its caller learns of that. */

/**
 * What caused a built-in rejection: the input fields or the index, so that a form can mark them,
 * and the id under which the member has logged an error that users may not read.
 */
export interface Culprit {
  readonly issues?: readonly {
    readonly path: readonly (string | number)[];
    readonly message: string;
  }[];
  readonly table?: string;
  readonly index?: string;
  readonly errorId?: string;
}

/** Copies only the properties of a Culprit from an error. */
export const culpritIn = ({ issues, table, index, errorId }: Culprit): Culprit => ({
  ...(issues !== undefined && { issues }),
  ...(table !== undefined && { table }),
  ...(index !== undefined && { index }),
  ...(errorId !== undefined && { errorId }),
});

/** What `reject` returns. */
export class Rejection<Code extends string = string, Details = unknown> {
  readonly code: Code;
  readonly details: Details;
  /** @internal */
  declare readonly culprit?: Culprit;
  /** Makes the type nominal: a result with the keys `code` and `details` is no rejection. */
  declare private readonly brand: never;

  constructor(code: Code, details: Details, culprit?: Culprit) {
    this.code = code;
    this.details = details;
    if (culprit !== undefined) this.culprit = culprit;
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
  Rejection<'UNKNOWN_OPERATION', string> | Rejection<'INVALID_INPUT', string>;

/** Rejections that a definition with tables has besides. Their details are a message. */
export type TableRejection =
  | Rejection<'UNAUTHORIZED', string>
  | Rejection<'MACHINE_ERROR', string>
  | Rejection<'LIMIT_EXCEEDED', string>
  | Rejection<'DUPLICATE_KEY', string>
  | Rejection<'STATE_LIMIT', string>
  | Rejection<'COMMANDS_PAUSED', string>
  | Rejection<'TRY_AGAIN', string | undefined>
  | Rejection<'TOO_MANY_EFFECTS', string>
  | Rejection<'TOO_MANY_LIVE_QUERIES', string>;

/** An operation was rejected, and has changed nothing. */
export class RejectedError<Code extends string = string, Details = unknown> extends Error {
  readonly code: Code;
  readonly details: Details;
  /** Name of the command or query. */
  readonly operation: string;
  /** With `INVALID_INPUT`: what is wrong, and where. An empty path stands for the whole input. */
  declare readonly issues?: NonNullable<Culprit['issues']>;
  /** With `DUPLICATE_KEY`: the name of the table. */
  declare readonly table?: string;
  /** With `DUPLICATE_KEY`: the name of the unique index. */
  declare readonly index?: string;
  /** For a caller or a visitor: the id under which the member has logged the error's text. */
  declare readonly errorId?: string;

  constructor(operation: string, { code, details, culprit = {} }: Rejection<Code, Details>) {
    super(`${operation} was rejected: ${code}${typeof details === 'string' ? `: ${details}` : ''}`);
    this.name = 'RejectedError';
    this.code = code;
    this.details = details;
    this.operation = operation;
    Object.assign(this, culpritIn(culprit));
  }
}

// A simulated program loads `seedraft` and `seedraft/browser` as separate bundles, each with a copy
// of this class. `instanceof` accepts the errors of every copy, so that it answers as in Node.
const IS_REJECTED = Symbol.for('seedraft.RejectedError');
Object.defineProperty(RejectedError.prototype, IS_REJECTED, { value: true });
Object.defineProperty(RejectedError, Symbol.hasInstance, {
  value(this: typeof RejectedError, value: unknown): boolean {
    if (this !== RejectedError) return Function.prototype[Symbol.hasInstance].call(this, value);
    return typeof value === 'object' && value !== null && IS_REJECTED in value;
  },
});

/** The rejections of a command with an idempotency key. */
export type KeyRejection = Rejection<'KEY_REUSED', string> | Rejection<'TOO_MANY_KEYS', string>;
