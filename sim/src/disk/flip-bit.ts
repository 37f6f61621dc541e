/** Returns a copy with one bit flipped; `word` chooses which. */
export function flipBit(bytes: Uint8Array, word: number): Uint8Array {
  const at = (word >>> 3) % bytes.length;
  return bytes.with(at, bytes[at]! ^ (1 << (word & 7)));
}
