/** The package manager of the user's project, found by its lockfile. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

export interface PackageManager {
  readonly name: 'npm' | 'pnpm' | 'yarn';
  /** The command that runs a dependency's program, such as `npx`. */
  readonly runs: string;
  /** The command that adds a development dependency. */
  readonly adds: string;
  /** The command that installs dependencies in CI. */
  readonly installs: string;
  readonly lockfile: string;
}

const NPM: PackageManager = {
  name: 'npm',
  runs: 'npx',
  adds: 'npm install -D',
  installs: 'npm ci',
  lockfile: 'package-lock.json',
};

const MANAGERS: readonly PackageManager[] = [
  NPM,
  {
    name: 'pnpm',
    runs: 'pnpm exec',
    adds: 'pnpm add -D',
    installs: 'pnpm install --frozen-lockfile',
    lockfile: 'pnpm-lock.yaml',
  },
  {
    name: 'yarn',
    runs: 'yarn',
    adds: 'yarn add -D',
    installs: 'yarn install --immutable',
    lockfile: 'yarn.lock',
  },
];

export interface FoundManager extends PackageManager {
  /** The folder with the lockfile, or null if there is none. */
  readonly folder: string | null;
}

/** Finds the nearest lockfile from the working directory up to the repository's root. */
export function packageManager(): FoundManager {
  for (const folder of foldersUp()) {
    const found = MANAGERS.find(({ lockfile }) => existsSync(path.join(folder, lockfile)));
    if (found?.name === 'yarn' && isOfYarn1(path.join(folder, found.lockfile)))
      return { ...found, installs: 'yarn install --frozen-lockfile', folder };
    if (found !== undefined) return { ...found, folder };
    if (isRepository(folder)) break;
  }
  return { ...NPM, installs: 'npm install', folder: null };
}

function isOfYarn1(lockfile: string): boolean {
  try {
    return readFileSync(lockfile, 'latin1').includes('# yarn lockfile v1');
  } catch {
    return false;
  }
}

/** The working directory, and all above it. */
export function foldersUp(): readonly string[] {
  const folders = [process.cwd()];
  for (
    let above = path.dirname(folders[0]!);
    above !== folders.at(-1);
    above = path.dirname(above)
  ) {
    folders.push(above);
  }
  return folders;
}

export const isRepository = (folder: string): boolean => existsSync(path.join(folder, '.git'));
