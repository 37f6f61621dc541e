/**
 * Identifies the code of this build. A seed has a meaning only together with the code that ran it,
 * so every run folder records the version, the commit (if known) and a hash of the compiled
 * packages. A replay with another build is refused.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, realpathSync } from 'node:fs';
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

/** `tsc` holds the input of the linker, which neither runs nor ships. */
const LINKED_FILE = /^(?!tsc\/).*\.js$/;
/** Matches the source map comment, which built files have in a checkout but not in the package. */
const MAP_COMMENT = /\/\/# source\w+=\S+\n$/;

/** The hash is the same with the path separators and line endings of any platform. */
function buildHash(): string {
  const hash = createHash('sha256');
  for (const name of PACKAGES) {
    const dist = path.join(TOP, name === 'sim' ? name : `packages/${name}`, 'dist');
    const files = readdirSync(dist, { encoding: 'utf8', recursive: true })
      .map((file) => file.replaceAll('\\', '/'))
      .filter((file) => LINKED_FILE.test(file));
    for (const file of files.sort()) {
      const code = readFileSync(path.join(dist, file), 'latin1').replaceAll('\r\n', '\n');
      hash.update(`${name}/${file}\0`).update(code.replace(MAP_COMMENT, ''), 'latin1');
    }
  }
  return hash.digest('hex').slice(0, 16);
}

function git(folder: string, ...args: string[]): string {
  try {
    const stdio = ['ignore', 'pipe', 'ignore'] as ('ignore' | 'pipe')[];
    return execFileSync('git', args, { cwd: folder, encoding: 'utf8', stdio }).trim();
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

let known: BuildIdentity | undefined;

export function buildIdentity(): BuildIdentity {
  if (known !== undefined) return known;
  known = { version: version(), commit: commitOfCheckout(), build: buildHash() };
  return known;
}
