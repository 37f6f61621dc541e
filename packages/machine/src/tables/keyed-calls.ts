/** Which idempotency keys a call may have, and the scope of each. */
import { createHash } from 'node:crypto';
import type { Spec } from '../spec.ts';
import type { User } from './operations.ts';

export const MAX_IDEMPOTENCY_KEY_LENGTH = 255;
/**
 * Visitors cannot be told apart, so whoever guesses a visitor's key gets that visitor's result.
 * This is the length of 128 random bits in base64.
 */
export const MIN_VISITOR_KEY_LENGTH = 22;

/** Explains why a key cannot be used, or returns null. */
export function describeInvalidKey(
  key: unknown,
  spec: Spec,
  user: User | undefined,
): string | null {
  if (typeof key !== 'string' || !/^[ -~]+$/.test(key) || key.length > MAX_IDEMPOTENCY_KEY_LENGTH)
    return `idempotencyKey must be a string of 1 to ${MAX_IDEMPOTENCY_KEY_LENGTH} ASCII characters, such as a UUID`;
  if (user?.isVisitor && spec.restrictsVisitors && key.length < MIN_VISITOR_KEY_LENGTH)
    return `a visitor's idempotencyKey needs at least ${MIN_VISITOR_KEY_LENGTH} characters, since another visitor who guesses the key gets its result. Give a random key, such as crypto.randomUUID()`;
  return null;
}

/**
 * The scope of a key that no caller owns. `token` is an operator's, or '' for none. The log must
 * not hold the token, and a part of its hash tells it from the few others.
 */
export function scopeOfKey(token: string, spec: Spec, isVisitor: boolean): string {
  if (isVisitor) return '';
  if (token !== '') return createHash('sha256').update(token).digest('hex').slice(0, 12);
  // A visitor must not be able to take a key that the application's server will use.
  return spec.restrictsVisitors ? 'server' : '';
}
