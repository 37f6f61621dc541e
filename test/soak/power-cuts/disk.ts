/**
 * What a disk may hold after a power cut, by POSIX alone. The bytes of a file are durable once the
 * file is synced, and a name once its directory is synced. Other bytes may be lost, cut off or
 * missing by sector, and any of the other changes of names may be lost.
 */
import { linkSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type Draw, one } from '../draw.ts';
import type { Call } from './system-calls.ts';

/** Without bytes, the file is truncated at the offset. */
interface Write {
  readonly at: number;
  readonly offset: number;
  readonly bytes: Uint8Array | null;
}

interface File {
  durable: Uint8Array;
  unsynced: Write[];
}

/** The names that one call sets, and with null those that it removes. */
interface NameChange {
  readonly at: number;
  readonly names: readonly (readonly [name: string, node: Node | null])[];
}

export interface Folder {
  readonly names: Map<string, Node>;
  readonly durableNames: Map<string, Node>;
  unsynced: NameChange[];
}

type Node = File | Folder;

const isFolder = (node: Node): node is Folder => 'names' in node;

export function folderOf(names: Iterable<readonly [string, Node]> = []): Folder {
  const all = new Map(names);
  return { names: all, durableNames: new Map(all), unsynced: [] };
}

/** Applies the calls of one process to a tree of files. */
export class Process {
  readonly #root: Folder;
  readonly #descriptors = new Map<number, { node: Node; position: number; appends: boolean }>();
  /** Added to the position of each call, so that the calls of later processes come later. */
  readonly #began: number;

  constructor(root: Folder, began: number) {
    this.#root = root;
    this.#began = began;
  }

  apply(call: Call, position: number): void {
    const at = this.#began + position;
    switch (call.kind) {
      case 'open':
        this.#open(call, at);
        break;
      case 'mkdir':
        this.#setNames(at, [call.path, folderOf()]);
        break;
      case 'unlink':
        this.#setNames(at, [call.path, null]);
        break;
      case 'link':
        this.#setNames(at, [call.to, this.#find(call.path)!]);
        break;
      case 'rename':
        this.#setNames(at, [call.to, this.#find(call.path)!], [call.path, null]);
        break;
      case 'write': {
        const opened = this.#descriptors.get(call.descriptor)!;
        const file = opened.node as File;
        const offset = opened.appends ? bytesOf(file).length : (call.offset ?? opened.position);
        if (call.offset === null) opened.position += call.bytes.length;
        file.unsynced.push({ at, offset, bytes: call.bytes });
        break;
      }
      case 'truncate': {
        const file = this.#descriptors.get(call.descriptor)!.node as File;
        file.unsynced.push({ at, offset: call.length, bytes: null });
        break;
      }
      case 'sync':
        sync(this.#descriptors.get(call.descriptor)!.node, this.#began + call.began);
        break;
      default:
    }
  }

  #open({ path: file, descriptor, flags }: Extract<Call, { kind: 'open' }>, at: number): void {
    let node = this.#find(file);
    if (node === undefined) {
      node = { durable: new Uint8Array(0), unsynced: [] };
      if (flags.includes('O_CREAT')) this.#setNames(at, [file, node]);
    } else if (flags.includes('O_TRUNC'))
      (node as File).unsynced.push({ at, offset: 0, bytes: null });
    this.#descriptors.set(descriptor, { node, position: 0, appends: flags.includes('O_APPEND') });
  }

  #find(file: string): Node | undefined {
    if (file === '' || file === '.') return this.#root;
    return (this.#find(path.dirname(file)) as Folder | undefined)?.names.get(path.basename(file));
  }

  #setNames(at: number, ...changes: (readonly [file: string, node: Node | null])[]): void {
    const parents = new Set(changes.map(([file]) => path.dirname(file)));
    if (parents.size > 1) throw new Error(`a rename between directories: ${[...parents]}`);
    const folder = this.#find([...parents][0]!) as Folder;
    const names = changes.map(([file, node]) => [path.basename(file), node] as const);
    folder.unsynced.push({ at, names });
    applyNames(folder.names, { at, names });
  }
}

function applyNames(names: Map<string, Node>, change: NameChange): void {
  for (const [name, node] of change.names) {
    if (node === null) names.delete(name);
    else names.set(name, node);
  }
}

function sync(node: Node, began: number): void {
  const count = node.unsynced.findLastIndex(({ at }) => at < began) + 1;
  if (!isFolder(node)) node.durable = withWrites(node.durable, node.unsynced.splice(0, count));
  else for (const change of node.unsynced.splice(0, count)) applyNames(node.durableNames, change);
}

function withWrites(old: Uint8Array, writes: readonly Write[]): Uint8Array {
  if (writes.length === 0) return old;
  const ends = writes.map(({ offset, bytes }) => offset + (bytes?.length ?? 0));
  const result = new Uint8Array(Math.max(old.length, ...ends));
  result.set(old);
  let { length } = old;
  for (const { offset, bytes } of writes) {
    if (bytes === null) result.fill(0, offset);
    else result.set(bytes, offset);
    length = bytes === null ? offset : Math.max(length, offset + bytes.length);
  }
  return result.subarray(0, length);
}

const bytesOf = (file: File): Uint8Array => withWrites(file.durable, file.unsynced);

/** Draws a tree that a power cut may leave now. All of the result is durable. */
export function afterPowerCut(root: Folder, draw: Draw): Folder {
  const percentKept = one(draw, [0, 30, 50, 70, 90, 100]);
  const files = new Map<File, File>();
  const survivor = (node: Node): Node => {
    if (isFolder(node)) {
      const names = survivingNames(node, () => draw(100) < percentKept);
      return folderOf([...names].map(([name, child]) => [name, survivor(child)]));
    }
    if (!files.has(node)) files.set(node, { durable: survivingBytes(node, draw), unsynced: [] });
    return files.get(node)!;
  };
  return survivor(root) as Folder;
}

/** Only the changes of one name keep their order. */
function survivingNames(folder: Folder, isKept: () => boolean): Map<string, Node> {
  const names = new Map(folder.durableNames);
  const lost = new Set<string>();
  for (const change of folder.unsynced) {
    if (isKept() && !change.names.some(([name]) => lost.has(name))) applyNames(names, change);
    else for (const [name] of change.names) lost.add(name);
  }
  return names;
}

function survivingBytes(file: File, draw: Draw): Uint8Array {
  const { durable, unsynced } = file;
  const fate = one(draw, ['lost', 'kept', 'cut', 'holes', 'holes']);
  if (unsynced.length === 0 || fate === 'lost') return durable;
  if (fate === 'kept') return bytesOf(file);

  const written = withWrites(durable, unsynced.slice(0, 1 + draw(unsynced.length)));
  if (fate === 'cut') {
    const shortest = Math.min(durable.length, written.length);
    return written.subarray(0, shortest + draw(written.length - shortest + 1));
  }
  const sectorBytes = one(draw, [512, 512, 4096]);
  const oneIn = one(draw, [2, 2, 10]);
  for (let from = 0; from < written.length; from += sectorBytes) {
    if (draw(oneIn) !== 0) continue;
    const sector = written.subarray(from, from + sectorBytes).fill(0);
    sector.set(durable.subarray(from, from + sector.length));
  }
  return written;
}

/** Replaces a real directory by the tree as a process sees it. */
export function writeTree(
  folder: Folder,
  directory: string,
  links = new Map<File, string>(),
): void {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  for (const [name, node] of folder.names) {
    const target = path.join(directory, name);
    if (isFolder(node)) writeTree(node, target, links);
    else if (links.has(node)) linkSync(links.get(node)!, target);
    else {
      writeFileSync(target, bytesOf(node));
      links.set(node, target);
    }
  }
}

/** Throws if a real directory differs from the tree, which means that a call was not recorded. */
export function assertSameTree(folder: Folder, directory: string): void {
  for (const name of new Set([...readdirSync(directory), ...folder.names.keys()])) {
    const [node, real] = [folder.names.get(name), path.join(directory, name)];
    if (node !== undefined && isFolder(node)) assertSameTree(node, real);
    else if (node === undefined || !readFileSync(real).equals(bytesOf(node)))
      throw new Error(`the recorded calls do not explain ${real}`);
  }
}
