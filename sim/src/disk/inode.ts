/** The bytes of one simulated file, in the cache and on the platter (see files.ts). */
import { allocate, copyInto } from '../../../packages/codec/src/index.ts';

export const SECTOR_BYTES = 512;

/** A random uint32 for a purpose. */
export type Draw = (purpose: string) => number;
export type Fate = 'kept' | 'dropped' | 'torn';

interface Extent {
  readonly from: number;
  to: number;
}

export class Inode {
  cache = allocate(256);
  cacheSize = 0;
  platter = allocate(256);
  platterSize = 0;
  /** Ordered by their start; they may overlap. */
  dirty: Extent[] = [];
  /** Sectors that cannot be read until they are written again. */
  readonly unreadable = new Set<number>();
  /** The next read of this sector returns these bytes instead. */
  stale: { readonly sector: number; readonly bytes: Uint8Array } | null = null;
  /** The smallest size to which the file was cut since its last sync. */
  #truncatedTo = Infinity;

  write(offset: number, bytes: Uint8Array): void {
    const end = offset + bytes.length;
    this.cache = withCapacity(this.cache, end);
    this.cache.set(bytes, offset);
    this.cacheSize = Math.max(this.cacheSize, end);
    this.#markDirty(offset, end);
  }

  /**
   * Marks bytes as dirty. A write that begins in or directly after a dirty extent extends it, so
   * that repeated writes to one place remain one extent.
   */
  #markDirty(from: number, to: number): void {
    for (const extent of this.dirty) {
      if (from < extent.from || from > extent.to) continue;
      extent.to = Math.max(extent.to, to);
      return;
    }
    let at = this.dirty.length;
    while (at > 0 && this.dirty[at - 1]!.from > from) at -= 1;
    if (at === this.dirty.length) this.dirty.push({ from, to });
    else this.dirty.splice(at, 0, { from, to });
  }

  /** Writes one dirty sector to the platter; the file grows if needed. */
  settle(sector: number): void {
    const from = sector * SECTOR_BYTES;
    const to = Math.min(from + SECTOR_BYTES, this.cacheSize);
    this.platter = withCapacity(this.platter, to);
    copyInto(this.platter, from, this.cache, from, to);
    this.platterSize = Math.max(this.platterSize, to);
    if (this.unreadable.size > 0) this.unreadable.delete(sector);
  }

  /** Like `settle` for every dirty sector, but with fewer copies. */
  settleAll(sectors: readonly number[]): void {
    this.platter = withCapacity(this.platter, this.cacheSize);
    for (const { from, to } of this.dirty) {
      const start = from - (from % SECTOR_BYTES);
      const end = Math.min(to - 1 - ((to - 1) % SECTOR_BYTES) + SECTOR_BYTES, this.cacheSize);
      copyInto(this.platter, start, this.cache, start, end);
    }
    this.platterSize = Math.max(this.platterSize, this.cacheSize);
    if (this.unreadable.size === 0) return;
    for (const sector of sectors) this.unreadable.delete(sector);
  }

  /** Returns the dirty sectors in ascending order. */
  dirtySectors(): number[] {
    const sectors: number[] = [];
    let next = 0;
    for (const { from, to } of this.dirty) {
      next = Math.max(next, Math.floor(from / SECTOR_BYTES));
      for (; next * SECTOR_BYTES < to; next += 1) sectors.push(next);
    }
    return sectors;
  }

  /** Changes bytes on the platter, and in the cache unless they are dirty there. */
  damage(offset: number, bytes: Uint8Array): void {
    this.platter.set(bytes, offset);
    const isDirty = this.dirty.some((e) => e.from < offset + bytes.length && e.to > offset);
    if (!isDirty) this.cache.set(bytes.subarray(0, this.cacheSize - offset), offset);
  }

  /** Truncates the file, or extends it with zeros. */
  resize(size: number): void {
    if (size === this.cacheSize) return;
    if (size < this.cacheSize) {
      this.cache.fill(0, size, this.cacheSize);
      this.#truncatedTo = Math.min(this.#truncatedTo, size);
      this.dirty = this.dirty.filter(({ from }) => from < size);
      for (const extent of this.dirty) extent.to = Math.min(extent.to, size);
    }
    this.cache = withCapacity(this.cache, size);
    this.cacheSize = size;
    if (size > 0) this.#markDirty(size - 1, size);
  }

  #settleTruncation(): void {
    this.platter.fill(0, this.#truncatedTo, this.platterSize);
    this.platterSize = Math.min(this.platterSize, this.#truncatedTo);
    this.#truncatedTo = Infinity;
  }

  /** An fsync on a disk without damage. */
  sync(): void {
    this.#settleTruncation();
    this.settleAll([]);
    this.dirty = [];
  }

  /** A failed fsync: the pages count as clean, although only some were written. */
  failSync(draw: Draw): void {
    this.#settleTruncation();
    for (const sector of this.dirtySectors()) {
      if (draw('files/fsync-failure') % 2 === 0) this.settle(sector);
    }
    this.dirty = [];
  }

  /** A power loss. Bytes that were written after a truncation survive only together with it. */
  crash(fate: Fate, draw: Draw): void {
    const isUndone =
      fate === 'torn' && this.#truncatedTo !== Infinity && draw('files/truncation') % 4 === 0;
    if (fate !== 'dropped' && !isUndone) {
      this.#settleTruncation();
      this.#settleSome(fate, draw);
    }
    this.forgetCache();
  }

  #settleSome(fate: 'kept' | 'torn', draw: Draw): void {
    const sectors = this.dirtySectors();
    if (sectors.length === 0) return;
    // Torn: either a prefix was written, as by most file systems, or a random selection of sectors.
    const isPrefix = fate === 'torn' && draw('files/torn') % 2 === 0;
    const prefix = isPrefix ? draw('files/torn') % (sectors.length + 1) : sectors.length;
    for (let i = 0; i < prefix; i += 1) {
      const isLost = fate === 'torn' && !isPrefix && draw('files/torn') % 2 === 0;
      if (!isLost) this.settle(sectors[i]!);
    }
  }

  /** After a crash, the cache equals the platter. */
  forgetCache(): void {
    this.cache = this.platter.slice(0, Math.max(this.platterSize, 1));
    this.cacheSize = this.platterSize;
    this.dirty = [];
    this.#truncatedTo = Infinity;
  }
}

export function withCapacity(bytes: Uint8Array, size: number): Uint8Array {
  if (size <= bytes.length) return bytes;
  const larger = allocate(Math.max(size, bytes.length * 2));
  larger.set(bytes);
  return larger;
}
