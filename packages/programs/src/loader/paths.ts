/**
 * The paths of a project's files on simulated machines. They do not depend on where the project is:
 * its root is `/project`, and the folder N levels above it is `/outside/N`. Workspaces and linked
 * packages have modules there.
 */
import path from 'node:path';

export const PROJECT = '/project';
const OUTSIDE = '/outside';
const MOUNTED = /^(?:\/project|\/outside\/(\d+))(?=\/|$)/;

export function isOutside(file: string): boolean {
  return file.startsWith(`${OUTSIDE}/`);
}

export function machinePathOf(root: string, real: string): string {
  const names = path.relative(root, real).split(path.sep);
  const levels = names.filter((name) => name === '..').length;
  const base = levels === 0 ? PROJECT : `${OUTSIDE}/${levels}`;
  return path.posix.join(base, ...names.slice(levels));
}

/** Returns null for a path that only the machine has. */
export function realPathOf(root: string, file: string): string | null {
  const [base, levels = '0'] = MOUNTED.exec(file) ?? [];
  if (base === undefined || Number(levels) >= root.split(path.sep).length) return null;
  return path.join(root, '../'.repeat(Number(levels)), file.slice(base.length), '.');
}

/** Like `dirname`, but leads from the project's root to the folders above it. */
export function parentOf(folder: string): string {
  const [base, levels = '0'] = MOUNTED.exec(folder) ?? [];
  return base === folder ? `${OUTSIDE}/${Number(levels) + 1}` : path.posix.dirname(folder);
}

/** Like `resolve`, with `parentOf` for `..`. */
export function resolvePath(folder: string, relative: string): string {
  let at = relative.startsWith('/') ? '/' : folder;
  for (const name of relative.split('/')) {
    if (name === '..') at = parentOf(at);
    else if (name !== '' && name !== '.') at = at === '/' ? `/${name}` : `${at}/${name}`;
  }
  return at;
}

const folders = new Map<string, string>();
/** Programs can make up any number of file names. */
const MAX_FOLDERS = 100_000;

/** Like `dirname`, but gives the same string each time, which maps then need not hash again. */
export function folderOf(file: string): string {
  const known = folders.get(file);
  if (known !== undefined) return known;
  if (folders.size >= MAX_FOLDERS) folders.clear();
  const folder = path.posix.dirname(file);
  folders.set(file, folder);
  return folder;
}
