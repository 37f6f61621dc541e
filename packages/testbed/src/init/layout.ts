/** Detects the repository around the project, its package manager, Node version and CI service. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { OLDEST_NODE } from '../../../basics/src/index.ts';
import {
  type FoundManager,
  foldersUp,
  isRepository,
  packageManager,
} from '../../../support/src/index.ts';
import { isCommonJs } from '../config/project.ts';

export interface Layout {
  readonly isCommonJs: boolean;
  /** From the working directory to the top of the repository: '' or '../../'. */
  readonly top: string;
  /** From the top of the repository to the working directory: '.' or 'apps/shop'. */
  readonly folder: string;
  readonly manager: FoundManager;
  /** From the top of the repository to the lockfile's folder. */
  readonly lockfileFolder: string;
  /** The major version of Node for pipelines. */
  readonly node: string;
  /** An unused path for a GitLab pipeline, or null if the project is not on GitLab. */
  readonly gitlab: string | null;
  /** From the working directory to seedraft's package, or null if the project does not have it. */
  readonly installation: string | null;
  /** Which of `.gitignore` and `runs/.gitignore` exist. */
  readonly ignoreFiles: readonly string[];
  /** Whether the project can import zod. npm installs it with seedraft, and pnpm does not. */
  readonly hasZod: boolean;
}

export function detectLayout(): Layout {
  const here = process.cwd();
  const top = foldersUp().find(isRepository) ?? here;
  const manager = packageManager();
  const up = path.relative(here, top);
  return {
    isCommonJs: isCommonJs(),
    top: up === '' ? '' : `${posix(up)}/`,
    folder: posix(path.relative(top, here)) || '.',
    manager,
    lockfileFolder: posix(path.relative(top, manager.folder ?? here)) || '.',
    node: String(pipelineNode(top)),
    gitlab: gitlabFile(top),
    installation: folderOfPackage('seedraft'),
    ignoreFiles: ['.gitignore', 'runs/.gitignore'].filter(isTaken),
    hasZod: folderOfPackage('zod') !== null,
  };
}

const posix = (file: string): string => file.replaceAll(path.sep, '/');

/** Unlike `existsSync`, this also sees a broken link. */
function isTaken(file: string): boolean {
  try {
    return readdirSync(path.dirname(file)).includes(path.basename(file));
  } catch {
    return false;
  }
}

function textOf(file: string): string {
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}

/** Returns the lowest of the project's versions on which seedraft runs. */
function pipelineNode(top: string): number {
  return nodeVersions(top).find((one) => one >= OLDEST_NODE) ?? OLDEST_NODE;
}

/**
 * Returns the major version from `.nvmrc` or `.node-version`, or else the first of each range in
 * `engines`, in ascending order.
 */
function nodeVersions(top: string): number[] {
  const folders = foldersUp();
  for (const folder of folders.slice(0, folders.indexOf(top) + 1)) {
    const named = textOf(path.join(folder, '.nvmrc')) || textOf(path.join(folder, '.node-version'));
    const [, engines = ''] =
      /"engines"[^}]*"node":\s*"([^"]*)"/.exec(textOf(path.join(folder, 'package.json'))) ?? [];
    const versions = (named.replace(/#.*/g, '').trim() || engines)
      .split('||')
      .map((range) => Number(/\d+/.exec(range)?.[0]))
      .filter(Number.isInteger);
    if (versions.length > 0) return versions.sort((one, other) => one - other);
  }
  return [];
}

function gitlabFile(top: string): string | null {
  const usual = '.gitlab-ci.yml';
  if (existsSync(path.join(top, usual))) return '.gitlab/seedraft.yml';
  return /url = .*gitlab/.test(textOf(path.join(top, '.git', 'config'))) ? usual : null;
}

/**
 * Only Plug'n'Play is asked through `require`: pnpm's NODE_PATH would add indirect dependencies.
 */
function folderOfPackage(name: string): string | null {
  const found =
    process.versions.pnp === undefined
      ? foldersUp()
          .map((folder) => path.join(folder, 'node_modules', name))
          .find(existsSync)
      : resolvedFolder(name);
  return found === undefined ? null : posix(path.relative(process.cwd(), found));
}

function resolvedFolder(name: string): string | undefined {
  try {
    return path.dirname(
      createRequire(path.resolve('package.json')).resolve(`${name}/package.json`),
    );
  } catch {
    return undefined;
  }
}
