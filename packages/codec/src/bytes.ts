/**
 * Allocates the byte arrays that this package returns. V8 keeps arrays of up to 64 bytes on its
 * heap. A larger one needs memory from the operating system, which is about 15 times slower, and
 * most messages and entries are just above that limit. So medium arrays are cut from shared blocks,
 * without overlap. The cost: a live array keeps its 8 KiB block alive, and sending it to a worker
 * copies the whole block.
 */

const MAX_ON_HEAP = 64;
const BLOCK = 8192;
/**
 * Above this size a shared block would be mostly waste, and allocating is cheap compared with
 * copying.
 */
export const MAX_POOLED = 1024;

/** Up to this length a loop copies faster than native code, which needs a view first. */
const MAX_LOOPED = 40;
/** A whole array needs no view, so native code is faster above this length. */
const MAX_LOOPED_WHOLE = 8;

let block = new ArrayBuffer(BLOCK);
let used = 0;
// Copies get their own blocks. Encoded entries and values are long-lived and copies out of messages
// are not; in one block, the former would keep the latter alive.
let copies = new ArrayBuffer(BLOCK);
let usedByCopies = 0;

/**
 * Returns zeroed bytes. Their `buffer` may be larger and shared, so use byteOffset, and never
 * transfer it.
 */
export function allocate(length: number): Uint8Array {
  return length <= MAX_ON_HEAP ? new Uint8Array(length) : allocateOffHeap(length);
}

/** Like `allocate`, for bytes that get views: V8 would first move a small array off its heap. */
export function allocateOffHeap(length: number): Uint8Array {
  if (length > MAX_POOLED) return new Uint8Array(length);
  if (used + length > BLOCK) {
    block = new ArrayBuffer(BLOCK);
    used = 0;
  }
  const bytes = new Uint8Array(block, used, length);
  used += (length + 7) & ~7;
  return bytes;
}

/** Returns bytes that native code can use: the same array, or an off-heap copy of a small one. */
export function offHeap(bytes: Uint8Array): Uint8Array {
  if (bytes.length > MAX_ON_HEAP) return bytes;
  const copy = allocateForCopy(bytes.length);
  copy.set(bytes);
  return copy;
}

/**
 * Copies source[from, to) into a plain Uint8Array, whatever subclass `source` is: the `slice` of a
 * Buffer would be a view.
 */
export function copyBytes(source: Uint8Array, from = 0, to = source.byteLength): Uint8Array {
  const length = to - from;
  if (length > MAX_POOLED) {
    // Unlike `new Uint8Array(length)`, this does not zero the memory first.
    const at = source.byteOffset + from;
    return new Uint8Array(source.buffer.slice(at, at + length));
  }
  const copy = length <= MAX_ON_HEAP ? new Uint8Array(length) : allocateForCopy(length);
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
 * Copies source[from, to) to target[at, ...). Short ranges are copied in a loop: a native copy of a
 * range needs a view, and a view of a small array makes V8 move it off the heap, which is slow.
 */
export function copyInto(
  target: Uint8Array,
  at: number,
  source: Uint8Array,
  from: number,
  to: number,
): void {
  const length = to - from;
  if (from === 0 && length > MAX_LOOPED_WHOLE && length === source.length) target.set(source, at);
  else if (length <= MAX_LOOPED)
    for (let i = from, j = at; i < to; i++, j++) target[j] = source[i]!;
  else target.set(new Uint8Array(source.buffer, source.byteOffset + from, length), at);
}

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i += 1) if (a[i] !== b[i]) return false;
  return true;
}

/**
 * Node 26 computes wrongly with the `length` of an array of 2 GiB or more, but not with its
 * `byteLength`. Callers in JavaScript also pass other lists of numbers.
 */
export const lengthOf = (bytes: Uint8Array): number =>
  bytes.BYTES_PER_ELEMENT === 1 ? bytes.byteLength : bytes.length;
