/** The system calls that take a path, with the errors of Linux. The program runs as root. */
import type { Disk } from './disk.ts';
import { type Code, fileError } from './errors.ts';
import type { Inode, Kind, Watcher } from './inode.ts';
import type { Edit } from './journal.ts';
import type { Place, Tree } from './tree.ts';

export type Attributes = Partial<Pick<Inode, 'mode' | 'uid' | 'gid' | 'atime' | 'mtime'>>;

const isDots = ({ name }: Place): boolean => name === '.' || name === '..';

function orThrow<T extends object>(
  result: T | Code,
  syscall: string,
  path: string,
  dest?: string,
): T {
  if (typeof result === 'string') throw fileError(result, syscall, path, dest);
  return result;
}

export class PathCalls {
  readonly #tree: Tree;
  readonly #disk: Disk;
  readonly #watched = new Set<Inode>();

  constructor(tree: Tree, disk: Disk) {
    this.#tree = tree;
    this.#disk = disk;
  }

  // --- reading

  find(path: string, follows = true): Inode | null {
    const place = this.#tree.resolve(path, follows);
    return typeof place === 'string' ? null : place.inode;
  }

  /** Like `find`, but throws the error of `syscall`. */
  get(path: string, syscall: string, follows = true): Inode {
    return orThrow(this.#tree.resolve(path, follows), syscall, path).inode;
  }

  realpath(path: string): string {
    const { folder, name, inode } = orThrow(this.#tree.resolve(path, true), 'realpath', path);
    return inode.kind === 'folder' ? inode.path : folder.pathOf(name);
  }

  list(path: string, syscall = 'scandir'): (readonly [string, Inode])[] {
    const folder = this.get(path, syscall);
    if (folder.kind !== 'folder') throw fileError('ENOTDIR', syscall, path);
    return this.#tree.list(folder);
  }

  // --- creating

  create(place: Place, kind: Kind, mode: number): Inode {
    const umask = kind === 'link' ? 0 : this.#tree.state.umask;
    const inode = this.#tree.create(kind, mode & 0o7777 & ~umask, this.#disk.now());
    this.#disk.journal.add(inode, [this.#edit(place, inode)]);
    return inode;
  }

  #edit({ folder, name, inode: before }: Place, inode: Inode | null): Edit {
    const now = this.#disk.now();
    folder.put(name, inode);
    folder.mtime = now;
    folder.ctime = now;
    if (inode !== null) inode.ctime = now;

    folder.notify('rename', name);
    for (const watcher of before?.watchers ?? []) watcher.notify('rename', null);
    return { folder, name, before };
  }

  #freePlace(path: string, isFolder = false): Place | Code {
    const place = this.#tree.locate(path, false);
    if (typeof place === 'string') return place;
    if (place.inode !== null) return 'EEXIST';
    return place.hasSlash && !isFolder ? 'ENOENT' : place;
  }

  mkdir(path: string, mode: number): void {
    this.create(orThrow(this.#freePlace(path, true), 'mkdir', path), 'folder', mode & 0o1777);
    this.#disk.changed(null);
  }

  /** Creates the file of a Unix socket. */
  bind(path: string): void {
    this.create(orThrow(this.#freePlace(path), 'bind', path), 'socket', 0o777);
  }

  symlink(target: string, path: string): void {
    const place = target === '' ? 'ENOENT' : this.#freePlace(path);
    const link = this.create(orThrow(place, 'symlink', target, path), 'link', 0o777);
    link.target = target;
    this.#disk.changed(() => ({ type: 'created', path: link.path }));
  }

  link(from: string, to: string): void {
    const { inode } = orThrow(this.#tree.resolve(from, false), 'link', from, to);
    const place = orThrow(this.#freePlace(to), 'link', from, to);
    if (inode.kind === 'folder') throw fileError('EPERM', 'link', from, to);
    this.#disk.journal.add(inode, [this.#edit(place, inode)]);
    this.#disk.changed(() => ({ type: 'created', path: inode.path }));
  }

  // --- removing and renaming

  unlink(path: string): void {
    const place = orThrow(this.#tree.locate(path, false), 'unlink', path);
    const { folder, name, inode, hasSlash } = place;
    if (inode === null) throw fileError('ENOENT', 'unlink', path);
    if (inode.kind === 'folder') throw fileError('EISDIR', 'unlink', path);
    if (hasSlash) throw fileError('ENOTDIR', 'unlink', path);
    this.#disk.journal.add(inode, [this.#edit(place, null)]);
    this.#disk.changed(() => ({ type: 'removed', path: folder.pathOf(name) }));
  }

  rmdir(path: string): void {
    const place = orThrow(this.#tree.locate(path, false), 'rmdir', path);
    const { name, inode } = place;
    if (isDots(place)) throw fileError(name === '.' ? 'EINVAL' : 'ENOTEMPTY', 'rmdir', path);
    const code = inode === null ? 'ENOENT' : this.#whyNotEmptyFolder(inode);
    if (code !== null) throw fileError(code, 'rmdir', path);
    this.#disk.journal.add(inode!, [this.#edit(place, null)]);
    this.#disk.changed(null);
  }

  #whyNotEmptyFolder(inode: Inode): Code | null {
    if (inode.kind !== 'folder') return 'ENOTDIR';
    return this.#tree.list(inode).length > 0 ? 'ENOTEMPTY' : null;
  }

  rename(path: string, dest: string): void {
    const from = orThrow(this.#tree.locate(path, false), 'rename', path, dest);
    const to = orThrow(this.#tree.locate(dest, false), 'rename', path, dest);
    const code = this.#whyNotRenamed(from, to);
    if (code !== null) throw fileError(code, 'rename', path, dest);
    const inode = from.inode!;
    if (inode === to.inode) return;

    this.#disk.journal.add(inode, [this.#edit(from, null), this.#edit(to, inode)]);
    const { folder, name } = from;
    this.#disk.changed(() => ({ type: 'renamed', path: folder.pathOf(name), to: inode.path }));
  }

  #whyNotRenamed(from: Place, to: Place): Code | null {
    const { inode } = from;
    if (isDots(from) || isDots(to)) return 'EBUSY';
    if (inode === null) return 'ENOENT';
    if (inode.kind !== 'folder' && (from.hasSlash || to.hasSlash)) return 'ENOTDIR';
    if (to.folder.isWithin(inode)) return 'EINVAL';
    if (to.inode === null || to.inode === inode) return null;
    if (from.folder.isWithin(to.inode)) return 'ENOTEMPTY';
    if (inode.kind === 'folder') return this.#whyNotEmptyFolder(to.inode);
    return to.inode.kind === 'folder' ? 'EISDIR' : null;
  }

  // --- metadata

  change(inode: Inode, attributes: Attributes): void {
    Object.assign(inode, attributes).touch(this.#disk.now());
  }

  /** Returns the function that ends the watch. */
  watch(path: string, watcher: Watcher): () => void {
    const inode = this.get(path, 'watch');
    inode.watchers = [...inode.watchers, watcher];
    this.#watched.add(inode);
    return () => {
      inode.watchers = inode.watchers.filter((other) => other !== watcher);
    };
  }

  forgetProgram(): void {
    for (const inode of this.#watched) inode.watchers = [];
    this.#watched.clear();
  }
}
