/**
 * Generates mutations with StrykerJS's instrumenter: conditions, bounds, operators and dropped
 * statements. Each is a patch of one location, like a hand-planted bug. `withSwitches` puts many of
 * them into one build.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { Instrumenter } from '@stryker-mutator/instrumenter';
import { probeOf, RECORDER } from '../../coverage/recorder.ts';
import type { Patch, Planted } from '../mutant.ts';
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

type Location = Record<'start' | 'end', { readonly line: number; readonly column: number }>;

export interface FileMutation extends Planted {
  readonly line: number;
  readonly at: number;
  /** Lines and columns count from 0 here, as Stryker's do. */
  readonly location: Location;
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
    (node?.expression ?? node)?.callee?.name === 'assert' ? 'asserts' : undefined,
};
/** A call, or the statement that consists of it. */
interface Called {
  readonly expression?: Called;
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

/** `shown` is the code before and after the mutation, cut short. */
type StrykerMutant = Omit<FileMutation, 'line' | 'title'> & { readonly shown: string[] };

/**
 * Returns Stryker's mutants of the text, or of some parts of it, and the text with all of them in
 * it.
 */
async function instrument(
  file: string,
  text: string,
  mutate: true | Location[],
): Promise<{ readonly code: string; readonly mutants: StrykerMutant[] }> {
  const starts = [0];
  for (const line of text.split('\n')) starts.push(starts.at(-1)! + line.length + 1);
  const { files, mutants } = await new Instrumenter(LOGGER).instrument(
    [{ name: file, content: text, mutate }],
    {
      plugins: null,
      excludedMutations: EXCLUDED,
      ignorers: [WITHOUT_ASSERTIONS],
      noHeader: true,
      legacyDecorators: false,
    },
  );
  const realistic = mutants.filter(
    ({ status, replacement }) => status !== 'Ignored' && !replacement.includes('Stryker was here'),
  );
  return {
    code: files[0]!.content,
    mutants: realistic.map(({ id, location, mutatorName, replacement }) => {
      const { start, end } = location;
      const at = starts[start.line]! + start.column;
      const find = text.slice(at, starts[end.line]! + end.column);
      const isExpression =
        mutatorName !== 'BlockStatement' &&
        replacement !== ';' &&
        !/^(case\b|default:|for\b)/.test(find);
      const replace = isExpression ? `(${replacement})` : replacement;
      const shown = [shorten(find), shorten(replacement)];
      return { id, shown, file, find, replace, at, location };
    }),
  };
}

export async function mutationsInFile(file: string, root = ROOT): Promise<FileMutation[]> {
  const text = readFileSync(path.join(root, file), 'utf8');
  const lines = text.split('\n');
  const counts = new Map<string, number>();
  return (await instrument(file, text, true)).mutants.map(({ shown, ...mutant }) => {
    const { line } = mutant.location.start;
    const hash = createHash('sha256')
      .update([file, lines[line]!.trim(), ...shown].join('\n'))
      .digest('hex')
      .slice(0, 10);
    const count = (counts.get(hash) ?? 0) + 1;
    counts.set(hash, count);
    const id = count === 1 ? hash : `${hash}-${count}`;
    return { ...mutant, id, title: shown.join(' becomes '), line: line + 1 };
  });
}

/**
 * Returns one patch per mutated file, which compiles all its mutations in so that each can be
 * switched on at run time (mutant schemata). A mutation's index in the list is both the number that
 * switches it on, and that of the coverage probe which records that its code was reached.
 */
export async function withSwitches(
  mutations: readonly FileMutation[],
  root = ROOT,
): Promise<Patch[]> {
  const patches: Patch[] = [];
  for (const file of new Set(mutations.map((one) => one.file))) {
    const text = readFileSync(path.join(root, file), 'utf8');
    const here = mutations.filter((one) => one.file === file);
    const { code, mutants } = await instrument(
      file,
      text,
      here.map(({ location }) => location),
    );

    const numbers = new Map<string, number>();
    for (const one of here) {
      const same = mutants.find(
        ({ id, at, find, replace }) =>
          !numbers.has(id) && at === one.at && find === one.find && replace === one.replace,
      );
      if (same === undefined) throw new Error(`${file} has changed since ${one.id} was made`);
      numbers.set(same.id, mutations.indexOf(one));
    }
    // Stryker also instruments mutants nested inside the requested ones. Those are disabled here.
    const switched = code
      .replace(/stryCov_\w+\([^)]*\)/g, 'void 0')
      .replace(/stryMutAct_\w+\("(\d+)"\)/g, (_, id: string) => {
        const number = numbers.get(id);
        return number === undefined ? 'false' : `(${probeOf(number)},$mutant===${number})`;
      });
    patches.push({ file, find: text, replace: RECORDER + switched, at: 0 });
  }
  return patches;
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
