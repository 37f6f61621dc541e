/**
 * Recognises small commands with small answers. Several of them may share an entry of the log, and
 * with it the limit for the answers of one entry.
 */

const COMMAND_BYTES = 64;

/**
 * Approximate size in the log, in bytes. Infinity for any other command; the input may be
 * malformed, because it has not been validated yet.
 */
export function smallWriteBytes(command: unknown): number {
  if (!Array.isArray(command)) return Infinity;
  const [name, namespace, key, value, options] = command as unknown[];
  const isSmall = name === 'increment' || (name === 'put' && isAnsweredByLittle(options));
  if (!isSmall) return Infinity;
  return lengthOf(namespace) + lengthOf(key) + lengthOf(value) + COMMAND_BYTES;
}

/** False for a put that returns the previous item. */
function isAnsweredByLittle(options: unknown): boolean {
  if (options === undefined) return true;
  if (typeof options !== 'object' || options === null) return false;
  const { previous, ifAbsent, ifPresent } = options as Readonly<Record<string, unknown>>;
  return previous === undefined && ifAbsent === undefined && ifPresent === undefined;
}

function lengthOf(value: unknown): number {
  if (typeof value === 'string') return 3 * value.length;
  if (value instanceof Uint8Array) return value.length;
  return typeof value === 'object' && value !== null ? Infinity : 8;
}
