/**
 * The files of one simulated machine, with POSIX durability. Written data is only cached until an
 * fsync, and a new or changed name until its directory is synced. A power loss may drop whatever is
 * only cached. Directories themselves are durable at once.
 */
import { posix } from 'node:path';
import type { CrashFate, DiskFault, DiskKnobs } from 'seedraft/sim';
import { type LevelFiles, resolveCrash, SimulatedFiles, TransientFault } from '#simulator';
import type { FileActivity } from './activity.ts';
import type { Image } from './image.ts';

/**
 * The host's interface for its disk. Everything scheduled or reported is dropped once the program
 * has ended.
 */
export interface DiskHost {
  micros(): number;
  after(delay: number, action: () => void): void;
  draw(purpose: string): number;
  /** Notifies the program in a separate event. */
  completed(ordinal: number, notify: () => void): void;
}

interface Entry {
  readonly number: number;
  readonly isFolder: boolean;
  /** Microseconds on the host's clock. */
  changed: number;
  mode: number;
}

interface Open {
  path: string;
  readonly entry: Entry;
  readonly flags: string;
  position: number;
  isLinked: boolean;
}

const MESSAGES = {
  EBADF: 'bad file descriptor',
  EEXIST: 'file already exists',
  EIO: 'i/o error',
  EISDIR: 'illegal operation on a directory',
  ENOENT: 'no such file or directory',
  ENOSPC: 'no space left on device',
  ENOTDIR: 'not a directory',
  ENOTEMPTY: 'directory not empty',
} as const;
const NUMBERS = { EBADF: 9, EEXIST: 17, EIO: 5, EISDIR: 21, ENOENT: 2, ENOSPC: 28, ENOTDIR: 20 };

type Code = keyof typeof MESSAGES;

export function fileError(code: Code, syscall: string, path?: string): NodeJS.ErrnoException {
  const where = path === undefined ? '' : ` '${path}'`;
  const error = new Error(`${code}: ${MESSAGES[code]}, ${syscall}${where}`);
  const errno = -((NUMBERS as Partial<Record<Code, number>>)[code] ?? 39);
  return Object.assign(error, { code, errno, syscall, ...(path !== undefined && { path }) });
}

/** Names of deleted files that a program still has open. */
const DELETED = '\0deleted/';
const VOLUME_BYTES = 64 * 1024 ** 3;

export interface Metadata extends Entry {
  /** False if the file was deleted while it is open. */
  readonly isLinked: boolean;
  readonly size: number;
}

export class SimulatedFileSystem {
  /** Set while a run is recorded. */
  observer: ((activity: FileActivity) => void) | null = null;
  readonly #host: DiskHost;
  readonly #device: Pick<DiskHost, 'after' | 'draw'>;
  readonly #knobs: DiskKnobs;
  readonly #files: SimulatedFiles;
  readonly #transientFault: TransientFault;
  #entries = new Map<string, Entry>();
  readonly #open = new Map<number, Open>();
  readonly #locks = new Set<string>();
  /** Folders whose files come from an image, and are copied when they are first used. */
  readonly #mounts = new Map<string, Image>();
  readonly #copied = new Set<string>();
  /** Paths that the machine has written, or removed. */
  readonly #changed = new Set<string>();
  #numbers = 0;
  #completions = 0;
  /** The number of operations that the program is waiting for. */
  #pending = 0;
  #writing = 0;

  constructor(host: DiskHost, knobs: DiskKnobs) {
    const draw = (purpose: string): number => host.draw(`files.${purpose}`);
    this.#host = host;
    this.#device = { after: (delay, action) => host.after(delay, action), draw };
    this.#knobs = knobs;
    this.#files = new SimulatedFiles(draw);
    this.#transientFault = new TransientFault(this.#device, knobs);
    for (const path of ['/', '/tmp', '/root', '/data']) this.#add(path, true);
  }

  // --- faults

  /** Closes all files. The cache survives only with `kept`, where just the program has ended. */
  crash(how: CrashFate): void {
    for (const fd of [...this.#open.keys()]) this.close(fd);
    this.#locks.clear();
    this.#pending = 0;
    this.#writing = 0;
    this.#transientFault.crash();
    if (how === 'kept') return;

    this.#reportingLosses(() =>
      this.#files.crash(() => resolveCrash(how, this.#device, this.#knobs)),
    );
    const names = new Set(this.#files.list());
    for (const [path, { isFolder }] of [...this.#entries]) {
      if (!isFolder && !names.has(path)) this.#entries.delete(path);
    }
    for (const name of names) if (!this.#entries.has(name)) this.#add(name, false);
  }

  #reportingLosses(losePower: () => void): void {
    const before = this.observer === null ? [] : this.#contents();
    losePower();
    const after = this.observer === null ? null : this.#contents();
    for (const [path, bytes] of before) {
      const left = after?.get(path);
      if (left?.equals(bytes)) continue;
      this.observer?.({ type: 'lost', path, before: bytes.length, after: left?.length ?? null });
    }
  }

  #contents(): ReadonlyMap<string, Buffer> {
    const files = this.#files;
    return new Map(
      files.list().map((path) => [path, Buffer.from(files.read(path, 0, files.size(path)) ?? [])]),
    );
  }

  get isBusy(): boolean {
    return this.#pending > 0;
  }

  get isWriting(): boolean {
    return this.#writing > 0;
  }

  inject(fault: DiskFault): boolean {
    return this.#transientFault.inject(fault);
  }

  heal(latency: number): void {
    this.#transientFault.heal(latency);
  }

  /** Runs an operation after the disk's latency, and after any stall. */
  later(kind: 'read' | 'write' | 'fsync', run: () => void): void {
    const writes = Number(kind !== 'read');
    this.#pending += 1;
    this.#writing += writes;

    const end = (): void => {
      this.#pending -= 1;
      this.#writing -= writes;
      run();
    };
    const go = (): void => {
      if (this.#transientFault.holds(go)) return;
      this.#completions += 1;
      this.#host.completed(this.#completions, end);
    };
    this.#host.after(this.#transientFault[`${kind}Delay`](), go);
  }

  // --- images

  /** Shows a folder of an image at the same path. The machine may change its copy. */
  mount(path: string, image: Image): void {
    if (this.#mounts.has(path)) return;
    this.#mounts.set(path, image);
    for (let at = path; at !== '/'; at = posix.dirname(at)) {
      if (!this.#entries.has(at)) this.#add(at, true);
    }
  }

  /** Whether the machine has written or removed the file at this path. */
  isChanged(path: string): boolean {
    return this.#changed.has(path);
  }

  /** The machine's current files, read without latency or faults. */
  readonly view: Image = {
    stat: (path) => {
      if (!this.has(path)) return null;
      const { isFolder, size, mode } = this.stat(path, 'stat');
      return { kind: isFolder ? 'folder' : 'file', size, mode };
    },
    list: (path) => this.list(path),
    read: (path) => this.#files.read(path, 0, this.stat(path, 'open').size)!,
  };

  #imageOf(path: string): Image | undefined {
    for (const [folder, image] of this.#mounts)
      if (`${path}/`.startsWith(`${folder}/`)) return image;
    return undefined;
  }

  #copyFromImage(path: string): void {
    const image =
      this.#copied.has(path) || this.#entries.has(path) ? undefined : this.#imageOf(path);
    if (image === undefined) return;
    this.#copied.add(path);
    const found = image.stat(path);
    if (found === null || !this.has(posix.dirname(path))) return;
    if (image.stat(found.target ?? path)?.kind === 'folder') this.#add(path, true);
    else this.install(path, image.read(path));
    this.#changed.delete(path);
  }

  // --- names

  #add(path: string, isFolder: boolean, mode = isFolder ? 0o755 : 0o644): Entry {
    this.#numbers += 1;
    const changed = this.#host.micros();
    const entry = { number: this.#numbers, isFolder, changed, mode };
    this.#entries.set(path, entry);
    const parent = this.#entries.get(posix.dirname(path));
    if (parent !== undefined) parent.changed = changed;
    return entry;
  }

  #lookUp(path: string, syscall: string): Entry {
    this.#copyFromImage(path);
    const entry = this.#entries.get(path);
    if (entry === undefined) throw fileError('ENOENT', syscall, path);
    return entry;
  }

  #checkParent(path: string, syscall: string): void {
    this.#copyFromImage(posix.dirname(path));
    const parent = this.#entries.get(posix.dirname(path));
    if (parent === undefined) throw fileError('ENOENT', syscall, path);
    if (!parent.isFolder) throw fileError('ENOTDIR', syscall, path);
  }

  has(path: string): boolean {
    this.#copyFromImage(path);
    return this.#entries.has(path);
  }

  below(path: string): string[] {
    const prefix = path === '/' ? '/' : `${path}/`;
    return [...this.#entries.keys()].filter((name) => name !== '/' && name.startsWith(prefix));
  }

  list(path: string): string[] {
    if (!this.#lookUp(path, 'scandir').isFolder) throw fileError('ENOTDIR', 'scandir', path);
    const image = this.#imageOf(path);
    const names = image?.stat(path)?.kind === 'folder' ? image.list(path) : [];
    for (const name of names) this.#copyFromImage(`${path}/${name}`);
    const own = this.below(path).filter((name) => posix.dirname(name) === path);
    return own.map((name) => posix.basename(name)).sort();
  }

  makeFolder(path: string, mode?: number): void {
    if (this.has(path)) throw fileError('EEXIST', 'mkdir', path);
    this.#checkParent(path, 'mkdir');
    this.#add(path, true, mode);
  }

  /** Creates a durable file, and any missing parent folders. */
  install(path: string, bytes: Uint8Array): void {
    const folder = posix.dirname(path);
    const missing: string[] = [];
    for (let at = folder; !this.has(at); at = posix.dirname(at)) missing.unshift(at);
    for (const one of missing) this.makeFolder(one);
    if (this.has(path)) this.unlink(path);
    this.#changed.add(path);
    this.#add(path, false);
    this.#files.create(path);
    this.#files.write(path, 0, bytes);
    this.#files.fsync(path);
    this.#files.syncNames();
  }

  removeFolder(path: string): void {
    if (!this.#lookUp(path, 'rmdir').isFolder) throw fileError('ENOTDIR', 'rmdir', path);
    if (this.below(path).length > 0) throw fileError('ENOTEMPTY', 'rmdir', path);
    this.#forget(path);
  }

  #forget(path: string): void {
    this.#changed.add(path);
    this.#entries.delete(path);
    const parent = this.#entries.get(posix.dirname(path));
    if (parent !== undefined) parent.changed = this.#host.micros();
  }

  unlink(path: string): void {
    if (this.#lookUp(path, 'unlink').isFolder) throw fileError('EISDIR', 'unlink', path);
    this.#release(path);
    this.#forget(path);
    this.observer?.({ type: 'removed', path });
  }

  /** Removes a file's name. A program that has the file open can still use it. */
  #release(path: string): void {
    const users = [...this.#open.values()].filter((open) => open.path === path && open.isLinked);
    if (users.length === 0) {
      this.#files.remove(path);
      return;
    }
    this.#numbers += 1;
    const hidden = `${DELETED}${this.#numbers}`;
    this.#files.rename(path, hidden);
    for (const open of users) Object.assign(open, { path: hidden, isLinked: false });
  }

  rename(from: string, to: string): void {
    const entry = this.#lookUp(from, 'rename');
    this.#checkParent(to, 'rename');
    const replaced = this.#entries.get(to);
    if (replaced === entry) return;
    if (replaced?.isFolder) {
      if (!entry.isFolder) throw fileError('EISDIR', 'rename', to);
      if (this.below(to).length > 0) throw fileError('ENOTEMPTY', 'rename', to);
    } else if (replaced !== undefined && entry.isFolder) throw fileError('ENOTDIR', 'rename', to);
    else if (replaced !== undefined) {
      const isOpen = [...this.#open.values()].some(({ path }) => path === to);
      if (isOpen) this.#release(to);
    }

    for (const path of [from, ...this.below(from)]) {
      const moved = this.#entries.get(path)!;
      const name = to + path.slice(from.length);
      this.#changed.add(path).add(name);
      this.#entries.delete(path);
      this.#entries.set(name, moved);
      if (!moved.isFolder) this.#files.rename(path, name);
      for (const open of this.#open.values()) if (open.path === path) open.path = name;
    }
    this.observer?.({ type: 'renamed', path: from, to });
    for (const path of [from, to])
      this.#lookUp(posix.dirname(path), 'rename').changed = this.#host.micros();
  }

  /** Locks a path until the program ends. Returns the unlock function, or null if it is locked. */
  lock(path: string): (() => void) | null {
    if (this.#locks.has(path)) return null;
    this.#locks.add(path);
    return () => void this.#locks.delete(path);
  }

  /** The files of a directory, for a database. */
  folder(path: string): LevelFiles {
    const files = this.#files;
    const at = (name: string): string => posix.join(path, name);
    return {
      list: () => this.list(path),
      has: (name) => this.has(at(name)),
      size: (name) => files.size(at(name)),
      create: (name) => this.close(this.open(at(name), 'w')),
      append: (name, bytes) => {
        const failure = this.#transientFault.takeWriteFailure();
        if (failure !== null) throw fileError(failure === 'EIO' ? 'EIO' : 'ENOSPC', 'write');
        files.append(at(name), bytes);
        this.#lookUp(at(name), 'write').changed = this.#host.micros();
      },
      read: (name, offset, length) =>
        this.#transientFault.takeReadFailure() ? null : files.read(at(name), offset, length),
      rename: (from, to) => this.rename(at(from), at(to)),
      remove: (name) => this.unlink(at(name)),
      fsync: (name) => {
        if (!this.#transientFault.takeFsyncFailure()) {
          files.fsync(at(name));
          return;
        }
        files.failFsync(at(name));
        throw fileError('EIO', 'fsync');
      },
      failFsync: (name) => files.failFsync(at(name)),
      syncNames: () => files.syncNames(),
    };
  }

  // --- open files

  /** Opens a file and returns its descriptor. `flags` are as in Node, such as `r+` or `wx`. */
  open(path: string, flags: string, mode?: number): number {
    this.#copyFromImage(path);
    if (flags !== 'r') this.#changed.add(path);
    let entry = this.#entries.get(path);
    if (entry?.isFolder && flags !== 'r') throw fileError('EISDIR', 'open', path);
    if (entry !== undefined && flags.includes('x')) throw fileError('EEXIST', 'open', path);
    if (entry === undefined) {
      if (flags.startsWith('r')) throw fileError('ENOENT', 'open', path);
      this.#checkParent(path, 'open');
      entry = this.#add(path, false, mode);
      this.#files.create(path);
      this.observer?.({ type: 'created', path });
    } else if (flags.startsWith('w')) {
      this.#files.resize(path, 0);
      this.observer?.({ type: 'truncated', path });
    }

    let fd = 10;
    while (this.#open.has(fd)) fd += 1;
    this.#open.set(fd, { path, entry, flags, position: 0, isLinked: true });
    return fd;
  }

  #opened(fd: number, syscall: string): Open {
    const open = this.#open.get(fd);
    if (open === undefined) throw fileError('EBADF', syscall);
    return open;
  }

  close(fd: number): void {
    const { path, isLinked } = this.#opened(fd, 'close');
    this.#open.delete(fd);
    const isUsed = [...this.#open.values()].some((open) => open.path === path);
    if (!isLinked && !isUsed) this.#files.remove(path);
  }

  /** Reads at `position`, or at the file's current position if that is null. */
  read(fd: number, length: number, position: number | null): Uint8Array {
    const open = this.#opened(fd, 'read');
    if (open.entry.isFolder) throw fileError('EISDIR', 'read');
    const at = position ?? open.position;
    const bytes = this.#transientFault.takeReadFailure()
      ? null
      : this.#files.read(open.path, at, length);
    if (bytes === null) throw fileError('EIO', 'read');
    if (position === null) open.position += bytes.length;
    return bytes;
  }

  write(fd: number, bytes: Uint8Array, position: number | null): number {
    const open = this.#opened(fd, 'write');
    if (open.flags === 'r') throw fileError('EBADF', 'write');
    const failure = this.#transientFault.takeWriteFailure();
    if (failure !== null) throw fileError(failure === 'EIO' ? 'EIO' : 'ENOSPC', 'write');
    const isAppending = open.flags.startsWith('a');
    const at = isAppending ? this.#files.size(open.path) : (position ?? open.position);
    this.#files.write(open.path, at, bytes);
    if (position === null) open.position = at + bytes.length;
    open.entry.changed = this.#host.micros();
    this.observer?.({ type: 'wrote', path: open.path, length: bytes.length });
    return bytes.length;
  }

  resize(fd: number, size: number): void {
    const { path } = this.#opened(fd, 'ftruncate');
    this.#files.resize(path, size);
    this.observer?.({ type: 'truncated', path });
  }

  sync(fd: number): void {
    const { path, entry } = this.#opened(fd, 'fsync');
    if (entry.isFolder) this.#files.syncNames();
    else if (this.#transientFault.takeFsyncFailure()) {
      this.#files.failFsync(path);
      throw fileError('EIO', 'fsync');
    } else this.#files.fsync(path);
    this.observer?.({ type: 'synced', path });
  }

  // --- metadata

  /** Returns the metadata of a file, by path or descriptor. */
  stat(file: string | number, syscall: string): Metadata {
    const { path, entry, isLinked } =
      typeof file === 'number'
        ? this.#opened(file, syscall)
        : { path: file, entry: this.#lookUp(file, syscall), isLinked: true };
    const { number, isFolder, changed, mode } = entry;
    const size = isFolder ? 4096 : this.#files.size(path);
    return { number, isFolder, changed, mode, isLinked, size };
  }

  change(path: string, details: Partial<Pick<Entry, 'mode' | 'changed'>>): void {
    Object.assign(this.#lookUp(path, 'chmod'), details);
  }

  get space(): { readonly free: number; readonly all: number } {
    const used = this.#files.list().reduce((sum, name) => sum + this.#files.size(name), 0);
    return { free: this.#transientFault.isFull ? 0 : VOLUME_BYTES - used, all: VOLUME_BYTES };
  }
}
