/**
 * Keeps transpiled, rewritten and bundled code on disk, for other threads and later commands. The
 * cache only saves time: whatever is wrong with it, the code is made again.
 */
import { createHash, randomUUID } from 'node:crypto';
import {
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { deserialize, serialize } from 'node:v8';
import { outside } from '../kernel/context.ts';
import { cacheFolder, PARTIAL, prune } from './cache-folder.ts';

const MAX_BYTES = 256 * 1024 ** 2;
const DIGEST_BYTES = 32;
const MISSING = 'missing';
/** The files of this folder that make the code. */
const MAKERS = [
  'bundle',
  'cached-bundle',
  'code-cache',
  'compiler',
  'decorators',
  'module-syntax',
  'portable-bundle',
  'script-cache',
  'shared',
  'type-imports',
];

export interface Made<T> {
  readonly code: T;
  /** Real files that the code was made from, and whose contents its key does not hold. */
  readonly files?: readonly string[];
  /** Paths that were looked up while building the code, and did not exist. */
  readonly missing?: readonly string[];
}

interface Entry<T> {
  readonly code: T;
  readonly digests: readonly (readonly [file: string, digest: string])[];
}

function digestOf(...parts: readonly (string | Uint8Array)[]): Buffer {
  return parts.reduce((hash, part) => hash.update(part), createHash('sha256')).digest();
}

/** A folder is hashed by its real path and its entries' names, which decide how imports resolve. */
function digestOfFile(file: string): string {
  const stats = statSync(file, { throwIfNoEntry: false });
  if (stats === undefined) return MISSING;
  const contents = stats.isDirectory()
    ? [realpathSync(file), ...readdirSync(file)].join('\0')
    : readFileSync(file);
  return digestOf(contents).toString('hex');
}

let tools: string | undefined;
const pruned = new Set<string>();

/** Identifies the tools, so that another version of any of them shares no entry. */
function toolsOf(): string {
  const here = fileURLToPath(import.meta.url);
  const require = createRequire(here);
  const versions = ['esbuild', 'acorn'].map(
    (name) => (require(`${name}/package.json`) as { readonly version: string }).version,
  );
  const makers = MAKERS.map((name) => path.join(here, '..', name + path.extname(here)));
  return [process.version, ...versions, ...makers.map(digestOfFile)].join();
}

/** Entries are executed, so nobody else may have written them. Windows has no such bits. */
function isPrivate({ uid, mode }: Stats): boolean {
  return process.getuid === undefined || (uid === process.getuid() && (mode & 0o022) === 0);
}

/** Returns the code for `key`, from the cache or else from `make`, whose errors are not kept. */
export function cachedCode<T>(key: readonly string[], make: () => Made<T>): T {
  return outside(() => {
    const known = attempt(() => read<T>(fileOf(key)));
    if (known !== null) return known.code;

    const began = Date.now();
    const made = make();
    attempt(() => write(fileOf(key), made, began));
    return made.code;
  });
}

/** Like `cachedCode`, for an asynchronous `make`. */
export async function cachedCodeLater<T>(
  key: readonly string[],
  make: () => Promise<Made<T>>,
): Promise<T> {
  const known = knownCode<T>(key);
  if (known !== null) return known;

  const began = Date.now();
  const made = await make();
  attempt(() => write(fileOf(key), made, began));
  return made.code;
}

/** Returns what `keepCode` has kept for `key`, or null. */
export function knownCode<T>(key: readonly string[]): T | null {
  return outside(() => attempt(() => read<T>(fileOf(key)))?.code ?? null);
}

export function keepCode(key: readonly string[], code: unknown): void {
  outside(() => attempt(() => write(fileOf(key), { code }, Date.now())));
}

function attempt<T>(action: () => T | null): T | null {
  try {
    return action();
  } catch {
    return null;
  }
}

/** Returns the path of a key's cache file, or throws if the cache folder cannot be used. */
function fileOf(key: readonly string[]): string {
  const folder = cacheFolder('code');
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  if (!isPrivate(statSync(folder))) throw new Error(`others may write to ${folder}`);

  tools ??= toolsOf();
  return path.join(
    folder,
    digestOf(tools, ...key.flatMap((part) => [`:${part.length}:`, part])).toString('hex'),
  );
}

/** A file begins with a digest of its name and its contents. */
function read<T>(file: string): Entry<T> | null {
  const stats = lstatSync(file, { throwIfNoEntry: false });
  if (!stats?.isFile() || !isPrivate(stats)) return null;
  const bytes = readFileSync(file);
  const contents = bytes.subarray(DIGEST_BYTES);
  if (!digestOf(path.basename(file), contents).equals(bytes.subarray(0, DIGEST_BYTES))) return null;

  const entry = deserialize(contents) as Entry<T>;
  if (entry.digests.some(([input, digest]) => digestOfFile(input) !== digest)) return null;
  attempt(() => utimesSync(file, new Date(), new Date()));
  return entry;
}

/** The file appears complete or not at all, so processes can share the cache without a lock. */
function write<T>(file: string, { code, files = [], missing = [] }: Made<T>, began: number): void {
  const entry: Entry<T> = {
    code,
    digests: [
      ...files.map((input) => [input, digestOfFile(input)] as const),
      ...missing.map((input) => [input, MISSING] as const),
    ],
  };
  // The digest of a file that has changed meanwhile would vouch for the old code.
  if (files.some((input) => statSync(input).mtimeMs >= began)) return;

  const contents = serialize(entry);
  const bytes = Buffer.concat([digestOf(path.basename(file), contents), contents]);
  const partial = `${file}.${randomUUID()}${PARTIAL}`;
  try {
    writeFileSync(partial, bytes, { mode: 0o600 });
    renameSync(partial, file);
  } finally {
    rmSync(partial, { force: true });
  }

  const folder = path.dirname(file);
  if (!pruned.has(folder)) prune(folder, MAX_BYTES);
  pruned.add(folder);
}
