/**
 * The folders of a machine, and how paths lead through them. An entry of a mounted image gets its
 * inode when it is first looked up.
 */
import type { Image } from '../image.ts';
import type { Code } from './errors.ts';
import { Inode, type Kind } from './inode.ts';

const MAX_PATH_BYTES = 4095;
const MAX_NAME_BYTES = 255;
const MAX_LINKS = 40;

/** The last name of a path, in its folder. */
export interface Place {
  readonly folder: Inode;
  readonly name: string;
  readonly inode: Inode | null;
  /** A final slash asks for a folder. */
  readonly hasSlash: boolean;
}

/** What the paths and modes of system calls depend on. */
export interface FileState {
  readonly cwd: string;
  readonly umask: number;
}

const namesOf = (path: string): string[] => path.split('/').filter((name) => name !== '');

const isLonger = (text: string, bytes: number): boolean =>
  text.length * 3 > bytes && Buffer.byteLength(text) > bytes;

export class Tree {
  readonly root: Inode;
  state: FileState = { cwd: '/', umask: 0o022 };
  /** The time of the files that the machine has from the start. */
  readonly #built: number;
  readonly #mounts = new Set<string>();
  #numbers = 1;

  constructor(built: number) {
    this.#built = built;
    this.root = this.create('folder', 0o755, built);
    this.root.links = 1;
  }

  create(kind: Kind, mode: number, now: number): Inode {
    this.#numbers += 1;
    return new Inode(this.#numbers, kind, mode, now);
  }

  // --- what the machine has from the start

  /** Adds an entry and its missing folders. Returns the entry at this path, if there can be one. */
  provide(path: string, kind: Kind, mode: number): Inode | null {
    const names = namesOf(path);
    let at: Inode | null = this.root;
    for (const [position, name] of names.entries()) {
      if (at?.kind !== 'folder') return null;
      const isLast = position === names.length - 1;
      if (at.image !== null || at.entries.has(name)) at = this.child(at, name);
      else at = this.#add(at, name, isLast ? kind : 'folder', isLast ? mode : 0o755);
    }
    return at;
  }

  #add(folder: Inode, name: string, kind: Kind, mode: number): Inode {
    const inode = this.create(kind, mode, this.#built);
    inode.origin = `${folder.origin ?? ''}/${name}`;
    folder.put(name, inode);
    return inode;
  }

  mount(path: string, image: Image): void {
    const entry = this.#mounts.has(path) ? null : image.stat(path);
    if (entry === null) return;
    this.#mounts.add(path);
    const inode = this.provide(path, entry.kind, entry.mode);
    if (inode?.origin === path && inode.bytes === null) inode.image = image;
  }

  isChanged(path: string): boolean {
    let at = this.root;
    let origin = '';
    // Every `require` asks this, and most paths end at a folder that nobody has looked into.
    for (let start = 0, end = 0; start < path.length; start = end + 1) {
      end = path.indexOf('/', start);
      if (end === -1) end = path.length;
      if (end === start) continue;
      const name = path.slice(start, end);
      const inode = at.entries.get(name);
      if (inode === undefined) return false;
      origin += `/${name}`;
      if (inode?.origin !== origin) return true;
      at = inode;
    }
    return at.bytes !== null;
  }

  // --- looking up

  child(folder: Inode, name: string): Inode | null {
    const known = folder.entries.get(name);
    if (known !== undefined) return known;
    const entry = folder.image?.stat(`${folder.origin}/${name}`);
    if (!entry) return null;

    const inode = this.#add(folder, name, entry.kind, entry.mode);
    inode.image = folder.image;
    inode.target = entry.target ?? '';
    return inode;
  }

  /** Returns the entries of a folder, sorted by name. */
  list(folder: Inode): (readonly [string, Inode])[] {
    const names = new Set(folder.image?.list(folder.origin!));
    for (const [name, inode] of folder.entries) {
      // The image leaves some names out of its listings.
      if (folder.image === null || inode?.origin !== `${folder.origin}/${name}`) names.add(name);
    }
    return [...names].sort().flatMap((name) => {
      const inode = this.child(folder, name);
      return inode === null ? [] : [[name, inode] as const];
    });
  }

  /** `follows` tells whether a link as the last name is followed. */
  locate(path: string, follows: boolean): Place | Code {
    if (path === '') return 'ENOENT';
    if (isLonger(path, MAX_PATH_BYTES)) return 'ENAMETOOLONG';
    const names = namesOf(path.startsWith('/') ? path : `${this.state.cwd}/${path}`).reverse();
    let folder = this.root;
    let hasSlash = path.endsWith('/');

    for (let links = 0; links <= MAX_LINKS;) {
      const name = names.pop() ?? '.';
      if (isLonger(name, MAX_NAME_BYTES)) return 'ENAMETOOLONG';
      const isLast = names.length === 0;
      const inode =
        name === '.'
          ? folder
          : name === '..'
            ? (folder.parent ?? folder)
            : this.child(folder, name);

      if (inode?.kind === 'link' && (follows || !isLast)) {
        const { target, image } = inode;
        if (image !== null) this.mount(target, image);
        if (target.startsWith('/')) folder = this.root;
        hasSlash ||= isLast && target.endsWith('/');
        names.push(...namesOf(target).reverse());
        links += 1;
      } else if (isLast) return { folder, name, inode, hasSlash };
      else if (inode?.kind === 'folder') folder = inode;
      else return inode === null ? 'ENOENT' : 'ENOTDIR';
    }
    return 'ELOOP';
  }

  /** Like `locate`, for something that must exist. */
  resolve(path: string, follows: boolean): (Place & { readonly inode: Inode }) | Code {
    const place = this.locate(path, follows || path.endsWith('/'));
    if (typeof place === 'string') return place;
    if (place.inode === null) return 'ENOENT';
    if (place.hasSlash && place.inode.kind !== 'folder') return 'ENOTDIR';
    return place as Place & { readonly inode: Inode };
  }

  /** Yields the files that the machine has created or written, with their paths. */
  *ownFiles(folder = this.root): Generator<readonly [string, Inode]> {
    for (const [name, inode] of folder.entries) {
      if (inode?.kind === 'folder') yield* this.ownFiles(inode);
      else if (inode?.kind === 'file' && (inode.bytes !== null || inode.origin === null)) {
        yield [folder.pathOf(name), inode];
      }
    }
  }
}
