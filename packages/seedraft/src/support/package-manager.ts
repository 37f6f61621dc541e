/** The package manager of the user's project, found by its lockfile. */
import { existsSync } from 'node:fs';
import path from 'node:path';

export interface PackageManager {
  readonly name: 'npm' | 'pnpm' | 'yarn';
  /** Runs a program of a dependency: `npx`. */
  readonly runs: string;
  readonly adds: string;
  /** On a CI service. */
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
  /** With the lockfile; null: there is none. */
  readonly folder: string | null;
}

/** That of the nearest lockfile, from the working directory up to the repository's top. */
export function packageManager(): FoundManager {
  for (const folder of foldersUp()) {
    const found = MANAGERS.find(({ lockfile }) => existsSync(path.join(folder, lockfile)));
    if (found !== undefined) return { ...found, folder };
    if (isRepository(folder)) break;
  }
  return { ...NPM, installs: 'npm install', folder: null };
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
