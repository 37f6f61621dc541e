/**
 * Generates mutations with StrykerJS's instrumenter: conditions, bounds, operators and dropped
 * statements. Each is a patch of one location, so it is built and tested like a hand-planted bug.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { Instrumenter } from '@stryker-mutator/instrumenter';
import type { Planted } from '../mutant.ts';
import { ROOT } from '../root.ts';

/**
 * The folders that the simulator runs, except `OUTSIDE` and those of `store` that read files.
 */
export const SOURCE_FOLDERS = {
  core: 'packages/core/src',
  replica: 'packages/replica/src',
  kv: 'packages/kv/src',
  store: 'packages/store/src',
  wire: 'packages/wire/src',
  client: 'packages/client/src/engine',
} as const;
export type PackageName = keyof typeof SOURCE_FOLDERS;

export interface FileMutation extends Planted {
  readonly line: number;
  readonly column: number;
  readonly at: number;
  /** `value`: an expression that may be wrapped in a call. */
  readonly kind: 'block' | 'value' | 'other';
}

export interface Mutation extends FileMutation {
  readonly room: PackageName;
}

const READS_FILES = /^packages\/store\/src\/(level|leveldb-reader)\//;

/** Only programs and tests use these files. */
const OUTSIDE: ReadonlySet<string> = new Set([
  'packages/kv/src/commands/small-write.ts',
  ...[
    'backup/backup',
    'backup/backup-check',
    'rows/coalesce-reads',
    'log/memory-engine',
    'recovery/new-cluster',
    'recovery/salvage',
  ].map((name) => `packages/store/src/${name}.ts`),
]);

/** Texts are for people, and no rule reads them. */
const EXCLUDED = ['StringLiteral', 'Regex'];
/** An assertion never fails in correct code, so without it nothing changes. */
const WITHOUT_ASSERTIONS = {
  shouldIgnore: ({ node }: { readonly node?: Called }) =>
    node?.type === 'CallExpression' && node.callee?.name === 'assert' ? 'asserts' : undefined,
};
interface Called {
  readonly type: string;
  readonly callee?: { readonly name?: string };
}

const silent = () => {};
const LOGGER = {
  isTraceEnabled: () => false,
  isDebugEnabled: () => false,
  isInfoEnabled: () => false,
  isWarnEnabled: () => false,
  isErrorEnabled: () => false,
  isFatalEnabled: () => false,
  trace: silent,
  debug: silent,
  info: silent,
  warn: silent,
  error: silent,
  fatal: silent,
};

/**
 * Returns all mutations in these packages, ordered by file and line. An id is stable while its
 * file, line and mutation are.
 */
export async function mutationsIn(packages: readonly PackageName[]): Promise<Mutation[]> {
  const found: Mutation[] = [];
  for (const packageName of packages) {
    const names = readdirSync(path.join(ROOT, SOURCE_FOLDERS[packageName]), {
      recursive: true,
      encoding: 'utf8',
    });
    for (const name of names.sort()) {
      if (!name.endsWith('.ts') || name === 'index.ts') continue;
      const file = `${SOURCE_FOLDERS[packageName]}/${name}`;
      if (OUTSIDE.has(file) || READS_FILES.test(file)) continue;
      for (const one of await mutationsInFile(file)) found.push({ ...one, room: packageName });
    }
  }
  return found;
}

export async function mutationsInFile(file: string): Promise<FileMutation[]> {
  const text = readFileSync(path.join(ROOT, file), 'utf8');
  const lines = text.split('\n');
  const starts = [0];
  for (const line of lines) starts.push(starts.at(-1)! + line.length + 1);
  const { mutants } = await new Instrumenter(LOGGER).instrument(
    [{ name: file, content: text, mutate: true }],
    { plugins: null, excludedMutations: EXCLUDED, ignorers: [WITHOUT_ASSERTIONS], noHeader: true },
  );
  const realistic = mutants.filter(
    ({ status, replacement }) => status !== 'Ignored' && !replacement.includes('Stryker was here'),
  );
  const counts = new Map<string, number>();
  return realistic.map(({ location: { start, end }, mutatorName, replacement }) => {
    const at = starts[start.line]! + start.column;
    const find = text.slice(at, starts[end.line]! + end.column);
    const isExpression = mutatorName !== 'BlockStatement' && !/^(case\b|default:|for\b)/.test(find);
    const isLink = find.includes('?.') && /^\s*[.([!]/.test(text.slice(at + find.length));
    const isValue = isExpression && !isLink && mutatorName !== 'OptionalChaining';
    const kind = mutatorName === 'BlockStatement' ? 'block' : isValue ? 'value' : 'other';
    const replace = isExpression ? `(${replacement})` : replacement;
    const shown = [lines[start.line]!.trim(), shorten(find), shorten(replacement)] as const;
    const hash = createHash('sha256')
      .update([file, ...shown].join('\n'))
      .digest('hex')
      .slice(0, 10);
    const count = (counts.get(hash) ?? 0) + 1;
    counts.set(hash, count);
    const id = count === 1 ? hash : `${hash}-${count}`;
    const title = `${shown[1]} becomes ${shown[2]}`;
    return { id, title, file, line: start.line + 1, column: start.column, find, replace, at, kind };
  });
}

function shorten(code: string): string {
  const line = code.replace(/\s+/g, ' ');
  return line.length > 60 ? `${line.slice(0, 57)}...` : line;
}

/**
 * Draws `count` mutations by `seed`. A change of the code replaces only the mutations that it
 * touches.
 */
export function drawn<T extends Planted>(all: readonly T[], count: number, seed: string): T[] {
  const rank = ({ id }: T): string => createHash('sha256').update(`${seed}/${id}`).digest('hex');
  return all
    .map((mutation) => ({ mutation, rank: rank(mutation) }))
    .sort((one, other) => (one.rank < other.rank ? -1 : 1))
    .slice(0, count)
    .map(({ mutation }) => mutation);
}
