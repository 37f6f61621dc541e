/**
 * A run folder keeps only a hash of each file with secrets that the run has read, and a replay
 * reads the project's file. Real servers repeat what programs tell them, so their replies are
 * encrypted with a key that is derived from the same files.
 */
import { createCipheriv, createDecipheriv, createHmac, scryptSync } from 'node:crypto';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import {
  contentsOf,
  credentialsOfEnvironment,
  Masks,
  type SecretFiles,
  spellingsOf,
  withSlashes,
} from '../../../support/src/index.ts';
import { projectRoot } from '../config/project.ts';
import { RECORD_FILE } from './record.ts';

const CIPHER = 'aes-256-gcm';
const [IV_BYTES, TAG_BYTES] = [12, 16];

export interface Fingerprints {
  /** By the file's path from the root of the project. */
  readonly hashes: Readonly<Record<string, string>>;
  /** Only those who have all the files can compute this key. */
  readonly key: Buffer;
}

/** A recorded file that the project lacks, or has in another version. */
export interface Mismatch {
  readonly file: string;
  readonly isMissing: boolean;
}

/** The config in a run folder belongs to the project in which the command runs. */
export function rootFor(configFile = 'none'): string {
  const folder = path.dirname(configFile);
  return projectRoot(existsSync(path.join(folder, RECORD_FILE)) ? '.' : folder);
}

/**
 * scrypt makes each guess at a weak password slow. The salt is the hash of the run, so that the
 * same seed gives the same folder. Git may have changed the line endings of a committed file.
 */
function derive(bytes: Uint8Array, salt: string): { hash: string; key: Buffer } {
  const text = Buffer.from(bytes)
    .toString('latin1')
    .replace(/^\xef\xbb\xbf/, '');
  const derived = scryptSync(Buffer.from(text.replaceAll('\r\n', '\n'), 'latin1'), salt, 64);
  return { hash: derived.toString('hex', 0, 32), key: derived.subarray(32) };
}

export function fingerprintsOf(
  files: SecretFiles,
  runHash: string,
  configFile: string | undefined,
): Fingerprints {
  const root = rootFor(configFile);
  const named = new Map(
    [...files].map(([file, bytes]) => [withSlashes(path.relative(root, file)), bytes]),
  );
  const hashes: Record<string, string> = {};
  const keys = createHmac('sha256', runHash);
  for (const name of [...named.keys()].sort()) {
    const { hash, key } = derive(named.get(name)!, `${runHash} ${name}`);
    hashes[name] = hash;
    keys.update(key);
  }
  return { hashes, key: keys.digest() };
}

/** Compares the project's files with the recorded hashes. */
export function compareSecretFiles(
  recorded: Fingerprints['hashes'],
  runHash: string,
  configFile: string | undefined,
): Fingerprints | Mismatch {
  const pathOf = (name: string): string => path.resolve(rootFor(configFile), name);
  const files = new Map<string, Uint8Array>();
  for (const file of Object.keys(recorded).map(pathOf)) {
    const bytes = contentsOf(file);
    if (bytes === null) return { file, isMissing: true };
    files.set(file, bytes);
  }
  const here = fingerprintsOf(files, runHash, configFile);
  const changed = Object.keys(recorded).find((name) => recorded[name] !== here.hashes[name]);
  return changed === undefined ? here : { file: pathOf(changed), isMissing: false };
}

/** Whether the replies repeat a secret of the environment, which no key from `files` protects. */
export function repeatsEnvironment(replies: Uint8Array, files: SecretFiles): boolean {
  const texts = [...files.values()].map((bytes) => Buffer.from(bytes));
  const spellings = credentialsOfEnvironment()
    .filter(({ value }) => !texts.some((text) => text.includes(value)))
    .flatMap(spellingsOf);
  return (
    spellings.length > 0 && new Masks(spellings).occursIn(gunzipSync(replies).toString('latin1'))
  );
}

/** The IV follows from the contents, so that the same run gives the same bytes. */
export function encrypt(bytes: Uint8Array, key: Buffer): Buffer {
  const iv = createHmac('sha256', key).update(bytes).digest().subarray(0, IV_BYTES);
  const cipher = createCipheriv(CIPHER, key, iv);
  return Buffer.concat([iv, cipher.update(bytes), cipher.final(), cipher.getAuthTag()]);
}

export function decrypt(bytes: Buffer, key: Buffer): Buffer {
  const cipher = createDecipheriv(CIPHER, key, bytes.subarray(0, IV_BYTES));
  cipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  return Buffer.concat([cipher.update(bytes.subarray(IV_BYTES, -TAG_BYTES)), cipher.final()]);
}
