/**
 * The tables of CRC32C. Table k gives the effect of a byte on the remainder when k bytes follow it,
 * so that many bytes can be looked up at once.
 */

/** 0x1EDC6F41 in reflected form. */
export const POLYNOMIAL = 0x82f63b78;

/** One table for each of the 16 bytes that the widest loop (wasm.wat) takes at a time. */
export const tables: readonly Uint32Array[] = buildTables();

function buildTables(): Uint32Array[] {
  const built = Array.from({ length: 16 }, () => new Uint32Array(256));
  for (let n = 0; n < 256; n += 1) {
    let crc = n;
    for (let bit = 0; bit < 8; bit += 1) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
    built[0]![n] = crc >>> 0;
  }
  for (let n = 0; n < 256; n += 1) {
    for (let k = 1; k < built.length; k += 1) {
      const before = built[k - 1]![n]!;
      built[k]![n] = ((before >>> 8) ^ built[0]![before & 0xff]!) >>> 0;
    }
  }
  return built;
}
