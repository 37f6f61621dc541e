/** The files of one simulated machine. Its parts are in files/. */
import { posix } from 'node:path';
import type { CrashFate, DiskKnobs, LevelFiles } from '../../../../sim/src/index.ts';
import type { LossCause } from './activity.ts';
import { FS_CONSTANTS } from './constants.ts';
import { Descriptors } from './files/descriptors.ts';
import { Disk, type DiskHost, durableBytes } from './files/disk.ts';
import type { Inode } from './files/inode.ts';
import { PathCalls } from './files/paths.ts';
import { type FileState, Tree } from './files/tree.ts';
import type { Image } from './image.ts';

export const EXEC_PATH = '/usr/bin/node';

const FOLDERS = ['/data', '/etc', '/home', '/root', '/run', '/var/lib', '/var/log'];
const STREAMS = ['stdin', 'stdout', 'stderr'];
const DEVICES = ['null', 'zero', 'random', 'urandom'];
const VOLUME_BYTES = 64 * 1024 ** 3;

export class SimulatedFileSystem {
  readonly disk: Disk;
  readonly paths: PathCalls;
  readonly descriptors: Descriptors;
  /** The files that power losses have changed. The most recently changed file comes last. */
  readonly losses: Map<string, LossCause> = new Map();
  /** A file that lost data in the latest power loss because an earlier fsync had failed. */
  lostByFailedSync: string | null = null;
  readonly #tree: Tree;
  readonly #streams: readonly Inode[];
  readonly #locks = new Set<string>();

  /** `built` is the time of the files that the machine has from the start. */
  constructor(host: DiskHost, knobs: DiskKnobs, built: number) {
    const tree = new Tree(built);
    this.#tree = tree;
    this.disk = new Disk(host, knobs);
    this.paths = new PathCalls(tree, this.disk);
    this.descriptors = new Descriptors(tree, this.paths, this.disk);

    for (const path of FOLDERS) tree.provide(path, 'folder', 0o755);
    for (const path of ['/tmp', '/var/tmp']) tree.provide(path, 'folder', 0o1777);
    tree.provide(EXEC_PATH, 'file', 0o755);
    const addDevice = (target: string): Inode =>
      Object.assign(tree.provide(`/dev/${target}`, 'device', 0o666)!, { target });
    for (const name of DEVICES) addDevice(name);
    this.#streams = STREAMS.map(addDevice);
  }

  // --- starts and crashes

  start(state: FileState): void {
    this.#tree.state = state;
    this.descriptors.reset(this.#streams);
  }

  /** The cache survives only with `kept`, where just the program has ended. */
  crash(how: CrashFate): void {
    const { disk } = this;
    this.#locks.clear();
    this.paths.forgetProgram();
    disk.forgetProgram();
    if (how === 'kept') return;

    // A power loss replaces the cache of a file, so these contents need no copy.
    const before = Array.from(this.#tree.ownFiles(), ([path, file]) => ({
      path,
      file,
      bytes: file.contents,
      isDirty: Boolean(file.bytes?.dirty.length),
      hasDroppedPages: disk.hasDroppedPages(file),
    }));
    disk.losePower(how);
    const after = new Map(this.#tree.ownFiles());
    this.lostByFailedSync = null;
    for (const { path, file, bytes, isDirty, hasDroppedPages } of before) {
      const left = after.get(path)?.contents;
      if (left !== undefined && Buffer.compare(left, bytes) === 0) continue;
      const ofBytes = hasDroppedPages ? 'failed fsync' : 'unsynced file';
      const ofName = isDirty ? 'unsynced file and folder' : 'unsynced folder';
      const cause = after.get(path) === file ? ofBytes : ofName;
      if (cause === 'failed fsync') this.lostByFailedSync = path;
      this.losses.delete(path);
      this.losses.set(path, cause);
      disk.observer?.({
        type: 'lost',
        path,
        before: bytes.length,
        after: left?.length ?? null,
        cause,
      });
    }
  }

  // --- the project, and the operator's files

  /** Shows a folder of an image at the same path. The machine may change its copy. */
  mount(path: string, image: Image): void {
    this.#tree.mount(path, image);
  }

  /** Whether the machine has written, replaced or removed the image's file at this path. */
  isChanged(path: string): boolean {
    return this.#tree.isChanged(path);
  }

  /** The machine's current files, read without latency or faults. */
  readonly view: Image = {
    stat: (path) => {
      const inode = this.paths.find(path, false);
      if (inode === null || inode.kind === 'device' || inode.kind === 'socket') return null;
      const { kind, size, mode } = inode;
      if (kind !== 'link') return { kind, size, mode };
      return { kind, size, mode, target: posix.resolve(posix.dirname(path), inode.target) };
    },
    list: (path) => this.paths.list(path).map(([name]) => name),
    read: (path) => this.paths.get(path, 'open').contents,
  };

  /** Creates or replaces a durable file, and any missing folders. */
  install(path: string, bytes: Uint8Array): void {
    this.#installed(path, 'file').bytes = durableBytes(bytes);
  }

  #installed(path: string, kind: 'file' | 'folder'): Inode {
    const known = kind === 'folder' ? this.paths.find(path) : null;
    if (known?.kind === 'folder') return known;

    const folder = this.#installed(posix.dirname(path), 'folder');
    const name = posix.basename(path);
    const place = { folder, name, inode: this.#tree.child(folder, name), hasSlash: false };
    const inode = this.paths.create(place, kind, kind === 'file' ? 0o644 : 0o755);
    this.disk.journal.commit(folder);
    return inode;
  }

  /** Durably removes all that a folder holds. No program may be running. */
  erase(path: string): void {
    const folder = this.paths.find(path);
    if (folder?.kind !== 'folder') return;
    this.disk.journal.commit(folder);
    for (const [name] of this.#tree.list(folder)) folder.put(name, null);
  }

  get space(): { readonly free: number; readonly all: number } {
    let used = 0;
    for (const [, { size }] of this.#tree.ownFiles()) used += size;
    return { free: this.disk.faults.isFull ? 0 : VOLUME_BYTES - used, all: VOLUME_BYTES };
  }

  // --- databases

  /** Locks a path until the program ends. Returns the unlock function, or null if it is locked. */
  lock(path: string): (() => void) | null {
    if (this.#locks.has(path)) return null;
    this.#locks.add(path);
    return () => void this.#locks.delete(path);
  }

  /** The files of a folder, for a database. */
  folder(path: string): LevelFiles {
    const { disk, paths, descriptors } = this;
    const folder = paths.get(path, 'open');
    const at = (name: string): string => folder.pathOf(name);
    // LevelDB keeps its files open, so it can still use a file that has been unlinked.
    const created = new Map<string, Inode>();
    const file = (name: string): Inode =>
      created.get(name) ?? folder.entries.get(name) ?? paths.get(at(name), 'open');
    const sync = (inode: Inode): void => {
      disk.sync(inode, 'fsync');
      disk.changed(null);
    };
    const flags = FS_CONSTANTS.O_WRONLY | FS_CONSTANTS.O_CREAT | FS_CONSTANTS.O_TRUNC;

    return {
      list: () => this.#tree.list(folder).map(([name]) => name),
      has: (name) => this.#tree.child(folder, name) !== null,
      size: (name) => file(name).size,
      create: (name) => {
        descriptors.close(descriptors.open(at(name), flags, 0o644, this));
        created.set(name, paths.get(at(name), 'open'));
      },
      append: (name, bytes) => {
        disk.write(file(name), file(name).size, bytes);
        disk.changed(null);
      },
      read: (name, offset, length) => {
        const bytes = disk.read(file(name), offset, length);
        return bytes && new Uint8Array(bytes);
      },
      rename: (from, to) => paths.rename(at(from), at(to)),
      remove: (name) => {
        created.delete(name);
        paths.unlink(at(name));
      },
      fsync: (name) => sync(file(name)),
      failFsync: (name) => disk.failSync(file(name)),
      syncNames: () => sync(folder),
    };
  }
}
