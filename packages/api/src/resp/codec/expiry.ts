/**
 * Converts expiries of Redis commands to remaining milliseconds. Keys expire by cluster time, which
 * has no dates, so a date is converted with this member's clock when the command arrives.
 */
import { failure, integerOf, upperCase } from './arguments.ts';

/** Up to this many ms, adding cluster time is exact. */
const MAX_EXPIRY_MS = 2n ** 52n;

export type ExpiryUnit = 'EX' | 'PX' | 'EXAT' | 'PXAT';
export const EXPIRY_UNITS: readonly ExpiryUnit[] = ['EX', 'PX', 'EXAT', 'PXAT'];

/** Whether the plan of this command depends on the member's clock. */
export function readsClock([name, ...rest]: readonly Buffer[]): boolean {
  const isDate = (one: Buffer): boolean => one.length === 4 && /^[EP]XAT$/.test(upperCase(one));
  return /^(TIME|P?EXPIREAT)$/.test(upperCase(name)) || rest.some(isDate);
}

/** The ms until an expiry. Zero or negative if it has passed. */
export function timeLeft(argument: Buffer | undefined, unit: ExpiryUnit, command: string): number {
  const given = integerOf(argument);
  const ms = unit === 'EX' || unit === 'EXAT' ? given * 1000n : given;
  // Redis takes expiries of up to about 2^63 ms, so only below that is the limit ours.
  if (ms > MAX_EXPIRY_MS && ms < 2n ** 62n)
    throw invalidExpiry(command, `: the longest is ${MAX_EXPIRY_MS} ms`);
  if (ms > MAX_EXPIRY_MS || ms < -MAX_EXPIRY_MS) throw invalidExpiry(command);
  return Number(ms) - (unit === 'EXAT' || unit === 'PXAT' ? Date.now() : 0);
}

/** For the options of SET: a duration must be positive, but a date may have passed. */
export function optionTime(argument: Buffer, unit: ExpiryUnit, command: string): number {
  if (integerOf(argument) <= 0n) throw invalidExpiry(command);
  return Math.max(1, timeLeft(argument, unit, command));
}

function invalidExpiry(command: string, limit = ''): Error {
  return failure(`ERR invalid expire time in '${command}' command${limit}`);
}
