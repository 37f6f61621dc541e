/**
 * A new PostgreSQL database for simulated programs. Creating its files takes seconds, so a worker
 * does it once, and every run starts from a copy.
 */
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { PGlite, type PGliteOptions } from '@electric-sql/pglite';

let made: Promise<PGliteOptions> | undefined;

export function newDatabase(): Promise<PGliteOptions> {
  made ??= make();
  return made;
}

async function make(): Promise<PGliteOptions> {
  const { resolve } = createRequire(import.meta.url);
  const fileOf = (name: string) => readFile(resolve(`@electric-sql/pglite/${name}`));
  const program = {
    pgliteWasmModule: new WebAssembly.Module(await fileOf('pglite.wasm')),
    fsBundle: new Blob([await fileOf('pglite.data')]),
  };
  const db = await PGlite.create(program);
  const loadDataDir = await db.dumpDataDir('none');
  await db.close();
  return { ...program, loadDataDir };
}
