/** `fs.glob`. Node's `matchesGlob` matches the single names. */
import { posix } from 'node:path';
import { assertType, invalidType } from '../../kernel/errors.ts';
import { notSimulated } from '../../loader/refusal.ts';
import { type Options, pathOf } from './arguments.ts';
import { direntOf } from './stats.ts';
import type { Caller, Steps } from './steps.ts';

const { matchesGlob } = posix as unknown as { matchesGlob(path: string, glob: string): boolean };

const MAGIC = /[*?[{(]/;
const ALTERNATIVES = /^(.*)\{([^{}]*,[^{}]*)\}(.*)$/s;

/** Expands braces first, since they may contain slashes. */
function expanded(pattern: string): string[] {
  const [, before, choices, after] = ALTERNATIVES.exec(pattern) ?? [];
  return choices?.split(',').flatMap((choice) => expanded(before + choice + after)) ?? [pattern];
}

export function* glob({ host }: Caller, given: unknown, settings: unknown = {}): Steps<unknown[]> {
  assertType('options', settings, 'object');
  const { cwd = '.', exclude = [], withFileTypes, followSymlinks } = settings as Options;
  const patterns = [given].flat() as string[];
  for (const pattern of patterns) assertType('patterns', pattern, 'string');
  if (typeof exclude !== 'function' && !Array.isArray(exclude)) {
    throw invalidType('options.exclude', 'of type function or string[]', exclude);
  }
  if (followSymlinks) throw notSimulated('calls fs.glob with followSymlinks');
  const root = posix.resolve(host.state.cwd, pathOf(cwd, 'options.cwd'));
  yield 'read';

  const { paths } = host.files;
  const absolute = (path: string): string => posix.resolve(root, path);
  const resultOf = (path: string): unknown => {
    if (!withFileTypes) return path;
    const file = absolute(path);
    return direntOf(posix.basename(file), paths.find(file, false)!.kind, posix.dirname(file));
  };
  const isExcluded = (path: string): boolean =>
    Array.isArray(exclude)
      ? exclude.some((other: string) => matchesGlob(absolute(path), absolute(other)))
      : exclude(resultOf(path));

  const found = new Set<string>();
  const visit = (path: string, [part, ...rest]: readonly string[]): void => {
    const isFolder = paths.find(absolute(path))?.kind === 'folder';
    if (part === undefined || (part === '' && isFolder && rest.length === 0)) found.add(path);
    if (part === undefined || !isFolder) return;
    if (part === '**') visit(path, rest);

    const names = MAGIC.test(part) ? paths.list(absolute(path)).map(([name]) => name) : [part];
    for (const name of names) {
      const next = posix.join(path, name);
      const kind = paths.find(absolute(next), false)?.kind;
      const matches = name === part || matchesGlob(name, part);
      if (kind === undefined || !matches || isExcluded(next)) continue;
      if (part === '**' && kind === 'folder') visit(next, [part, ...rest]);
      else if (part !== '**' || rest.length === 0) visit(next, rest);
    }
  };
  for (const pattern of patterns.flatMap(expanded)) {
    if (pattern !== '') visit(pattern.startsWith('/') ? '/' : '.', pattern.split('/'));
  }
  return [...found].map(resultOf);
}
