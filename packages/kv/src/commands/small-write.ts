/**
 * Recognises small commands with small answers. Several of them may share an entry of the log, and
 * with it the limit for the answers of one entry.
 */
import { isBytes } from '#codec';

const COMMAND_BYTES = 64;

/**
 * Estimates the bytes that a small write takes in the log. Returns Infinity for any other command.
 * The input has not been validated yet and may be malformed.
 */
export function smallWriteBytes(command: unknown): number {
  if (!Array.isArray(command)) return Infinity;
  const [name, namespace, key, value, options] = command as unknown[];
  const isSmall = name === 'increment' || (name === 'put' && hasSmallAnswer(options));
  if (!isSmall) return Infinity;
  return lengthOf(namespace) + lengthOf(key) + lengthOf(value) + COMMAND_BYTES;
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
