/**
 * Limits what a request takes on a member's heap once it is decoded. The limit on its bytes is not
 * enough: one byte of CBOR can stand for an object of 56 bytes, or an array of bytes of 200.
 */

const MAX_HEAP_BYTES = 64 * 1024 * 1024;
const SLOT_BYTES = 8;
/** The heap of an item besides its slot, by CBOR's major type. Small integers need none. */
const ITEM_BYTES = [0, 0, 192, 16, 32, 56, 0, 16] as const;
const [BYTES, TEXT] = [2, 3] as const;

/** Returns why no member decodes the request that begins at `from`, or null. Any bytes may be given. */
export function whyTooManyItems(payload: Uint8Array, from = 0): string | null {
  if (payload.length * (SLOT_BYTES + ITEM_BYTES[BYTES]) <= MAX_HEAP_BYTES) return null;
  let [heapBytes, items] = [0, 0];
  for (let at = from; at < payload.length; items += 1) {
    const [type, low] = [payload[at]! >> 5, payload[at]! & 0x1f];
    const end = at + 1 + (low < 24 ? 0 : 1 << (low - 24));
    let argument = low < 24 ? low : 0;
    for (at += 1; at < end; at += 1) argument = argument * 256 + (payload[at] ?? 0);
    if (type === BYTES || type === TEXT) at += argument;
    heapBytes += SLOT_BYTES + ITEM_BYTES[type]!;
  }
  if (heapBytes <= MAX_HEAP_BYTES) return null;
  return `The request has ${items} objects, lists and items, which would take over 64 MiB of a member's memory. Split the value over several keys, or send it as one text or as bytes.`;
}
