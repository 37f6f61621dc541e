/**
 * A member's lease promises, each an empty file `promised-<ms>` in the data directory. The name holds
 * all the information, so the file is never incomplete.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import type { PromiseStore } from '../../../replica/src/index.ts';
import { DurableFiles } from '../../../store/src/level/index.ts';

const NAME = /^promised-(\d+)$/;

export function promiseFiles(directory: string): PromiseStore {
  const files = new DurableFiles();
  const fileOf = (ms: number): string => path.join(directory, `promised-${ms}`);
  return {
    list: () =>
      readdirSync(directory).flatMap((name) => NAME.exec(name)?.slice(1).map(Number) ?? []),
    add(ms) {
      files.write(fileOf(ms), new Uint8Array(0));
      files.syncDirectory(directory);
    },
    remove: (ms) => files.remove(fileOf(ms)),
  };
}
