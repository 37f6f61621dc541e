import { copyInto, crc32c } from '../../../codec/src/index.ts';

/** A growing byte string with LevelDB's primitive types. */
export class ByteWriter {
  #bytes = new Uint8Array(1024);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** Empties the writer. Earlier results of `view` become invalid. */
  reset(): this {
    this.#length = 0;
    return this;
  }

  byte(value: number): this {
    const at = this.#reserve(1);
    this.#bytes[at] = value;
    return this;
  }

  fixed16(value: number): this {
    const at = this.#reserve(2);
    this.#bytes[at] = value;
    this.#bytes[at + 1] = value >>> 8;
    return this;
  }

  fixed32(value: number): this {
    const at = this.#reserve(4);
    const bytes = this.#bytes;
    bytes[at] = value;
    bytes[at + 1] = value >>> 8;
    bytes[at + 2] = value >>> 16;
    bytes[at + 3] = value >>> 24;
    return this;
  }

  /** Writes a non-negative safe integer in eight bytes. */
  fixed64(value: number): this {
    return this.fixed32(value >>> 0).fixed32(Math.floor(value / 0x1_0000_0000));
  }

  zeros(count: number): this {
    const at = this.#reserve(count);
    this.#bytes.fill(0, at, at + count);
    return this;
  }

  /** Writes a non-negative safe integer as a varint. */
  varint(value: number): this {
    let rest = value;
    while (rest >= 128) {
      this.byte(128 + (rest % 128));
      rest = Math.floor(rest / 128);
    }
    return this.byte(rest);
  }

  /** Writes bytes[from, to). */
  raw(bytes: Uint8Array, from = 0, to = bytes.length): this {
    const at = this.#reserve(to - from);
    copyInto(this.#bytes, at, bytes, from, to);
    return this;
  }

  prefixed(bytes: Uint8Array): this {
    return this.varint(bytes.length).raw(bytes);
  }

  /** Writes a key, prefixed by its length. */
  key(key: string, encode: (key: string) => Uint8Array): this {
    // Nearly all keys are ASCII, so the characters can be written directly.
    const before = this.#length;
    this.varint(key.length);
    const at = this.#reserve(key.length);
    for (let i = 0; i < key.length; i += 1) {
      const unit = key.charCodeAt(i);
      if (unit > 0x7f) {
        this.#length = before;
        return this.prefixed(encode(key));
      }
      this.#bytes[at + i] = unit;
    }
    return this;
  }

  /** The CRC32C of the bytes written since `from`. */
  checksum(from: number): number {
    return crc32c(this.#bytes, 0, from, this.#length);
  }

  /** A view of the written bytes, valid until the next write or reset. */
  view(): Uint8Array {
    return new Uint8Array(this.#bytes.buffer, 0, this.#length);
  }

  /** A copy of the written bytes. */
  take(): Uint8Array {
    return this.#bytes.slice(0, this.#length);
  }

  #reserve(length: number): number {
    const at = this.#length;
    const end = at + length;
    if (end > this.#bytes.length) this.#grow(end);
    this.#length = end;
    return at;
  }

  #grow(needed: number): void {
    const larger = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
    larger.set(this.#bytes);
    this.#bytes = larger;
  }
}
