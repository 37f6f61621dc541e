/** Errors for bad arguments, with the codes and messages of Node, on which programs rely. */
import { inspect } from 'node:util';

/** Creates an error with a `code`, which Node also shows when the error is converted to text. */
export function codedError(
  Type: new (message: string) => Error,
  code: string,
  message: string,
): NodeJS.ErrnoException {
  const error = Object.assign(new Type(message), { code });
  const value = (): string => `${error.name} [${code}]: ${error.message}`;
  return Object.defineProperty(error, 'toString', { value, writable: true, configurable: true });
}

function described(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (typeof value === 'function') return `function ${value.name}`;
  if (typeof value === 'object') {
    const name = (value as { constructor?: { name?: string } }).constructor?.name;
    return name ? `an instance of ${name}` : inspect(value, { depth: -1 });
  }
  const text = inspect(value);
  return `type ${typeof value} (${text.length > 28 ? `${text.slice(0, 25)}...` : text})`;
}

const roleOf = (name: string): string => (name.includes('.') ? 'property' : 'argument');

/** `expected` continues "must be", such as `of type string`. */
export function invalidType(name: string, expected: string, value: unknown): Error {
  const message = `The "${name}" ${roleOf(name)} must be ${expected}. Received ${described(value)}`;
  return codedError(TypeError, 'ERR_INVALID_ARG_TYPE', message);
}

export function invalidValue(name: string, value: unknown, reason = 'is invalid'): Error {
  const message = `The ${roleOf(name)} '${name}' ${reason}. Received ${inspect(value)}`;
  return codedError(TypeError, 'ERR_INVALID_ARG_VALUE', message);
}

/** `range` continues "It must be", such as `an integer`. */
export function outOfRange(name: string, range: string, value: unknown): Error {
  const isLong = Number.isInteger(value) && Math.abs(value as number) > 2 ** 32;
  const received = inspect(value, { numericSeparator: isLong || typeof value === 'bigint' });
  const message = `The value of "${name}" is out of range. It must be ${range}. Received ${received}`;
  return codedError(RangeError, 'ERR_OUT_OF_RANGE', message);
}

export function abortError({ reason }: AbortSignal): Error {
  const error = new Error('The operation was aborted', { cause: reason });
  return Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' });
}

export function assertType(
  name: string,
  value: unknown,
  type: 'boolean' | 'function' | 'number' | 'object' | 'string',
): void {
  const isObject = value !== null && !Array.isArray(value);
  const actual: string = typeof value;
  if (actual === type && (type !== 'object' || isObject)) return;
  throw invalidType(name, `of type ${type}`, value);
}

export function assertInteger(
  name: string,
  value: unknown,
  min = Number.MIN_SAFE_INTEGER,
  max = Number.MAX_SAFE_INTEGER,
): asserts value is number {
  if (typeof value !== 'number') throw invalidType(name, 'of type number', value);
  if (!Number.isInteger(value)) throw outOfRange(name, 'an integer', value);
  if (value < min || value > max) throw outOfRange(name, `>= ${min} && <= ${max}`, value);
}

/** Accepts undefined. */
export function assertSignal(name: string, signal: unknown): void {
  if (signal === undefined) return;
  if (typeof signal === 'object' && signal !== null && 'aborted' in signal) return;
  throw invalidType(name, 'an instance of AbortSignal', signal);
}
