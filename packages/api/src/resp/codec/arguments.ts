/** Parses arguments as numbers and words, with Redis's own error messages. */
import { Failure } from './reply.ts';
import type { Arguments } from './request-parser.ts';

const MIN_INT64 = -0x8000_0000_0000_0000n;
const MAX_INT64 = 0x7fff_ffff_ffff_ffffn;
const DECIMAL = /^(?:0|-?[1-9][0-9]{0,18})$/;

export const NOT_AN_INTEGER = 'ERR value is not an integer or out of range';
export const SYNTAX = 'ERR syntax error';

export function failure(text: string): Failure {
  return new Failure(text);
}

export function arityFailure(name: string): Failure {
  return new Failure(`ERR wrong number of arguments for '${name}' command`);
}

/**
 * Shortens an argument for an error message: at most `maxBytes` bytes, one character each, up to
 * the first zero byte.
 */
export function excerpt(argument: Buffer, most = 128): string {
  const text = argument.toString('latin1', 0, Math.max(0, most));
  const zero = text.indexOf('\0');
  return zero < 0 ? text : text.slice(0, zero);
}

/** An argument in upper case, for comparing options. */
export function upperCase(argument: Buffer | undefined): string {
  return argument === undefined ? '' : argument.toString('latin1').toUpperCase();
}

/** Parses a signed 64-bit integer. */
export function integerOf(argument: Buffer | undefined, message = NOT_AN_INTEGER): bigint {
  const text = argument?.toString('latin1', 0, 21) ?? '';
  const integer = DECIMAL.test(text) ? BigInt(text) : null;
  if (integer === null || integer < MIN_INT64 || integer > MAX_INT64) throw new Failure(message);
  return integer;
}

/** Parses an integer from `min` to `max`, which must be safe integers. */
export function numberOf(
  argument: Buffer | undefined,
  min: number,
  most: number,
  message = NOT_AN_INTEGER,
): number {
  const number = Number(integerOf(argument, message));
  if (number < min || number > most) throw new Failure(message);
  return number;
}

/** Parses the options from argument `from` on. `known` gives each one's number of operands. */
export function optionsOf(
  args: Arguments,
  from: number,
  known: Readonly<Record<string, 0 | 1>>,
): ReadonlyMap<string, Buffer | null> {
  const options = new Map<string, Buffer | null>();
  for (let at = from; at < args.length; at += 1) {
    const name = upperCase(args[at]);
    const operands = Object.hasOwn(known, name) ? known[name]! : null;
    const operand = args[at + 1];
    if (operands === null || (operands === 1 && operand === undefined)) throw failure(SYNTAX);
    options.set(name, operands === 1 ? operand! : null);
    at += operands;
  }
  return options;
}
