/** Observes which files the top level of a user's code reads. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const READERS = [
  [fs, 'readFileSync'],
  [fs, 'readFile'],
  [fs, 'createReadStream'],
  [fs, 'readdirSync'],
  [fs, 'readdir'],
  [fs, 'existsSync'],
  [fs, 'openSync'],
  [fs.promises, 'readFile'],
  [fs.promises, 'readdir'],
  [fs.promises, 'open'],
  [process, 'loadEnvFile'],
] as const;

export type Reader = (typeof READERS)[number][1];

const { existsSync } = fs;

/** A log or a folder of uploads is opened or looked for too, and is no input. */
function isInput(reader: Reader, file: string, flags: unknown): boolean {
  if (reader === 'existsSync') return !existsSync(file);
  return !reader.startsWith('open') || (flags ?? 'r') === 'r';
}

type Observer = (file: string, reader: Reader) => void;

/** Loads may overlap, so they share one set of proxies. */
const observers: Observer[] = [];
let restores: (() => void)[] = [];

function proxy([owner, reader]: (typeof READERS)[number]): () => void {
  const original = Reflect.get(owner, reader) as () => unknown;
  const apply = (_: unknown, self: unknown, given: unknown[]): unknown => {
    const [named = reader === 'loadEnvFile' ? '.env' : null, flags] = given;
    const file = named instanceof URL && named.protocol === 'file:' ? fileURLToPath(named) : named;
    if (typeof file === 'string' && isInput(reader, file, flags))
      for (const onRead of observers) onRead(path.resolve(file), reader);
    return Reflect.apply(original, self, given);
  };
  Reflect.set(owner, reader, new Proxy(original, { apply }));
  return () => Reflect.set(owner, reader, original);
}

/** Runs `load`, and calls `onRead` with the absolute path of each input, before it is read. */
export async function observeReads<T>(load: () => Promise<T>, onRead: Observer): Promise<T> {
  if (observers.push(onRead) === 1) restores = READERS.map(proxy);
  syncBuiltinESMExports();
  try {
    return await load();
  } finally {
    observers.splice(observers.indexOf(onRead), 1);
    if (observers.length === 0) for (const restore of restores) restore();
    syncBuiltinESMExports();
  }
}
