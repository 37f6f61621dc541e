/**
 * Identifies the code of this build. A seed has a meaning only together with the code that ran it,
 * so every run folder records the version, the commit (if known) and a hash of the compiled
 * packages. A replay with another build is refused.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, realpathSync } from 'node:fs';
import path from 'node:path';
import { TOP, version } from './installation.ts';

export interface BuildIdentity {
  readonly version: string;
  /** 40 hex digits, or '' outside of a git checkout; ends in `+` if files were changed. */
  readonly commit: string;
  /** 16 hex digits: a hash of the compiled code of all packages. */
  readonly build: string;
}

/** The packages whose code determines the result of a seed. */
const PACKAGES = [
  'basics',
  'core',
  'codec',
  'replica',
  'kv',
  'check',
  'wire',
  'store',
  'sim',
  'programs',
  'machine',
  'client',
  'testbed',
];

/**
 * The build writes the list of published modules to this file. A checkout has more modules, but
 * those only re-export the published ones.
 */
const MODULES = 'packages/seedraft/dist/modules.json';
/** Matches the source map comment, which built files have in a checkout but not in the package. */
const MAP_COMMENT = /\/\/# source\w+=\S+\n$/;

/** The hash is the same with the line endings of any platform. */
function buildHash(): string {
  const hash = createHash('sha256');
  const read = (file: string): string => readFileSync(path.join(TOP, file), 'latin1');
  for (const file of JSON.parse(read(MODULES)) as string[]) {
    if (!PACKAGES.includes(path.basename(file.split('/dist/')[0]!))) continue;
    const code = read(file).replaceAll('\r\n', '\n').replace(MAP_COMMENT, '');
    hash.update(`${file}\0`).update(code, 'latin1');
  }
  return hash.digest('hex').slice(0, 16);
}

function git(folder: string, ...args: string[]): string {
  try {
    const stdio = ['ignore', 'pipe', 'ignore'] as ('ignore' | 'pipe')[];
    // Without --no-optional-locks, `git status` locks the index, and leaves the lock behind if it
    // is killed.
    return execFileSync('git', ['--no-optional-locks', ...args], {
      cwd: folder,
      encoding: 'utf8',
      stdio,
    }).trim();
  } catch {
    return '';
  }
}

/** The commit of seedraft's own checkout. An installed package is in the user's, and gets ''. */
function commitOfCheckout(): string {
  const top = git(TOP, 'rev-parse', '--show-toplevel');
  if (top === '' || realpathSync(top) !== realpathSync(TOP)) return '';
  const commit = git(top, 'rev-parse', 'HEAD');
  return git(top, 'status', '--porcelain', '--', 'packages', 'sim') === '' ? commit : `${commit}+`;
}

/** The commit of a user's project, in the form of `BuildIdentity.commit`. */
export function projectCommit(folder: string): string {
  const commit = git(folder, 'rev-parse', '--verify', '--quiet', 'HEAD');
  return commit && git(folder, 'status', '--porcelain', '--untracked-files=no')
    ? `${commit}+`
    : commit;
}

let known: BuildIdentity | undefined;

export function buildIdentity(): BuildIdentity {
  if (known !== undefined) return known;
  known = { version: version(), commit: commitOfCheckout(), build: buildHash() };
  return known;
}
