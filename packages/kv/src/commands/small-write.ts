/**
 * Recognises small commands with small answers. Several of them may share an entry of the log, and
 * with it the limit for the answers of one entry.
 */
import { isBytes } from '../../../codec/src/index.ts';

const COMMAND_BYTES = 64;

/**
 * Estimates the bytes that a small write takes in the log. Returns Infinity for any other command.
 * The input has not been validated yet and may be malformed.
 *
 * A transaction of small writes counts too, although its answer has an item if a guard fails. Where
 * that item exceeds the limit, the transaction is refused with TOO_LARGE, and can be sent again.
 */
export function smallWriteBytes(command: unknown): number {
  if (!Array.isArray(command)) return Infinity;
  if (command[0] !== 'transact') return bytesOfStep(command);
  return sumOf(command[1], bytesOfGuard) + sumOf(command[2], bytesOfStep) + COMMAND_BYTES;
}

/** The keys that get a new revision from a command for which `smallWriteBytes` is finite. */
export function revisedKeys(command: unknown): string[] {
  const [name, namespace, key] = command as unknown[];
  if (name === 'transact') return (key as unknown[]).flatMap(revisedKeys);
  return name === 'deleteMany' ? [] : [`${String(namespace)}\0${String(key)}`];
}

function bytesOfStep(step: unknown): number {
  if (!Array.isArray(step)) return Infinity;
  const [name, namespace, key, value, options] = step as unknown[];
  const isSmall =
    name === 'increment' ||
    name === 'persist' ||
    name === 'deleteMany' ||
    (name === 'expire' && options === undefined) ||
    (name === 'put' && hasSmallAnswer(options));
  if (!isSmall) return Infinity;
  const keyBytes = name === 'deleteMany' ? sumOf(key, (one) => lengthOf(one) + 1) : lengthOf(key);
  return lengthOf(namespace) + keyBytes + lengthOf(value) + COMMAND_BYTES;
}

function bytesOfGuard(guard: unknown): number {
  if (!Array.isArray(guard)) return Infinity;
  const [namespace, key, expected] = guard as unknown[];
  // Such a guard reads a whole range of keys.
  if (Array.isArray(expected) && expected[0] === 'keys') return Infinity;
  return lengthOf(namespace) + lengthOf(key) + sumOf(expected, lengthOf);
}

function sumOf(list: unknown, bytesOf: (item: unknown) => number): number {
  return Array.isArray(list) ? list.reduce((sum, item) => sum + bytesOf(item), 0) : Infinity;
}

/** Whether a put with these options has a small answer, one that cannot contain an item. */
function hasSmallAnswer(options: unknown): boolean {
  if (options === undefined) return true;
  if (typeof options !== 'object' || options === null) return false;
  const { previous, ifAbsent, ifPresent } = options as Readonly<Record<string, unknown>>;
  return previous === undefined && ifAbsent === undefined && ifPresent === undefined;
}

function lengthOf(value: unknown): number {
  if (typeof value === 'string') return 3 * value.length;
  if (isBytes(value)) return value.length;
  return typeof value === 'object' && value !== null ? Infinity : 8;
}
