/** Finds the files that an SQL file reads through psql, which only sees what it is given. */
import { posix } from 'node:path';
import type { Image } from '../../kernel/image.ts';
import { resolvePath } from '../../loader/paths.ts';

/** `\i FILE`, `\ir FILE` and their long forms. It also matches in comments, which does no harm. */
const INCLUDE = /\\(i|include|ir|include_relative)[ \t]+(?:'((?:[^'\n]|'')*)'|([^\s\\]+))/g;
const COPY = /\\copy\b[^\n]*?\bfrom[ \t]+(?:'((?:[^'\n]|'')*)'|([^\s;]+))/gi;

/**
 * Returns `file` and all that it includes, by path. `\ir` starts from the including file, `\i` and
 * `\copy` from `cwd`, or else from `file`. Missing files are left for psql to report.
 */
export function withIncludes(image: Image, file: string, cwd: string): Map<string, Uint8Array> {
  const found = new Map<string, Uint8Array>();
  const fromCwd = (name: string, isScript: boolean): void => {
    const path = resolvePath(cwd, name);
    add(path, isScript, image.stat(path) ? path : resolvePath(posix.dirname(file), name));
  };
  const add = (path: string, isScript: boolean, source = path): void => {
    const { target = source } = image.stat(source) ?? {};
    if (found.has(path) || image.stat(target)?.kind !== 'file') return;
    const contents = image.read(target);
    found.set(path, contents);
    if (!isScript) return;

    const text = Buffer.from(contents).toString();
    const nameIn = (quoted: string | undefined, plain = ''): string =>
      quoted?.replaceAll("''", "'") ?? plain.replace(/;+$/, '');
    for (const [, command, quoted, plain] of text.matchAll(INCLUDE)) {
      const name = nameIn(quoted, plain);
      if (command === 'i' || command === 'include') fromCwd(name, true);
      else
        add(resolvePath(posix.dirname(path), name), true, resolvePath(posix.dirname(source), name));
    }
    for (const [, quoted, plain] of text.matchAll(COPY)) {
      fromCwd(nameIn(quoted, plain), false);
    }
  };
  add(file, true);
  return found;
}
