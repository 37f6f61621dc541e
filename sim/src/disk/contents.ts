import { lengthOfWhole, type Place, type Space } from '../../../packages/store/src/index.ts';
import { flipBit } from './flip-bit.ts';

/** The large values of a state on disk, by the offset at which they were written. */
export class ContentTable {
  #parts: readonly { readonly place: number; readonly bytes: Uint8Array }[] = [];
  #isWriting = false;
  /** The end of the highest write so far. */
  end = 0;

  /** Starts a write. The returned function makes it durable. */
  append(place: number, bytes: Uint8Array): () => void {
    this.#parts = [...this.#parts.filter((part) => part.place < place), { place, bytes }];
    this.end = Math.max(this.end, place + bytes.length);
    this.#isWriting = true;
    return () => {
      this.#isWriting = false;
    };
  }

  at({ place, length }: Place): Uint8Array | null {
    const part = this.#parts.findLast((one) => one.place <= place);
    const at = place - (part?.place ?? 0);
    return part === undefined || at + length > part.bytes.length
      ? null
      : part.bytes.slice(at, at + length);
  }

  /** The end of the oldest part, which is deleted only as a whole. */
  get firstEnd(): number {
    const [first] = this.#parts;
    return first === undefined ? Infinity : first.place + first.bytes.length;
  }

  get areIntact(): boolean {
    return this.#parts.every(({ place, bytes }) => lengthOfWhole(place, bytes) === bytes.length);
  }

  /** Whether all contents that rows may refer to are present. */
  covers({ first, next }: Space): boolean {
    let end = first;
    for (const { place, bytes } of this.#parts) {
      if (place <= end) end = Math.max(end, place + bytes.length);
    }
    return end >= next;
  }

  /** Flips one bit. Returns false if there are no contents. */
  rot(part: number, bit: number): boolean {
    if (this.#parts.length === 0) return false;
    const at = part % this.#parts.length;
    const { place, bytes } = this.#parts[at]!;
    this.#parts = this.#parts.with(at, { place, bytes: flipBit(bytes, bit) });
    return true;
  }

  copy(): () => void {
    const parts = this.#parts;
    return () => {
      this.#parts = parts;
    };
  }

  drop(before: number): void {
    this.#parts = this.#parts.filter(({ place, bytes }) => place + bytes.length > before);
  }

  crash(fate: 'kept' | 'dropped' | 'torn'): void {
    if (this.#isWriting && fate !== 'kept') this.#parts = this.#parts.slice(0, -1);
    this.#isWriting = false;
  }
}
