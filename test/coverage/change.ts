/** The lines of the source that a change has added or edited. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { UsageError } from 'seedraft';

/** The numbers of the changed lines, from 1, by the path of their file. */
export type Change = ReadonlyMap<string, ReadonlySet<number>>;

const SOURCE = ['--', 'packages/*/src/*.ts', 'sim/src/*.ts'];
/** These options override the user's settings of git. */
const DIFF = 'diff -U0 --inter-hunk-context=0 -M --no-prefix --no-color --no-ext-diff'.split(' ');

const range = (first: number, length: number): number[] =>
  Array.from({ length }, (_, at) => first + at);

export const gitIn =
  (root: string) =>
  (...args: string[]): string =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe', maxBuffer: Infinity });

export function commonAncestor(root: string, revision: string): string {
  try {
    return gitIn(root)('merge-base', '--end-of-options', revision, 'HEAD').trim();
  } catch {
    throw new UsageError(`--since takes a commit or a branch, such as HEAD, not "${revision}"`);
  }
}

/** Returns the files of each commit since `revision`. What is not committed counts as one more. */
export function commitsSince(root: string, revision: string): string[][] {
  const git = gitIn(root);
  const log = git('log', '--name-only', '--format=%x00', `${commonAncestor(root, revision)}..HEAD`);
  const open = git('diff', '--name-only', 'HEAD') + git('ls-files', '-o', '--exclude-standard');
  return [open, ...log.split('\0')].map((names) => names.match(/.+/g) ?? []);
}

/** Compares the working tree, new files included, with its common ancestor with `revision`. */
export function changeSince(root: string, revision: string): Change {
  const git = gitIn(root);
  const base = commonAncestor(root, revision);

  const change = new Map<string, ReadonlySet<number>>();
  for (const part of git(...DIFF, base, ...SOURCE).split(/^diff --git /m)) {
    const lines = [...part.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))?/gm)].flatMap(([, first, count]) =>
      range(Number(first), Number(count ?? 1)),
    );
    if (lines.length > 0) change.set(/^\+\+\+ ([^\t\n]+)/m.exec(part)![1]!, new Set(lines));
  }
  for (const file of git('ls-files', '-o', '--exclude-standard', ...SOURCE).match(/.+/g) ?? []) {
    const { length } = readFileSync(path.join(root, file), 'utf8').split('\n');
    change.set(file, new Set(range(1, length)));
  }
  return change;
}
