/**
 * Collects the secrets that masked.ts hides. One thread may read a file while another prints what
 * came of it, so each thread tells the others what it learns.
 */
import fs, { existsSync, readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { BroadcastChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { observeReads } from '../observe-reads.ts';
import { setMasks } from './masked.ts';
import { isToken, Masks, MIN_LENGTH, type Spelling } from './masks.ts';
import {
  credentialsAmong,
  credentialsOfEnvironment,
  isEnvFile,
  isLoginFile,
  isSetting,
  privateKeysIn,
  variablesIn,
} from './sources.ts';
import { isShortPassword, type Secret, spellingsOf } from './spellings.ts';

/** The contents of files that hold secrets, by their absolute paths. */
export type SecretFiles = ReadonlyMap<string, Uint8Array>;

const EXAMPLES = ['.env.example', '.env.sample', '.env.template'];

/** A public default in plain words, as in `process.env.JWT_SECRET ?? 'change-me'`. */
const FALLBACK = /(\?\?|\|\||[dD]efault\w*[(:])\s*(['"`])[a-z _-]+\2/g;

/** While a config loads, the module's function may return stand-ins. */
const { readFileSync } = fs;

/** By value. */
const learned = new Map<string, Secret>();
/** By name and value. */
const variables = new Map<string, Secret>();
/** Stand-ins, and the values of committed examples. */
const publicValues = new Set<string>();
let masks: Masks | null = null;
let channel: BroadcastChannel | null = null;

function add(spellings: readonly Spelling[]): void {
  masks ??= new Masks();
  masks.add(spellings);
}

function openChannel(): BroadcastChannel {
  const opened = new BroadcastChannel('seedraft secrets');
  opened.onmessage = (event) => add((event as { readonly data: Spelling[] }).data);
  opened.unref();
  // Runs are synchronous, so their output may be due before the event loop delivers a message.
  const next = (): unknown => receiveMessageOnPort(opened as unknown as MessagePort)?.message;
  setMasks(() => {
    for (let message = next(); message !== undefined; message = next()) add(message as Spelling[]);
    return masks;
  });
  return opened;
}

function mask(secrets: readonly Secret[]): void {
  channel ??= openChannel();
  const spellings = secrets.flatMap(spellingsOf);
  if (spellings.length === 0) return;
  add(spellings);
  channel.postMessage(spellings);
}

function learn(all: readonly Secret[]): void {
  const secrets = all.filter(({ value }) => !publicValues.has(value));
  const fresh = secrets.filter(({ name, value }) => !variables.has(`${name}=${value}`));
  for (const secret of fresh) {
    variables.set(`${secret.name}=${secret.value}`, secret);
    if (secret.value.length >= MIN_LENGTH) learned.getOrInsert(secret.value, secret);
  }
  mask(fresh);
}

/** The variables that this thread has learned, also those that are too short to be masked. */
export const learnedVariables = (): Secret[] => [...variables.values()];

/** Masks stand-ins like the credentials that they replace, without taking them for credentials. */
export function maskAlso(all: readonly Secret[]): void {
  const fresh = all.filter(({ value }) => !publicValues.has(value));
  for (const { value } of fresh) publicValues.add(value);
  mask(fresh);
}

/** Returns null for a file that is missing or unreadable, and for a folder or a pipe. */
export function contentsOf(file: string): Buffer | null {
  try {
    return statSync(file, { throwIfNoEntry: false })?.isFile() ? readFileSync(file) : null;
  } catch {
    return null;
  }
}

/** Learns the secrets in a file. Returns whether the file is of a kind that holds secrets. */
export function learnFile(file: string, bytes: Buffer, isEnv = isEnvFile(file)): boolean {
  if (isEnv) {
    // A value that was copied from the committed example is public.
    const examples = EXAMPLES.flatMap((name) =>
      variablesIn(name, contentsOf(path.join(file, '..', name)) ?? Buffer.alloc(0)),
    );
    for (const { value } of examples) publicValues.add(value);
    const secrets = variablesIn(file, bytes).filter((variable) => !isSetting(variable));
    learn(secrets.map((one) => ({ ...one, file })));
    return true;
  }
  if (isLoginFile(file)) {
    if (!bytes.includes(0)) learn(variablesIn(file, bytes));
    return true;
  }
  const keys = isOfPackage(file) ? [] : privateKeysIn(file, bytes);
  for (const key of keys) learned.getOrInsert(key.value, key);
  mask(keys);
  return keys.length > 0;
}

/** The files of a published package hold no secret. */
export const isOfPackage = (file: string): boolean => file.split(path.sep).includes('node_modules');

/** The keys, tokens and passwords among the secrets that this thread has learned. */
export function learnedCredentials(): Secret[] {
  const secrets = [...learned.values()];
  // The last part of a webhook's URL is a token too.
  const tokens = secrets.filter(({ value }) => isToken(value.replace(/^\w+:\/\/.*[/=]/, '')));
  return [...credentialsAmong(secrets), ...tokens].filter(
    ({ value }) => value.length >= MIN_LENGTH,
  );
}

/** Whether code has a credential or a private key in it, as after a bundler has inlined one. */
export function holdsCredential(code: Buffer): boolean {
  if (privateKeysIn('', code).length > 0) return true;
  const short = credentialsAmong(learnedVariables()).filter(({ value }) => isShortPassword(value));
  return [...learnedCredentials(), ...short].some(
    ({ value }) => code.includes(value) && String(code).replace(FALLBACK, '').includes(value),
  );
}

/**
 * Learns the secrets that may reach the user's code unobserved, as through a shell or a test runner:
 * those of the environment, and of the `.env` files in these folders and above them.
 */
export function learnAround(...folders: readonly string[]): void {
  for (const folder of new Set([process.cwd(), ...folders].flatMap(foldersToRepository))) {
    for (const name of namesIn(folder).filter(isEnvFile).sort()) {
      const bytes = contentsOf(path.join(folder, name));
      if (bytes !== null) learnFile(path.join(folder, name), bytes);
    }
  }
  learn(credentialsOfEnvironment());
}

function foldersToRepository(from: string): string[] {
  const [folder, parent] = [path.resolve(from), path.resolve(from, '..')];
  const isTop = parent === folder || existsSync(path.join(folder, '.git'));
  return [folder, ...(isTop ? [] : foldersToRepository(parent))];
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

/**
 * Loads the user's `file` with `load`, and learns the secrets that its code has access to. `read`
 * gets the files with secrets that the code has read, or that Node has read for `--env-file`.
 */
export async function learnWhileLoading<T>(
  file: string,
  load: () => Promise<T>,
  read = new Map<string, Uint8Array>(),
): Promise<T> {
  const flags = process.execArgv.join('\0').matchAll(/--env-file(?:-if-exists)?[=\0]([^\0]+)/g);
  const envFiles = new Set([...flags].map(([, name]) => path.resolve(name!)));
  const others = new Set<string>();
  try {
    return await observeReads(load, (one, reader) => {
      if (reader === 'loadEnvFile' || isEnvFile(one)) envFiles.add(one);
      // Node reads modules through the same functions.
      else if (!/\.([cm]?js|map)$/.test(one) && !isOfPackage(one)) others.add(one);
    });
  } finally {
    // An error of the load may quote a secret too.
    for (const one of [...envFiles, ...others]) {
      const bytes = contentsOf(one);
      if (bytes !== null && learnFile(one, bytes, envFiles.has(one))) read.set(one, bytes);
    }
    learnAround(path.dirname(file));
  }
}
