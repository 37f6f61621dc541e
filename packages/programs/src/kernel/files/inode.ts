/** A file, folder, symbolic link, device or socket of a simulated machine. */
import type { FileBytes } from '../../../../../sim/src/index.ts';
import type { Image } from '../image.ts';

export type Kind = 'file' | 'folder' | 'link' | 'device' | 'socket';

export interface Watcher {
  readonly isRecursive: boolean;
  /** `name` is relative to a watched folder, and null for the watched file or folder itself. */
  notify(event: 'rename' | 'change', name: string | null): void;
}

export class Inode {
  readonly number: number;
  readonly kind: Kind;
  /** The permission bits. */
  mode: number;
  uid = 0;
  gid = 0;
  /** The number of its names. */
  links = 0;
  /** Times are in milliseconds since 1970. */
  readonly birthtime: number;
  atime: number;
  mtime: number;
  ctime: number;

  /** The folder and name that it got last. */
  parent: Inode | null = null;
  name = '';
  /** The path at which the machine had it from the start. */
  origin: string | null = null;
  /** Holds the contents at `origin`, for a file until it is changed. */
  image: Image | null = null;
  /** Null until the machine writes the file. */
  bytes: FileBytes | null = null;
  /** Where a link leads, or the name of a device. */
  target = '';
  watchers: readonly Watcher[] = [];
  #entries: Map<string, Inode | null> | null = null;

  constructor(number: number, kind: Kind, mode: number, now: number) {
    this.number = number;
    this.kind = kind;
    this.mode = mode;
    this.birthtime = now;
    this.atime = now;
    this.mtime = now;
    this.ctime = now;
  }

  /** The names in a folder that were used so far. Null hides a name of the image. */
  get entries(): Map<string, Inode | null> {
    this.#entries ??= new Map();
    return this.#entries;
  }

  get path(): string {
    return this.parent === null ? '/' : this.parent.pathOf(this.name);
  }

  pathOf(name: string): string {
    return `${this.parent === null ? '' : this.path}/${name}`;
  }

  get size(): number {
    if (this.kind === 'folder') return 4096;
    if (this.kind === 'link') return Buffer.byteLength(this.target);
    return this.bytes?.cacheSize ?? this.image?.stat(this.origin!)?.size ?? 0;
  }

  /** Valid until the file changes. The caller must not modify the bytes. */
  get contents(): Uint8Array {
    if (this.bytes !== null) return this.bytes.cache.subarray(0, this.bytes.cacheSize);
    return this.image?.read(this.origin!) ?? new Uint8Array();
  }

  /** Sets or removes a name in this folder. */
  put(name: string, inode: Inode | null): void {
    const before = this.entries.get(name);
    if (before) before.links -= 1;
    if (inode === null && this.image === null) this.entries.delete(name);
    else this.entries.set(name, inode);

    if (inode === null) return;
    inode.links += 1;
    inode.parent = this;
    inode.name = name;
  }

  /** Whether this is `folder`, or below it. */
  isWithin(folder: Inode): boolean {
    return this === folder || (this.parent?.isWithin(folder) ?? false);
  }

  /** Tells the watchers of this folder, and the recursive ones above it, about one of its names. */
  notify(event: 'rename' | 'change', name: string, isDirect = true): void {
    for (const watcher of this.watchers) {
      if (isDirect || watcher.isRecursive) watcher.notify(event, name);
    }
    this.parent?.notify(event, `${this.name}/${name}`, false);
  }

  /** Notes a change of the contents or the metadata. */
  touch(now: number): void {
    this.ctime = now;
    for (const watcher of this.watchers) watcher.notify('change', null);
    if (this.parent?.entries.get(this.name) === this) this.parent.notify('change', this.name);
  }
}
