/** File metadata for programs: `fs.Stats` and `fs.Dirent`. */
import { FS_CONSTANTS } from '../../kernel/constants.ts';
import type { Inode, Kind } from '../../kernel/files/inode.ts';
import type { Options } from './arguments.ts';

const { S_IFBLK, S_IFCHR, S_IFDIR, S_IFIFO, S_IFLNK, S_IFMT, S_IFREG, S_IFSOCK } = FS_CONSTANTS;
const TYPES = { file: S_IFREG, folder: S_IFDIR, link: S_IFLNK, device: S_IFCHR, socket: S_IFSOCK };
const TYPE = Symbol('type');

abstract class FileType {
  abstract get [TYPE](): number;

  isFile(): boolean {
    return this[TYPE] === S_IFREG;
  }
  isDirectory(): boolean {
    return this[TYPE] === S_IFDIR;
  }
  isSymbolicLink(): boolean {
    return this[TYPE] === S_IFLNK;
  }
  isFIFO(): boolean {
    return this[TYPE] === S_IFIFO;
  }
  isSocket(): boolean {
    return this[TYPE] === S_IFSOCK;
  }
  isBlockDevice(): boolean {
    return this[TYPE] === S_IFBLK;
  }
  isCharacterDevice(): boolean {
    return this[TYPE] === S_IFCHR;
  }
}

/** The types of entries, in the order of libuv's numbers. */
const ENTRY_TYPES = [0, S_IFREG, S_IFDIR, S_IFLNK, S_IFIFO, S_IFSOCK, S_IFCHR, S_IFBLK];

export class Dirent extends FileType {
  readonly name: string | Buffer;
  readonly parentPath: string;
  readonly #type: number;

  constructor(name: string | Buffer, type: number, parentPath: string) {
    super();
    this.name = name;
    this.parentPath = parentPath;
    this.#type = type;
  }

  get [TYPE](): number {
    return ENTRY_TYPES[this.#type] ?? 0;
  }
}

export function direntOf(name: string | Buffer, kind: Kind, parentPath: string): Dirent {
  return new Dirent(name, ENTRY_TYPES.indexOf(TYPES[kind]), parentPath);
}

const FIELDS = 'dev mode nlink uid gid rdev blksize ino size blocks'.split(' ');
const TIMES = ['atime', 'mtime', 'ctime', 'birthtime'] as const;

const nanosOf = (millis: number): bigint => BigInt(Math.round(millis * 1000)) * 1000n;

abstract class AnyStats extends FileType {
  [field: string]: unknown;

  /** `values` has the fields, and then the times in milliseconds. */
  constructor(values: readonly number[], convert: (value: number) => number | bigint) {
    super();
    const times = values.slice(FIELDS.length);
    for (const [at, name] of FIELDS.entries()) this[name] = convert(values[at]!);
    for (const [at, name] of TIMES.entries()) this[`${name}Ms`] = convert(times[at]!);
    for (const name of TIMES) this[name] = new Date(Math.round(Number(this[`${name}Ms`])));
  }

  get [TYPE](): number {
    return Number(this.mode) & S_IFMT;
  }
}

for (const name of TIMES) {
  Object.defineProperty(AnyStats.prototype, `${name}Instant`, {
    get(this: AnyStats): Temporal.Instant {
      const nanos = (this[`${name}Ns`] as bigint | undefined) ?? nanosOf(Number(this[`${name}Ms`]));
      return new Temporal.Instant(nanos);
    },
    configurable: true,
  });
}

export class Stats extends AnyStats {
  constructor(...values: number[]) {
    super(values, (value) => value);
  }
}

export class BigIntStats extends AnyStats {
  constructor(...values: number[]) {
    super(values, (value) => BigInt(Math.floor(value)));
    for (const [at, name] of TIMES.entries()) {
      this[`${name}Ns`] = nanosOf(values[FIELDS.length + at]!);
    }
  }
}

/** All fields are zero for a missing file. */
export function statsOf(inode: Inode | null, options: unknown): Stats {
  const Type = (options as Options | null | undefined)?.bigint === true ? BigIntStats : Stats;
  if (inode === null) return new Type(...[...FIELDS, ...TIMES].map(() => 0));

  const { kind, mode, links, uid, gid, number, size } = inode;
  const blocks = kind === 'link' ? 0 : Math.ceil(size / 4096) * 8;
  const times = TIMES.map((name) => inode[name]);
  return new Type(1, TYPES[kind] | mode, links, uid, gid, 0, 4096, number, size, blocks, ...times);
}
