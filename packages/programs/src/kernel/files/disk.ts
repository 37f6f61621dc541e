/**
 * The disk of a machine: its latency, its faults, and what is durable. Written bytes are only
 * cached until an fsync, and names until journal.ts commits them. Modes and times are durable at
 * once.
 */
import type { CrashFate, DiskKnobs } from '../../../../../sim/src/index.ts';
import {
  type Fate,
  FileBytes,
  resolveCrash,
  SECTOR_BYTES,
  TransientFault,
} from '../../../../../sim/src/index.ts';
import type { FileActivity } from '../activity.ts';
import { Exit } from '../context.ts';
import { fileError } from './errors.ts';
import type { Inode } from './inode.ts';
import { Journal } from './journal.ts';

/**
 * The host's interface for its disk. Everything scheduled or reported is dropped once the program
 * has ended.
 */
export interface DiskHost {
  wallMicros(): number;
  after(delay: number, action: () => void): void;
  draw(purpose: string): number;
  /** Notifies the program in a separate event. */
  completed(ordinal: number, notify: () => void): void;
  /** Reports a limit of the simulator, and returns the error to throw. */
  refuse(action: string): Error;
}

export type Wait = 'read' | 'write' | 'fsync';

/** Files are held in memory twice, holes included. */
const MAX_FILE_MEBIBYTES = 512;
/** Linux interrupts a write only between pages. */
const PAGE_BYTES = 4096;

interface Interruption {
  changes: number;
  readonly crash: () => void;
}

export class Disk {
  /** Set while a run is recorded. */
  observer: ((activity: FileActivity) => void) | null = null;
  /** The number of writes to files so far. */
  writes = 0;
  readonly faults: TransientFault;
  readonly journal: Journal = new Journal();
  readonly #host: DiskHost;
  readonly #device: Pick<DiskHost, 'after' | 'draw'>;
  readonly #knobs: DiskKnobs;
  /** Files whose cache may differ from what is durable. */
  readonly #unsynced = new Set<FileBytes>();
  /** Files whose fsync has failed. A later one does not write their lost pages. */
  readonly #failed = new WeakSet<FileBytes>();
  readonly #interruptions = new Set<Interruption>();
  readonly #tears = new Set<() => void>();
  #completions = 0;
  #writing = 0;

  constructor(host: DiskHost, knobs: DiskKnobs) {
    this.#host = host;
    this.#device = { after: (delay, action) => host.after(delay, action), draw: this.draw };
    this.#knobs = knobs;
    this.faults = new TransientFault(this.#device, knobs);
  }

  readonly draw = (purpose: string): number => this.#host.draw(`files.${purpose}`);

  now(): number {
    return Math.floor(this.#host.wallMicros() / 1000);
  }

  // --- latency

  get isWriting(): boolean {
    return this.#writing > 0;
  }

  /** Runs an operation after the disk's latency, and after any stall. */
  later(wait: Wait, run: () => void): void {
    const writes = Number(wait !== 'read');
    this.#writing += writes;

    const end = (): void => {
      this.#writing -= writes;
      run();
    };
    const go = (): void => {
      if (this.faults.holds(go)) return;
      this.#completions += 1;
      this.#host.completed(this.#completions, end);
    };
    this.#host.after(this.faults[`${wait}Delay`](), go);
  }

  // --- crashes

  /** Calls `crash` after so many changes. Returns a function that cancels this. */
  interrupt(changes: number, crash: () => void): () => void {
    const interruption = { changes, crash };
    this.#interruptions.add(interruption);
    return () => void this.#interruptions.delete(interruption);
  }

  /**
   * Simulates a torn write: during the next append that crosses a sector boundary, makes the bytes
   * before the boundary durable and calls `crash`. Returns a function that cancels the fault.
   */
  tear(crash: () => void): () => void {
    this.#tears.add(crash);
    return () => void this.#tears.delete(crash);
  }

  #tearIfDue(file: Inode, offset: number, bytes: Uint8Array): void {
    const [crash] = this.#tears;
    const part = SECTOR_BYTES - (offset % SECTOR_BYTES);
    const isAppend = offset > 0 && offset === file.contents.length;
    if (crash === undefined || !isAppend || part >= bytes.length) return;
    const torn = this.#modify(file, offset + part);
    torn.write(offset, bytes.subarray(0, part));
    torn.sync();
    this.observer?.({ type: 'wrote', path: file.path, length: part });
    crash();
    throw new Exit('the program has ended');
  }

  /** Ends each call that changes or syncs something. Throws `Exit` if the program crashes here. */
  changed(activity: (() => FileActivity) | null): void {
    if (activity !== null) this.observer?.(activity());
    for (const interruption of this.#interruptions) {
      interruption.changes -= 1;
      if (interruption.changes > 0) continue;
      interruption.crash();
      throw new Exit('the program has ended');
    }
  }

  /** Returns how much of a write happens: all, unless the program crashes inside it. */
  #lengthBeforeCrash(offset: number, length: number): number {
    if (this.#interruptions.size === 0) return length;
    if (![...this.#interruptions].some(({ changes }) => changes === 1)) return length;
    const first = PAGE_BYTES - (offset % PAGE_BYTES);
    const pages = 1 + Math.max(0, Math.ceil((length - first) / PAGE_BYTES));
    return Math.min(length, first + (this.draw('interrupted') % pages) * PAGE_BYTES);
  }

  forgetProgram(): void {
    this.#writing = 0;
    this.faults.crash();
  }

  losePower(how: CrashFate): void {
    const drawFate = (): Fate => resolveCrash(how, this.#device, this.#knobs);
    for (const bytes of this.#unsynced) bytes.crash(drawFate(), this.draw);
    this.#unsynced.clear();

    const fate = drawFate();
    const { length } = this.journal;
    const kept = fate === 'kept' ? length : 0;
    this.journal.crash(fate === 'torn' ? this.draw('journal') % (length + 1) : kept);
  }

  // --- contents

  /** The bytes are valid until the file changes. */
  read(file: Inode, offset: number, length: number): Uint8Array | null {
    return this.faults.takeReadFailure() ? null : file.contents.subarray(offset, offset + length);
  }

  /** Returns the number of bytes written. */
  write(file: Inode, offset: number, bytes: Uint8Array): number {
    const failure = this.faults.takeWriteFailure();
    if (failure !== null) throw fileError(failure === 'EIO' ? 'EIO' : 'ENOSPC', 'write');
    this.writes += 1;
    if (this.#tears.size > 0) this.#tearIfDue(file, offset, bytes);
    const length = this.#lengthBeforeCrash(offset, bytes.length);
    this.#modify(file, offset + length).write(offset, bytes.subarray(0, length));
    return length;
  }

  resize(file: Inode, size: number): void {
    this.#modify(file, size).resize(size);
  }

  /** Prepares a file for a change that ends at offset `end`. */
  #modify(file: Inode, end: number): FileBytes {
    if (end > MAX_FILE_MEBIBYTES * 1024 ** 2) {
      throw this.#host.refuse(`makes ${file.path} larger than ${MAX_FILE_MEBIBYTES} MiB`);
    }
    file.bytes ??= durableBytes(file.contents);
    this.#unsynced.add(file.bytes);
    file.mtime = this.now();
    file.touch(file.mtime);
    return file.bytes;
  }

  sync(inode: Inode, syscall: string): void {
    if (inode.kind === 'file' && this.faults.takeFsyncFailure()) {
      this.failSync(inode);
      throw fileError('EIO', syscall);
    }
    const { bytes } = inode;
    bytes?.sync();
    if (bytes !== null && !this.#failed.has(bytes)) this.#unsynced.delete(bytes);
    this.journal.commit(inode);
  }

  failSync({ bytes, path }: Inode): void {
    this.observer?.({ type: 'sync failed', path });
    bytes?.failSync(this.draw);
    if (bytes !== null) this.#failed.add(bytes);
  }

  /** Whether a failed fsync has left cached sectors that no later fsync will write to disk. */
  hasDroppedPages({ bytes }: Inode): boolean {
    if (bytes === null || !this.#failed.has(bytes)) return false;
    const dirty = new Set(bytes.dirtySectors());
    const { cache, cacheSize, platter, platterSize } = bytes;
    const differs = (byte: number, at: number): boolean =>
      at >= platterSize || byte !== platter[at];
    return cache
      .subarray(0, cacheSize)
      .some((byte, at) => differs(byte, at) && !dirty.has(Math.floor(at / SECTOR_BYTES)));
  }
}

export function durableBytes(contents: Uint8Array): FileBytes {
  const bytes = new FileBytes();
  bytes.write(0, contents);
  bytes.sync();
  return bytes;
}
