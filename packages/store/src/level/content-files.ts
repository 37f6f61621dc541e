/**
 * The files of the value log, each named by the offset of its first byte (14 hex digits). Bytes are
 * appended at the end, and whole files are deleted from the beginning.
 */
import {
  close,
  closeSync,
  fdatasync,
  fstatSync,
  ftruncateSync,
  openSync,
  read,
  readdirSync,
  readSync,
  statSync,
  write,
} from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { firstFrom } from '../../../basics/src/index.ts';
import { allocate } from '../../../codec/src/index.ts';
import { READ_ATTEMPTS } from '../leveldb-reader/directory.ts';
import { coalesceReads } from '../rows/coalesce-reads.ts';
import { lengthOfWhole, type Place } from '../rows/sealed-row.ts';
import type { Space } from '../rows/value-log.ts';
import { DirectoryNames, removedError } from './directory-names.ts';
import type { DurableFiles } from './files.ts';
import { codeOf } from './refusal.ts';

const NAME = /^[0-9a-f]{14}$/;
/** A file larger than this gets no further writes. */
const FILE_BYTES = 32 << 20;
/** Bytes that one step of `verify` checks. */
const VERIFIED_BYTES = 1 << 20;
/** Time budget for reading a page's contents synchronously; the rest goes to the thread pool. */
const READ_NOW_MS = 2;
/**
 * A read slower than this has missed the system's cache. Synchronous reads then stop for COLD_MS,
 * since they block the member.
 */
const CACHED_READ_MS = 0.5;
const COLD_MS = 100;

const writeAt = promisify(write);
const syncData = promisify(fdatasync);
const closeFile = promisify(close);

interface LogFile {
  readonly from: number;
  readonly file: string;
  readonly descriptor: number;
  readonly inode: bigint;
}

/** Lists the files of a value log, in order of offset. */
export function contentFilesIn(folder: string): { readonly name: string; readonly from: number }[] {
  const names = readdirSync(folder).filter((name) => NAME.test(name));
  return names.sort().map((name) => ({ name, from: Number.parseInt(name, 16) }));
}

export class ContentFiles {
  readonly #files: DurableFiles;
  readonly #folder: string;
  readonly #fileBytes: number;
  readonly #names: DirectoryNames;
  /** The files, in order of offset. */
  #parts: readonly LogFile[];
  #end = 0;
  /** True while the last write is in flight, or after it has failed. */
  #isTorn = false;
  readonly #reads = new Set<Promise<unknown>>();
  #coldUntil = 0;
  /** The stamp of the folder at the last complete check. */
  #checkedAt: bigint | null = null;

  constructor(files: DurableFiles, folder: string, fileBytes = FILE_BYTES) {
    files.makeDirectory(folder);
    this.#files = files;
    this.#folder = folder;
    this.#fileBytes = fileBytes;
    this.#names = new DirectoryNames(folder);
    this.#parts = contentFilesIn(folder).map(({ from }) => this.#open(from, 'r+'));
  }

  get first(): number {
    return this.#parts[0]?.from ?? this.#end;
  }

  get end(): number {
    return this.#end;
  }

  fileOf(place: number): string {
    return this.#partOf(place)!.file;
  }

  /**
   * Writes at the offset `place`, which must not be beyond the end, and discards everything after
   * it.
   */
  async append(place: number, contents: Uint8Array): Promise<void> {
    if (this.#isTorn || place < this.#end) this.cut(place);
    let part = this.#parts.at(-1);
    if (part === undefined || place - part.from > this.#fileBytes) {
      part = this.#open(place, 'w+');
      this.#parts = [...this.#parts, part];
    }

    this.#isTorn = true;
    for (let done = 0; done < contents.length;) {
      const at = place - part.from + done;
      done += (await writeAt(part.descriptor, contents, done, contents.length - done, at))
        .bytesWritten;
    }

    await syncData(part.descriptor);
    await this.#names.sync();
    this.#end = place + contents.length;
    this.#isTorn = false;
  }

  /** Returns undefined if each file still has its name, and otherwise a promise that rejects. */
  check(): Promise<never> | undefined {
    const stamp = this.#names.stamp();
    if (stamp !== null && stamp === this.#checkedAt) return undefined;
    try {
      const options = { bigint: true, throwIfNoEntry: false } as const;
      const missing = this.#parts.filter(
        ({ file, inode }) => statSync(file, options)?.ino !== inode,
      );
      if (missing.length > 0) return Promise.reject(removedError(missing.map(({ file }) => file)));
      this.#checkedAt = stamp;
    } catch (thrown) {
      // The next call tries again.
      if (codeOf(thrown) === null) throw thrown;
    }
    return undefined;
  }

  /** Trims the files to the recorded extent of the log. Returns false if part of it is missing. */
  begin({ first, next }: Space): boolean {
    const isWhole = this.#parts.every(({ from, descriptor }, at) => {
      const end = Math.min(next, this.#parts[at + 1]?.from ?? next);
      return from + fstatSync(descriptor).size >= end;
    });
    const hasFirst = this.#parts.length > 0 && this.first <= first;
    this.cut(next);
    this.drop(first);
    return first === next || (hasFirst && isWhole);
  }

  /** Deletes what a crash or a failure has left after this offset. */
  cut(end: number): void {
    const left = this.#parts.filter(({ from }) => from >= end);
    this.#remove(left);
    const last = this.#parts.at(-1);
    if (last !== undefined) ftruncateSync(last.descriptor, end - last.from);
    this.#end = end;
  }

  /** Reads a range synchronously. Returns null if it cannot be read. */
  readNow({ place, length }: Place): Uint8Array | null {
    const part = this.#partOf(place);
    if (part === undefined) return null;
    const bytes = allocate(length);
    for (let attempt = 1; attempt <= READ_ATTEMPTS; attempt += 1) {
      try {
        if (readSync(part.descriptor, bytes, 0, length, place - part.from) === length) return bytes;
      } catch {
        // The error may pass.
      }
    }
    return null;
  }

  /** Reads ranges. The result is null for each one that cannot be read. */
  async read(places: readonly Place[]): Promise<readonly (Uint8Array | null)[]> {
    const isInOneFile = (one: number, other: number) => this.#partOf(one) === this.#partOf(other);
    const ranges = coalesceReads(places, isInOneFile);
    const found: (Uint8Array | null)[] = [];
    // Cached data is read faster synchronously than through the thread pool.
    let now = performance.now();
    const deadline = now + READ_NOW_MS;
    while (found.length < ranges.length && now < deadline && now >= this.#coldUntil) {
      found.push(this.readNow(ranges[found.length]!));
      const before = now;
      now = performance.now();
      if (now - before > CACHED_READ_MS) this.#coldUntil = now + COLD_MS;
    }

    found.push(
      ...(await Promise.all(ranges.slice(found.length).map((one) => this.#readLater(one)))),
    );

    return places.map(({ place, length }) => {
      const at = firstFrom(ranges.length, (range) => ranges[range]!.place <= place) - 1;
      const from = place - ranges[at]!.place;
      return found[at]?.subarray(from, from + length) ?? null;
    });
  }

  async #readLater({ place, length }: Place): Promise<Uint8Array | null> {
    const part = this.#partOf(place);
    if (part === undefined) return null;
    const bytes = allocate(length);
    const reading = new Promise<Uint8Array | null>((resolve) => {
      const attempt = (left: number): void =>
        read(part.descriptor, bytes, 0, length, place - part.from, (error, found) => {
          if (error === null && found === length) resolve(bytes);
          else if (left > 1) attempt(left - 1);
          else resolve(null);
        });
      attempt(READ_ATTEMPTS);
    });
    this.#reads.add(reading);
    await reading;
    this.#reads.delete(reading);
    return reading;
  }

  /** Deletes the files that end before this offset. */
  drop(before: number): void {
    // An append that is in flight ends beyond `#end`, so its file must stay.
    const end = this.#isTorn ? Infinity : this.#end;
    const isUnused = (_: LogFile, at: number): boolean =>
      (this.#parts[at + 1]?.from ?? end) <= before;
    if (this.#parts.length > 0 && isUnused(this.#parts[0]!, 0)) {
      this.#remove(this.#parts.filter(isUnused));
    }
  }

  /**
   * Verifies some contents from an offset on. Returns the offset at which to continue, or null if
   * one is damaged.
   */
  async verify(place: number): Promise<number | null> {
    const at = this.#parts.indexOf(this.#partOf(place)!);
    const end = this.#parts[at + 1]?.from ?? this.#end;
    for (let length = VERIFIED_BYTES; ; length *= 2) {
      const bytes = await this.#readLater({ place, length: Math.min(length, end - place) });
      if (place < this.first) return this.first;
      const whole = bytes === null ? 0 : lengthOfWhole(place, bytes);
      if (whole > 0) return place + whole;
      if (bytes === null || place + length >= end) return null;
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#reads);
    this.#names.close();
    await Promise.all(this.#parts.map(({ descriptor }) => closeFile(descriptor)));
  }

  #open(from: number, flags: 'r+' | 'w+'): LogFile {
    const file = path.join(this.#folder, from.toString(16).padStart(14, '0'));
    const descriptor = openSync(file, flags, 0o600);
    return { from, file, descriptor, inode: fstatSync(descriptor, { bigint: true }).ino };
  }

  #partOf(place: number): LogFile | undefined {
    return this.#parts[firstFrom(this.#parts.length, (at) => this.#parts[at]!.from <= place) - 1];
  }

  #remove(parts: readonly LogFile[]): void {
    this.#parts = this.#parts.filter((part) => !parts.includes(part));
    for (const { file, descriptor } of parts) {
      // The last close frees the space, in the thread pool. It waits for reads in flight, since
      // the descriptor's number is reused at once.
      this.#files.remove(file);
      // Windows reserves the name until that close, and the next append may need it.
      if (process.platform === 'win32' && this.#reads.size === 0) closeSync(descriptor);
      else void Promise.all(this.#reads).then(() => close(descriptor));
    }
  }
}
