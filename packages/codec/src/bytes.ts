/**
 * Allocation of the byte arrays that this package returns. V8 keeps arrays of up to 64 bytes on its
 * heap; a larger one needs memory from the operating system, which takes a microsecond or two
 * (measured: 1.5 us against 0.1 us for 100 bytes), and most messages and entries are just above
 * that limit. So arrays of medium size are cut from shared blocks, and never overlap. The cost: an
 * array that is kept alive keeps its block of 8 KiB alive.
 */

const ON_HEAP = 64;
const BLOCK = 8192;
/**
 * Above this size a shared block would be mostly waste, and allocating is cheap compared with
 * copying.
 */
export const LARGEST = 1024;

/**
 * From this length on, copying natively is faster than a loop, although a part of an array needs a
 * view first.
 */
const LOOPED = 40;
const WHOLE = 8;

let block = new ArrayBuffer(BLOCK);
let used = 0;
// Copies have blocks of their own: encoded bytes are often kept (entries, values), copies out of
// messages seldom, and in common blocks the few would keep the many alive.
let copies = new ArrayBuffer(BLOCK);
let usedByCopies = 0;

/**
 * Returns zeroed bytes. Their `buffer` may be larger and shared, so use byteOffset, and never
 * transfer it.
 */
export function allocate(length: number): Uint8Array {
  return length <= ON_HEAP ? new Uint8Array(length) : allocateOffHeap(length);
}

/** Like `allocate`, for bytes that get views: V8 would first move a small array off its heap. */
export function allocateOffHeap(length: number): Uint8Array {
  if (length > LARGEST) return new Uint8Array(length);
  if (used + length > BLOCK) {
    block = new ArrayBuffer(BLOCK);
    used = 0;
  }
  const bytes = new Uint8Array(block, used, length);
  used += (length + 7) & ~7;
  return bytes;
}

/** The same bytes, or a copy of small ones, for native code. */
export function offHeap(bytes: Uint8Array): Uint8Array {
  if (bytes.length > ON_HEAP) return bytes;
  const copy = allocateForCopy(bytes.length);
  copy.set(bytes);
  return copy;
}

/**
 * Copies source[from, to) into a plain Uint8Array, whatever subclass `source` is: the `slice` of a
 * Buffer would be a view.
 */
export function copyBytes(source: Uint8Array, from = 0, to = source.length): Uint8Array {
  const length = to - from;
  if (length > LARGEST) {
    // Unlike `new Uint8Array(length)`, this does not zero the memory first.
    const at = source.byteOffset + from;
    return new Uint8Array(source.buffer.slice(at, at + length));
  }
  const copy = length <= ON_HEAP ? new Uint8Array(length) : allocateForCopy(length);
  copyInto(copy, 0, source, from, to);
  return copy;
}

function allocateForCopy(length: number): Uint8Array {
  if (usedByCopies + length > BLOCK) {
    copies = new ArrayBuffer(BLOCK);
    usedByCopies = 0;
  }
  const bytes = new Uint8Array(copies, usedByCopies, length);
  usedByCopies += (length + 7) & ~7;
  return bytes;
}

/**
 * Copies source[from, to) to target[at, ...). Measured: 3 ns per byte in a loop, 35 ns for a whole
 * array, 110 ns for a part, which needs a view; and a view of a small array makes V8 move its bytes
 * off the heap, which takes a microsecond.
 */
export function copyInto(
  target: Uint8Array,
  at: number,
  source: Uint8Array,
  from: number,
  to: number,
): void {
  const length = to - from;
  if (length === source.length && length > WHOLE) target.set(source, at);
  else if (length <= LOOPED) for (let i = from, j = at; i < to; i++, j++) target[j] = source[i]!;
  else target.set(new Uint8Array(source.buffer, source.byteOffset + from, length), at);
}
