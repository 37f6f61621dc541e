/** The open files of a program, and the system calls on them. */
import { FS_CONSTANTS } from '../constants.ts';
import type { Disk } from './disk.ts';
import { type Code, fileError } from './errors.ts';
import type { Inode } from './inode.ts';
import type { PathCalls } from './paths.ts';
import type { Place, Tree } from './tree.ts';

const { O_APPEND, O_CREAT, O_DIRECTORY, O_DSYNC, O_EXCL, O_NOFOLLOW, O_SYNC, O_TRUNC } =
  FS_CONSTANTS;
const { O_RDONLY, O_RDWR, O_WRONLY } = FS_CONSTANTS;

/** Sockets do not count. */
const MAX_OPEN_FILES = 4096;
/** Node itself uses the lower numbers. */
const FIRST_DESCRIPTOR = 20;

export interface OpenFile {
  readonly inode: Inode;
  readonly flags: number;
  /** The thread that opened it. */
  readonly owner: object | null;
  position: number;
}

const accessOf = (flags: number): number => flags & (O_WRONLY | O_RDWR);

function whyNotOpened({ inode, hasSlash }: Place, flags: number): Code | null {
  const creates = (flags & O_CREAT) !== 0;
  if (inode === null) return creates ? null : 'ENOENT';
  if (creates && flags & O_EXCL) return 'EEXIST';
  if (inode.kind === 'folder') {
    return creates || flags & O_TRUNC || accessOf(flags) !== O_RDONLY ? 'EISDIR' : null;
  }
  if (hasSlash || flags & O_DIRECTORY) return 'ENOTDIR';
  if (inode.kind === 'socket') return 'ENXIO';
  return inode.kind === 'link' ? 'ELOOP' : null;
}

export class Descriptors {
  readonly #tree: Tree;
  readonly #paths: PathCalls;
  readonly #disk: Disk;
  readonly #open = new Map<number, OpenFile>();
  /** No lower descriptor is free. */
  #lowest = FIRST_DESCRIPTOR;

  constructor(tree: Tree, paths: PathCalls, disk: Disk) {
    this.#tree = tree;
    this.#paths = paths;
    this.#disk = disk;
  }

  /** Leaves only the standard streams open. */
  reset(streams: readonly Inode[]): void {
    this.#open.clear();
    this.#lowest = FIRST_DESCRIPTOR;
    for (const [fd, inode] of streams.entries()) {
      this.#open.set(fd, { inode, flags: O_RDWR, owner: null, position: 0 });
    }
  }

  open(path: string, flags: number, mode: number, owner: object): number {
    if (this.#open.size >= MAX_OPEN_FILES) throw fileError('EMFILE', 'open', path);
    const place = this.#placeToOpen(path, flags);
    if (typeof place === 'string') throw fileError(place, 'open', path);
    const code = whyNotOpened(place, flags);
    if (code !== null) throw fileError(code, 'open', path);

    const inode = place.inode ?? this.#paths.create(place, 'file', mode);
    if (place.inode === null) this.#disk.changed(() => ({ type: 'created', path: inode.path }));
    else if (inode.kind === 'file' && flags & O_TRUNC) this.#resize(inode, 0);

    while (this.#open.has(this.#lowest)) this.#lowest += 1;
    this.#open.set(this.#lowest, { inode, flags, owner, position: 0 });
    return this.#lowest;
  }

  #placeToOpen(path: string, flags: number): Place | Code {
    const creates = (flags & O_CREAT) !== 0;
    const hasSlash = path.endsWith('/');
    const follows = creates ? !hasSlash && !(flags & (O_EXCL | O_NOFOLLOW)) : !(flags & O_NOFOLLOW);
    const place = this.#tree.locate(path, follows || (hasSlash && !creates));
    return creates && typeof place !== 'string' && place.hasSlash ? 'EISDIR' : place;
  }

  get(fd: number, syscall: string): OpenFile {
    const open = this.#open.get(fd);
    if (open === undefined) throw fileError('EBADF', syscall);
    return open;
  }

  close(fd: number): void {
    if (!this.#open.delete(fd)) throw fileError('EBADF', 'close');
    if (fd >= FIRST_DESCRIPTOR) this.#lowest = Math.min(this.#lowest, fd);
  }

  closeAllOf(thread: object): void {
    for (const [fd, { owner }] of this.#open) if (owner === thread) this.close(fd);
  }

  /** Returns 1 or 2 if the descriptor leads to standard output or error. */
  outputOf(fd: number): 1 | 2 | null {
    const device = this.#open.get(fd)?.inode.target;
    return device === 'stdout' ? 1 : device === 'stderr' ? 2 : null;
  }

  /** Whether each write waits for the disk. */
  isSynchronous(fd: number): boolean {
    return ((this.#open.get(fd)?.flags ?? 0) & (O_SYNC | O_DSYNC)) !== 0;
  }

  /**
   * Reads at `position`, or at the file's current position if that is null. The bytes are valid
   * until the file changes.
   */
  read(fd: number, length: number, position: number | null): Uint8Array {
    const open = this.get(fd, 'read');
    const { inode, flags } = open;
    if (accessOf(flags) === O_WRONLY) throw fileError('EBADF', 'read');
    if (inode.kind === 'folder') throw fileError('EISDIR', 'read');
    if (inode.kind === 'device') return this.#readDevice(inode.target, length);

    const bytes = this.#disk.read(inode, position ?? open.position, length);
    if (bytes === null) throw fileError('EIO', 'read');
    if (position === null) open.position += bytes.length;
    return bytes;
  }

  #readDevice(name: string, length: number): Uint8Array {
    if (!name.endsWith('random')) return new Uint8Array(name === 'zero' ? length : 0);
    const words = new Uint32Array(Math.ceil(length / 4)).map(() => this.#disk.draw('random'));
    return new Uint8Array(words.buffer, 0, length);
  }

  write(fd: number, bytes: Uint8Array, position: number | null): void {
    const open = this.get(fd, 'write');
    const { inode, flags } = open;
    if (accessOf(flags) === O_RDONLY) throw fileError('EBADF', 'write');
    if (inode.kind === 'device' || bytes.length === 0) return;

    const offset = flags & O_APPEND ? inode.size : (position ?? open.position);
    const length = this.#disk.write(inode, offset, bytes);
    if (position === null) open.position = offset + length;
    this.#disk.changed(() => ({ type: 'wrote', path: inode.path, length }));
    if (this.isSynchronous(fd)) this.sync(fd, 'write');
  }

  truncate(fd: number, size: number): void {
    const { inode, flags } = this.get(fd, 'ftruncate');
    const isWritable = inode.kind === 'file' && accessOf(flags) !== O_RDONLY;
    if (!isWritable) throw fileError('EINVAL', 'ftruncate');
    this.#resize(inode, size);
  }

  #resize(inode: Inode, size: number): void {
    this.#disk.resize(inode, size);
    this.#disk.changed(() => ({ type: 'truncated', path: inode.path }));
  }

  sync(fd: number, syscall: string): void {
    const { inode } = this.get(fd, syscall);
    if (inode.kind === 'device') throw fileError('EINVAL', syscall);
    this.#disk.sync(inode, syscall);
    this.#disk.changed(() => ({ type: 'synced', path: inode.path }));
  }
}
