/**
 * In the thread of simulated programs, each credential is replaced by a stand-in: in the
 * environment, the config and the project's files. No mask could hide what code derives from a
 * credential, such as a signed token, and what it derives from a stand-in opens nothing.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  contentsOf,
  isOfPackage,
  learnAround,
  learnedVariables,
  learnFile,
  maskAlso,
} from '../secrets/learn.ts';
import { isEnvFile } from '../secrets/sources.ts';
import { KeyStandIns } from './keys.ts';
import { Replacements } from './replacements.ts';

const KEY_FILE = /\.(pem|key|crt|cert?|p8)$|^id_\w+$|(key|account|credential|secret).*\.json$/i;
const SKIPPED = /^(node_modules|runs|\.git)$/;
const MAX_DEPTH = 4;

let current: {
  readonly root: string;
  readonly values: Replacements;
  readonly keys: KeyStandIns;
  /** The real paths of the files that may hold a private key. */
  readonly keyFiles: ReadonlySet<string>;
} | null = null;

export const usesStandIns = (): boolean => current !== null;

/** A key's stand-in may be a few bytes longer or shorter. Other stand-ins keep the size. */
export const mayChangeSize = (file: string): boolean =>
  current !== null && current.keys.size > 0 && current.keyFiles.has(file);

/** A file may repeat a credential before the file that defines it is read, so these come first. */
function filesWithSecrets(folder: string, depth = 0): string[] {
  let entries: fs.Dirent[] = [];
  try {
    entries = fs.readdirSync(folder, { withFileTypes: true });
  } catch {
    // Programs cannot read it either.
  }
  return entries
    .sort((one, other) => (one.name < other.name ? -1 : 1))
    .flatMap((entry) => {
      const file = path.join(folder, entry.name);
      if (!entry.isDirectory()) return isEnvFile(file) || KEY_FILE.test(entry.name) ? file : [];
      return SKIPPED.test(entry.name) || depth === MAX_DEPTH
        ? []
        : filesWithSecrets(file, depth + 1);
    });
}

/** Call this before the thread loads the config. */
export function useStandIns(root: string, configFile: string): void {
  const files = new Map(filesWithSecrets(root).map((file) => [file, contentsOf(file)]));
  for (const [file, bytes] of files) if (bytes !== null) learnFile(file, bytes);
  learnAround(path.dirname(configFile));
  const variables = learnedVariables().map(({ value }) => value);
  const keys = new KeyStandIns(
    [...files.values(), ...Object.values(process.env), ...variables].map(String),
  );
  current = { root, values: new Replacements(), keys, keyFiles: new Set(files.keys()) };
  replaceEnvironment();
}

/** Returns the same object if it holds no credential. */
export function withStandIns(bytes: Buffer): Buffer {
  if (current === null) return bytes;
  const { root, values, keys } = current;
  values.add(learnedVariables(), root);
  if (values.standIns.length === 0 && keys.size === 0) return bytes;
  const text = bytes.toString('latin1');
  const replaced = values.apply(keys.apply(text));
  // Output names a stand-in by its variable, which tells more than its characters.
  maskAlso(values.standIns);
  return replaced === text ? bytes : Buffer.from(replaced, 'latin1');
}

function replaceEnvironment(): void {
  for (const [name, value = ''] of Object.entries(process.env))
    process.env[name] = String(withStandIns(Buffer.from(value)));
}

function readWithStandIns(named: unknown, read: string | Buffer): string | Buffer {
  if (typeof named !== 'string' && !(named instanceof URL)) return read;
  const file = path.resolve(named instanceof URL ? fileURLToPath(named) : named);
  if (isOfPackage(file)) return read;
  const bytes = Buffer.from(read);
  learnFile(file, bytes);
  const replaced = withStandIns(bytes);
  if (replaced === bytes) return read;
  return typeof read === 'string' ? String(replaced) : replaced;
}

/** Evaluates a config, whose top level gets stand-ins in the files that it reads. */
export async function loadWithStandIns<T>(load: () => Promise<T>): Promise<T> {
  const [{ readFileSync, promises }, { loadEnvFile }] = [fs, process];
  const { readFile } = promises;
  const replace = (...[sync, promised, env]: readonly unknown[]): void => {
    Object.assign(fs, { readFileSync: sync });
    Object.assign(promises, { readFile: promised });
    Object.assign(process, { loadEnvFile: env });
    syncBuiltinESMExports();
  };
  replace(
    (file: string, options: never) => readWithStandIns(file, readFileSync(file, options)),
    async (file: string, options: never) => readWithStandIns(file, await readFile(file, options)),
    (file = '.env') => {
      loadEnvFile(file);
      learnFile(path.resolve(String(file)), readFileSync(file), true);
      replaceEnvironment();
    },
  );
  try {
    return await load();
  } finally {
    replace(readFileSync, readFile, loadEnvFile);
  }
}
