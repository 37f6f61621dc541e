/**
 * Simulated files: the cache, which programs see, and the platter, which survives a crash. They
 * differ until an fsync. Disk damage changes bytes here, and is never reported.
 *
 * A write reaches the cache at once, and the platter by an fsync, in sectors of 512 bytes that are
 * each written completely or not at all. Creating, renaming and deleting files are recorded in a
 * separate journal, which only `syncNames` commits, in order. This follows POSIX: the bytes of a
 * synced file whose name is not durable are lost. A crash keeps, drops or tears unsynced bytes, and
 * keeps a prefix of the journal. Bytes that were never written are zeros.
 */
import { allocate, copyInto } from '../../../packages/codec/src/index.ts';
import type { Directory } from '../../../packages/store/src/index.ts';
import { type Draw, type Fate, Inode, SECTOR_BYTES, withCapacity } from './inode.ts';

type DirectoryChange =
  | { readonly kind: 'create'; readonly name: string; readonly inode: Inode }
  | { readonly kind: 'rename'; readonly from: string; readonly to: string }
  | { readonly kind: 'remove'; readonly name: string };

/** Number of overwritten sectors that are remembered for outdated reads. */
const HISTORY = 32;

/**
 * The bytes of a sector before its last write. One object is reused for many sectors, since nearly
 * all are dropped unread.
 */
class PastSector {
  inode: Inode;
  sector = 0;
  length = 0;
  readonly #bytes = allocate(SECTOR_BYTES);

  constructor(inode: Inode) {
    this.inode = inode;
  }

  remember(inode: Inode, sector: number, from: number, to: number): void {
    this.inode = inode;
    this.sector = sector;
    this.length = to - from;
    copyInto(this.#bytes, 0, inode.platter, from, to);
  }

  get bytes(): Uint8Array {
    return this.#bytes.slice(0, this.length);
  }
}

export class SimulatedFiles implements Directory {
  #names = new Map<string, Inode>();
  #durableNames = new Map<string, Inode>();
  #journal: DirectoryChange[] = [];
  readonly #draw: Draw;
  /** A ring buffer: the newest entry replaces the oldest. */
  #history: PastSector[] = [];
  #remembered = 0;
  #misdirected = 0;
  #shortReads = 0;

  constructor(draw: Draw) {
    this.#draw = draw;
  }

  // --- file operations

  list(): readonly string[] {
    return [...this.#names.keys()].sort();
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  size(name: string): number {
    return this.#inode(name).cacheSize;
  }

  read(name: string, offset: number, length: number): Uint8Array | null {
    const inode = this.#inode(name);
    let end = Math.min(offset + length, inode.cacheSize);
    if (this.#shortReads > 0 && end - offset > 1) {
      this.#shortReads -= 1;
      end = offset + 1 + (this.#draw('files/short') % (end - offset - 1));
    }

    for (const sector of inode.unreadable) {
      if (sector * SECTOR_BYTES < end && (sector + 1) * SECTOR_BYTES > offset) return null;
    }
    const bytes = inode.cache.slice(offset, Math.max(offset, end));
    const { stale } = inode;
    if (stale !== null) {
      const at = stale.sector * SECTOR_BYTES;
      if (at >= offset && at + stale.bytes.length <= end) {
        bytes.set(stale.bytes, at - offset);
        inode.stale = null;
      }
    }
    return bytes;
  }

  create(name: string): void {
    const inode = new Inode();
    this.#names.set(name, inode);
    this.#journal.push({ kind: 'create', name, inode });
  }

  append(name: string, bytes: Uint8Array): void {
    const inode = this.#inode(name);
    inode.write(inode.cacheSize, bytes);
  }

  write(name: string, offset: number, bytes: Uint8Array): void {
    this.#inode(name).write(offset, bytes);
  }

  rename(from: string, to: string): void {
    const inode = this.#inode(from);
    this.#names.delete(from);
    this.#names.set(to, inode);
    this.#journal.push({ kind: 'rename', from, to });
  }

  remove(name: string): void {
    this.#names.delete(name);
    this.#journal.push({ kind: 'remove', name });
  }

  fsync(name: string): void {
    const inode = this.#inode(name);
    if (inode.dirty.length > 0) {
      const sectors = inode.dirtySectors();
      for (const sector of sectors) this.#remember(inode, sector);
      const misdirected = this.#misdirected > 0 ? this.#misdirect(inode, sectors) : -1;
      if (misdirected === -1) inode.settleAll(sectors);
      else for (const sector of sectors) if (sector !== misdirected) inode.settle(sector);
      // The size is metadata, and is right even if the bytes were misdirected.
      inode.platter = withCapacity(inode.platter, inode.cacheSize);
      inode.platterSize = inode.cacheSize;
      inode.dirty = [];
    }
  }

  /** Syncs the directory. */
  syncNames(): void {
    this.#commitJournal(this.#journal.length);
  }

  failFsync(name: string): void {
    this.#inode(name).failSync(this.#draw);
  }

  /** Truncates a file durably. Used only while opening, when nothing else is in progress. */
  truncate(name: string, size: number): void {
    const inode = this.#inode(name);
    inode.platterSize = Math.min(inode.platterSize, size);
    inode.platter.fill(0, inode.platterSize);
    inode.forgetCache();
  }

  /** Deletes all files, and cancels pending faults. */
  clear(): void {
    this.#names.clear();
    this.#durableNames.clear();
    this.#journal = [];
    this.#history = [];
    this.#remembered = 0;
    this.disarm();
  }

  /**
   * Copies what a power loss would now leave of the files that `isPart` selects. The returned
   * function replaces all such files with the copy.
   */
  copy(isPart?: (name: string) => boolean): () => void {
    const files = [...this.#durableNames]
      .filter(([name]) => isPart?.(name) ?? true)
      .map(([name, { platter, platterSize }]) => [name, platter.slice(0, platterSize)] as const);
    return () => {
      if (isPart === undefined) this.clear();
      else this.removeAll(isPart);
      for (const [name, bytes] of files) {
        this.create(name);
        this.append(name, bytes);
        this.fsync(name);
      }
      this.syncNames();
    };
  }

  /** Durably deletes the selected files. Returns false if there were none. */
  removeAll(isPart: (name: string) => boolean): boolean {
    const names = this.list().filter(isPart);
    for (const name of names) this.remove(name);
    this.syncNames();
    return names.length > 0;
  }

  hasDirty(name: string): boolean {
    return (this.#names.get(name)?.dirty.length ?? 0) > 0;
  }

  // --- crashes

  crash(fateOf: (name: string) => Fate): void {
    const fates = new Map<Inode, Fate>();
    for (const [name, inode] of this.#names) fates.set(inode, fateOf(name));
    const fate = fateOf('');
    const length = this.#journal.length;
    const kept = fate === 'kept' ? length : 0;
    this.#commitJournal(fate === 'torn' ? this.#draw('files/journal') % (length + 1) : kept);
    this.#journal = [];
    this.#names = new Map(this.#durableNames);
    for (const inode of this.#names.values()) {
      inode.crash(fates.get(inode) ?? 'dropped', this.#draw);
    }
  }

  // --- damage

  /** Flips one bit on the platter, in a file that `pick` selects from those with bytes. */
  rot(pick: (names: readonly string[]) => string | null): boolean {
    const name = pick(this.#damageable());
    if (name === null) return false;
    const inode = this.#durableNames.get(name)!;
    const offset = this.#draw('files/rot') % inode.platterSize;
    const bit = 1 << (this.#draw('files/rot-bit') % 8);
    inode.damage(offset, Uint8Array.of(inode.platter[offset]! ^ bit));
    return true;
  }

  /** XORs one byte of one file, for tests that try every byte. */
  flip(name: string, offset: number, mask: number): void {
    const inode = this.#durableNames.get(name)!;
    inode.damage(offset, Uint8Array.of(inode.platter[offset]! ^ mask));
  }

  /** Makes the next fsync write one sector to a wrong offset. */
  armMisdirected(): boolean {
    this.#misdirected += 1;
    return true;
  }

  /** Makes the next read of some overwritten sector return its previous bytes. */
  armStale(): boolean {
    const durable = new Set(this.#durableNames.values());
    const candidates = this.#history.filter(({ inode, sector, bytes }) => {
      if (!durable.has(inode)) return false;
      const at = sector * SECTOR_BYTES;
      return bytes.some((byte, i) => byte !== inode.platter[at + i]);
    });
    if (candidates.length === 0) return false;
    const { inode, sector, bytes } = candidates[this.#draw('files/stale') % candidates.length]!;
    inode.stale = { sector, bytes };
    return true;
  }

  armShortRead(): boolean {
    this.#shortReads += 1;
    return true;
  }

  /** Makes one sector unreadable until it is written again. */
  makeSectorUnreadable(pick: (names: readonly string[]) => string | null): boolean {
    const name = pick(this.#damageable());
    if (name === null) return false;
    const inode = this.#durableNames.get(name)!;
    const sectors = Math.ceil(inode.platterSize / SECTOR_BYTES);
    inode.unreadable.add(this.#draw('files/sector') % sectors);
    return true;
  }

  /** Cancels faults that have not taken effect yet. */
  disarm(): void {
    this.#misdirected = 0;
    this.#shortReads = 0;
    for (const inode of this.#durableNames.values()) inode.stale = null;
  }

  #damageable(): string[] {
    const names: string[] = [];
    for (const [name, inode] of this.#durableNames) if (inode.platterSize > 0) names.push(name);
    return names.sort();
  }

  /** Writes one dirty sector of `inode` to a wrong offset, and returns its number. */
  #misdirect(inode: Inode, sectors: readonly number[]): number {
    const names = this.#damageable();
    if (names.length === 0) return -1;
    this.#misdirected -= 1;
    const misdirected = sectors[this.#draw('files/astray') % sectors.length]!;
    const victim = this.#durableNames.get(names[this.#draw('files/astray') % names.length]!)!;
    const places = Math.ceil(victim.platterSize / SECTOR_BYTES);
    const at = (this.#draw('files/astray') % places) * SECTOR_BYTES;
    const from = misdirected * SECTOR_BYTES;
    const bytes = inode.cache.slice(from, Math.min(from + SECTOR_BYTES, inode.cacheSize));
    victim.damage(at, bytes.subarray(0, victim.platterSize - at));
    return misdirected;
  }

  #remember(inode: Inode, sector: number): void {
    const at = sector * SECTOR_BYTES;
    if (at >= inode.platterSize) return;
    const place = this.#remembered++ % HISTORY;
    this.#history[place] ??= new PastSector(inode);
    this.#history[place].remember(
      inode,
      sector,
      at,
      Math.min(at + SECTOR_BYTES, inode.platterSize),
    );
  }

  #commitJournal(count: number): void {
    if (count === 0) return;
    for (const change of this.#journal.splice(0, count)) {
      if (change.kind === 'create') {
        this.#durableNames.set(change.name, change.inode);
      } else if (change.kind === 'remove') {
        this.#durableNames.delete(change.name);
      } else {
        const inode = this.#durableNames.get(change.from)!;
        this.#durableNames.delete(change.from);
        this.#durableNames.set(change.to, inode);
      }
    }
  }

  #inode(name: string): Inode {
    const inode = this.#names.get(name);
    if (inode === undefined) throw new Error(`there is no simulated file ${name}`);
    return inode;
  }
}
