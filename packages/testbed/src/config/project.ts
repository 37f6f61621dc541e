/** The user's project: the folder with the nearest `package.json`. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import path from 'node:path';

const MANIFEST = 'package.json';
const LOCK_FILES = ['package-lock.json', 'pnpm-lock.yaml', 'yarn.lock', 'bun.lock', 'bun.lockb'];

function nearestWith(names: readonly string[], folder: string): string | null {
  for (let at = folder; at !== path.dirname(at); at = path.dirname(at)) {
    if (names.some((name) => existsSync(path.join(at, name)))) return at;
  }
  return null;
}

/** The real path of the root. The root has the lock file, so that a workspace is one project. */
export function projectRoot(folder: string): string {
  const from = existsSync(folder) ? realpathSync(folder) : path.resolve(folder);
  return nearestWith(LOCK_FILES, from) ?? nearestWith([MANIFEST], from) ?? from;
}

/**
 * The working directory and its parents up to the project's folder: `''`, `'..'` and so on. Outside
 * of a project, only the working directory.
 */
export function projectFolders(): readonly string[] {
  const folders = [''];
  for (let folder = process.cwd(); !existsSync(path.join(folder, MANIFEST));) {
    const above = path.dirname(folder);
    if (above === folder) return [''];
    folder = above;
    folders.push(path.join(folders.at(-1)!, '..'));
  }
  return folders;
}

/**
 * Whether `.js` and `.ts` files of the project are CommonJS. False outside of a project, or if the
 * manifest cannot be read.
 */
export function isCommonJs(): boolean {
  try {
    const manifest = readFileSync(path.join(projectFolders().at(-1)!, MANIFEST), 'utf8');
    return (JSON.parse(manifest) as { readonly type?: string }).type !== 'module';
  } catch {
    return false;
  }
}
