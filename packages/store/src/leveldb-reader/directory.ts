/**
 * The directory port of recovery: synchronous and read-only. The simulator implements it with
 * simulated bytes, the node with real files.
 */

export interface Directory {
  /** File names in any order. */
  list(): readonly string[];
  size(name: string): number;
  /**
   * Reads at most `length` bytes. A partial read is allowed, and an empty one means the end of the
   * file. Returns null if the disk reports an error (EIO).
   */
  read(name: string, offset: number, length: number): Uint8Array | null;
}

export interface FileContents {
  readonly bytes: Uint8Array;
  /** Offsets that could not be read; their bytes are zeros. */
  readonly unreadable: readonly number[];
}

/**
 * After an unreadable position, reading continues at the next page, since the bytes behind it may
 * be intact.
 */
const PAGE_BYTES = 4096;

/** A read may fail once, as when a network disk reconnects. Only this many failures are damage. */
export const READ_ATTEMPTS = 3;

/** Reads a whole file in as many reads as needed. */
export function readWhole(directory: Directory, name: string): FileContents {
  return readExtent(directory, name, 0, directory.size(name));
}

/** Reads the bytes [offset, offset + length) of a file that is at least as long. */
export function readExtent(
  directory: Directory,
  name: string,
  offset: number,
  length: number,
): FileContents {
  const bytes = new Uint8Array(length);
  const unreadable: number[] = [];
  const end = offset + length;
  let at = offset;
  let wanted = length;
  let failures = 0;
  while (at < end) {
    const part = directory.read(name, at, Math.min(wanted, end - at));
    if (part !== null && part.length > 0) {
      bytes.set(part, at - offset);
      at += part.length;
      failures = 0;
    } else if (wanted > PAGE_BYTES) {
      wanted = PAGE_BYTES;
    } else if (++failures === READ_ATTEMPTS) {
      failures = 0;
      unreadable.push(at);
      at = Math.min(end, (Math.floor(at / PAGE_BYTES) + 1) * PAGE_BYTES);
    }
  }
  return { bytes, unreadable };
}
