/** File metadata for programs: `fs.Stats`, `fs.BigIntStats` and `fs.Dirent`. */
import { constants } from 'node:fs';
import type { Metadata } from '../../kernel/file-system.ts';
import { EPOCH_MS } from '../realm/date.ts';

/** A simulated machine has only regular files and folders. */
abstract class FileKind {
  readonly #isFolder: boolean;

  constructor(isFolder: boolean) {
    this.#isFolder = isFolder;
  }

  isFile(): boolean {
    return !this.#isFolder;
  }
  isDirectory(): boolean {
    return this.#isFolder;
  }
  isSymbolicLink(): boolean {
    return false;
  }
  isFIFO(): boolean {
    return false;
  }
  isSocket(): boolean {
    return false;
  }
  isBlockDevice(): boolean {
    return false;
  }
  isCharacterDevice(): boolean {
    return false;
  }
}

export class Dirent extends FileKind {
  readonly name: string;
  readonly parentPath: string;
  readonly path: string;

  constructor(name: string, parentPath: string, isFolder: boolean) {
    super(isFolder);
    this.name = name;
    this.parentPath = parentPath;
    this.path = parentPath;
  }
}

type Whole = number | bigint;

export class Stats extends FileKind {
  readonly #hostDate: DateConstructor;
  readonly dev: Whole;
  readonly ino: Whole;
  readonly mode: Whole;
  readonly nlink: Whole;
  readonly uid: Whole;
  readonly gid: Whole;
  readonly rdev: Whole;
  readonly size: Whole;
  readonly blksize: Whole;
  readonly blocks: Whole;
  readonly atimeMs: Whole;
  readonly mtimeMs: Whole;
  readonly ctimeMs: Whole;
  readonly birthtimeMs: Whole;

  /** `whole` converts a number to a bigint if the program asked for that. */
  constructor(
    { number, isFolder, isLinked, mode, changed, size }: Metadata,
    whole: (value: number) => Whole,
    hostDate: DateConstructor,
  ) {
    super(isFolder);
    const [zero, ms] = [whole(0), whole(EPOCH_MS + changed / 1000)];
    this.#hostDate = hostDate;
    this.dev = whole(1);
    this.ino = whole(number);
    this.mode = whole((isFolder ? constants.S_IFDIR : constants.S_IFREG) | mode);
    this.nlink = whole(Number(isLinked));
    this.uid = zero;
    this.gid = zero;
    this.rdev = zero;
    this.size = whole(size);
    this.blksize = whole(4096);
    this.blocks = whole(Math.ceil(size / 512));
    this.atimeMs = ms;
    this.mtimeMs = ms;
    this.ctimeMs = ms;
    this.birthtimeMs = ms;
  }

  get atime(): Date {
    return new this.#hostDate(Number(this.atimeMs));
  }
  get mtime(): Date {
    return this.atime;
  }
  get ctime(): Date {
    return this.atime;
  }
  get birthtime(): Date {
    return this.atime;
  }
}

export class BigIntStats extends Stats {
  readonly atimeNs: bigint;
  readonly mtimeNs: bigint;
  readonly ctimeNs: bigint;
  readonly birthtimeNs: bigint;

  constructor(metadata: Metadata, hostDate: DateConstructor) {
    super(metadata, (value) => BigInt(Math.floor(value)), hostDate);
    const ns = BigInt(Math.floor(EPOCH_MS * 1000 + metadata.changed)) * 1000n;
    this.atimeNs = ns;
    this.mtimeNs = ns;
    this.ctimeNs = ns;
    this.birthtimeNs = ns;
  }
}
