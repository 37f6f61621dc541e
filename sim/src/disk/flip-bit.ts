/** A copy with one other bit, which `word` chooses. */
export function flipBit(bytes: Uint8Array, word: number): Uint8Array {
  const at = (word >>> 3) % bytes.length;
  return bytes.with(at, bytes[at]! ^ (1 << (word & 7)));
}
