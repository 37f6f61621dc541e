/** Reads the parts of tsconfig.json that affect how a program runs. */
import { posix } from 'node:path';
import { resolvePath } from './paths.ts';

export interface Tsconfig {
  /** With `extends` applied. `baseUrl` is absolute. */
  readonly options: Readonly<Record<string, unknown>>;
  /** The folder of the file that has `paths`. */
  readonly pathsFolder: string;
}

interface Files {
  read(path: string): string;
  resolve(name: string, folder: string): string | null;
}

const MAX_DEPTH = 20;
/** Matches strings too, so that what looks like a comment in one stays. */
const COMMENT = /("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[\s\S]*?\*\//g;
const TRAILING_COMMA = /("(?:[^"\\]|\\.)*")|,(?=\s*[}\]])/g;

function parse(file: string, text: string): Readonly<Record<string, unknown>> {
  const json = text.replace(COMMENT, '$1').replace(TRAILING_COMMA, '$1').trim();
  try {
    return Object(JSON.parse(json || '{}')) as Record<string, unknown>;
  } catch (error) {
    throw new SyntaxError(`${file}: ${(error as Error).message}`);
  }
}

/** A base that is not installed is skipped, as in a production install. */
export function readTsconfig(file: string, files: Files, depth = 0): Tsconfig {
  const folder = posix.dirname(file);
  const { extends: bases = [], compilerOptions } = parse(file, files.read(file));

  const options: Record<string, unknown> = {};
  let pathsFolder = folder;
  for (const name of depth < MAX_DEPTH ? [bases].flat() : []) {
    const base = files.resolve(String(name), folder);
    if (base === null) continue;
    const inherited = readTsconfig(base, files, depth + 1);
    Object.assign(options, inherited.options);
    if (inherited.options.paths !== undefined) pathsFolder = inherited.pathsFolder;
  }

  const own = Object(compilerOptions) as Record<string, unknown>;
  Object.assign(options, own);
  if (typeof own.baseUrl === 'string') options.baseUrl = resolvePath(folder, own.baseUrl);
  return { options, pathsFolder: own.paths === undefined ? pathsFolder : folder };
}

/** Returns the paths that a specifier may stand for. Packages come between the two lists. */
export function aliasesOf(
  tsconfig: Tsconfig | null,
  specifier: string,
): Readonly<Record<'paths' | 'baseUrl', readonly string[]>> {
  if (tsconfig === null) return { paths: [], baseUrl: [] };
  const { baseUrl, paths } = tsconfig.options;
  const folder = typeof baseUrl === 'string' ? baseUrl : tsconfig.pathsFolder;

  // The pattern with the longest prefix wins.
  let best = { length: -1, paths: [] as string[] };
  for (const [pattern, targets] of Object.entries(Object(paths) as Record<string, unknown>)) {
    const [prefix = '', suffix] = pattern.split('*');
    const isMatch =
      suffix === undefined
        ? specifier === prefix
        : specifier.startsWith(prefix) && specifier.slice(prefix.length).endsWith(suffix);
    if (!isMatch || prefix.length <= best.length) continue;
    const star = specifier.slice(prefix.length, specifier.length - (suffix?.length ?? 0));
    const names = [targets].flat().map((target) => String(target).replace('*', () => star));
    best = { length: prefix.length, paths: names.map((name) => resolvePath(folder, name)) };
  }
  return {
    paths: best.paths,
    baseUrl: typeof baseUrl === 'string' ? [resolvePath(baseUrl, specifier)] : [],
  };
}
