/**
 * Masks the secrets that this process has learned (learn.ts). Text for people passes through here;
 * what is hashed or replayed never does. A process that tests nothing learns no secret.
 */
import { isToken, type Masks } from './masks.ts';

/** A command must work as it is printed, even if a folder has the same name as a database. */
const COMMAND =
  /(\bseedraft (?:run|replay|explain|report|shrink|races|fuzz|chaos|check)(?: (?:\\\n +)?[\w./:+@-]+)+)/;

let currentMasks: () => Masks | null = () => null;

export function setMasks(current: () => Masks | null): void {
  currentMasks = current;
}

function maskedWith(masks: Masks, text: string): string {
  if (!text.includes('seedraft ')) return masks.apply(text);
  const parts = text.split(COMMAND);
  return parts
    .map((part, at) => (at % 2 === 0 ? masks.apply(part) : masks.apply(part, isToken)))
    .join('');
}

export function masked(text: string): string {
  const masks = currentMasks();
  return masks === null ? text : maskedWith(masks, text);
}

export const hasSecret = (bytes: Buffer): boolean =>
  currentMasks()?.occursIn(bytes.toString('latin1')) === true;

/** Masks each text in a value that is going to be written as JSON. The value stays unchanged. */
export function maskedValue<T>(value: T): T {
  const masks = currentMasks();
  if (masks === null) return value;
  const copy = (one: unknown): unknown => {
    if (typeof one === 'string') return maskedWith(masks, one);
    if (typeof one !== 'object' || one === null) return one;
    if (Array.isArray(one)) return one.map(copy);
    if (one instanceof Uint8Array) return maskedBytes(masks, one);
    if (Object.prototype.toString.call(one) !== '[object Object]') return one;
    if ('toJSON' in one && typeof one.toJSON === 'function') return copy(one.toJSON());
    return Object.fromEntries(Object.entries(one).map(copy) as [string, unknown][]);
  };
  return copy(value) as T;
}

function maskedBytes(masks: Masks, bytes: Uint8Array): Uint8Array {
  const text = Buffer.from(bytes).toString('latin1');
  return masks.occursIn(text) ? new Uint8Array(Buffer.from(masks.apply(text), 'latin1')) : bytes;
}
