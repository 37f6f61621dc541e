/** Notes the files that a user's code reads while it loads, and the files that it writes. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { getCallSites } from 'node:util';
import { observeReads } from '../../../support/src/index.ts';
import { readStamp } from './watcher.ts';

/** `stamp` is from just before the read. */
export type OnRead = (file: string, stamp: string) => void;

/** Node reads modules through the same functions, and the kernel's files have no useful stamps. */
const IGNORED = /\.([cm]?js|map)$|^\/(proc|sys|dev)\//;
/** The most that `getCallSites` allows. */
const MAX_FRAMES = 200;

/**
 * Runs `load`, and reports what the code of the bundle `module` reads meanwhile. seedraft and the
 * code of earlier saves read files at the same time, but the bundle does not depend on those.
 */
export function recordReads<T>(module: string, load: () => Promise<T>, onRead: OnRead): Promise<T> {
  // A bundle may be imported from a copy, whose name begins with its own.
  const name = `/${pathToFileURL(module).href.split('/').slice(-2).join('/')}`;
  const isCalledByModule = (): boolean =>
    getCallSites(MAX_FRAMES, { sourceMap: false }).some((one) => one.scriptName.includes(name));
  return observeReads(load, (file) => {
    if (!IGNORED.test(file) && isCalledByModule()) onRead(file, readStamp(file));
  });
}

/** The functions of `node:fs` that change files, with the positions of those files' arguments. */
const WRITERS = {
  appendFile: [0],
  copyFile: [1],
  cp: [1],
  link: [1],
  mkdir: [0],
  open: [0],
  rename: [0, 1],
  rm: [0],
  rmdir: [0],
  symlink: [1],
  truncate: [0],
  unlink: [0],
  utimes: [0],
  writeFile: [0],
};

const isForReading = (flags: unknown): boolean =>
  typeof flags === 'function' || !flags || flags === 'r';

/** With a flag such as `wx`, the call fails if the file exists. */
const isExclusive = (name: string, given: readonly unknown[]): boolean =>
  /x/.test(String(name === 'open' ? given[1] : Object(given[2]).flag));

/** This is bound early, since `recordReads` would take its calls for reads. */
const { existsSync } = fs;

/** From now on, calls `onWrite` with the absolute path of each file, before this process writes it. */
export function recordWrites(onWrite: (file: string, isNew: boolean) => void): void {
  for (const [name, positions] of Object.entries(WRITERS)) {
    const apply = (original: () => unknown, self: unknown, given: unknown[]): unknown => {
      const written = name === 'open' && isForReading(given[1]) ? [] : positions;
      for (const named of written.map((at) => given[at])) {
        const isUrl = named instanceof URL && named.protocol === 'file:';
        const file = isUrl ? fileURLToPath(named) : named;
        if (typeof file !== 'string') continue;
        const isNew = !existsSync(file);
        if (isNew || !isExclusive(name, given)) onWrite(path.resolve(file), isNew);
      }
      return Reflect.apply(original, self, given);
    };
    const observe = (owner: object, key: string): boolean =>
      Reflect.set(owner, key, new Proxy(Reflect.get(owner, key), { apply }));
    observe(fs, name);
    observe(fs, `${name}Sync`);
    observe(fs.promises, name);
  }
  syncBuiltinESMExports();
}
