/**
 * Computes the owner of an emitted effect, and the handle under which `cancel` finds it. The effect's
 * row and its index entries repeat both, so a handle or a long owner is stored as a digest.
 */
import { createHash } from 'node:crypto';
import type { EffectSpec } from '../../effect-spec.ts';
import type { Owner } from '../built-in/effects.ts';
import { encodeKey, isKey } from '../rows/keys.ts';

/** The longest encoded key that is stored as it is. */
const MAX_LENGTH = 80;
/** A long owner keeps this many characters before its digest, so that operators can recognise it. */
const SHOWN_LENGTH = 12;

const digestOf = (encoded: string): string =>
  createHash('sha256').update(encoded).digest('base64url').slice(0, 22);

export function storedOwner(owner: Owner): Owner {
  const encoded = encodeKey(owner);
  if (encoded.length <= MAX_LENGTH) return owner;
  return `${String(owner).slice(0, SHOWN_LENGTH)}...${digestOf(encoded)}`;
}

/** Returns undefined if the definition names no owner for this input. */
export function namedOwner(name: string, effect: EffectSpec, input: unknown): Owner | undefined {
  const owner = effect.owner?.(input) ?? undefined;
  if (owner === undefined) return undefined;
  if (isKey(owner) && typeof owner !== 'object') return storedOwner(owner);
  throw new TypeError(`effects.${name}.owner must return a string, a number or undefined`);
}

/** `source` names the function that has returned or received the key. */
export function handleOf(key: unknown, source: string): string {
  if (isKey(key)) return digestOf(encodeKey(key));
  throw new TypeError(`the key of ${source} must be a string, a number, or an array of those`);
}
