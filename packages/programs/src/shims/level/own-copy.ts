/**
 * Loads classic-level for seedraft's own store, from seedraft's dependencies and not the project's.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { posix } from 'node:path';
import * as abstractLevel from 'abstract-level';
import { outside } from '../../kernel/context.ts';
import { type CompiledScript, compileScript } from '../../loader/compiler.ts';
import type { ThreadHost } from '../thread-host.ts';
import { version3 } from './binding.ts';

/** The package's files are compiled once. */
const scripts = new Map<string, CompiledScript>();
const dependencies = new Map<string, unknown>([['abstract-level', abstractLevel]]);

const requireInPackage = (): NodeJS.Require =>
  createRequire(createRequire(import.meta.url).resolve('classic-level'));

function scriptOf(name: string): CompiledScript {
  if (!scripts.has(name)) {
    const source = readFileSync(requireInPackage().resolve(name), 'utf8');
    const file = posix.join('/seedraft/node_modules/classic-level', `${name}.js`);
    scripts.set(name, compileScript(file, source, null));
  }
  return scripts.get(name)!;
}

function dependencyOf(name: string): unknown {
  if (!dependencies.has(name)) dependencies.set(name, requireInPackage()(name));
  return dependencies.get(name);
}

export function ownClassicLevel(host: ThreadHost): object {
  const binding = version3(host, 'classic-level 3');
  const forStore: typeof binding = {
    ...binding,
    // Do not sync the names of new files automatically. seedraft's store must work on any file
    // system, so the simulation has to test that it syncs them itself.
    db_open: (handle, location, options) =>
      binding.db_open(handle, location, { ...options, leavesNamesUnsynced: true }),
    // Skip compaction: the store requests it only to save space, and it would slow every run.
    db_compact_range: async () => {},
    db_approximate_size: async () => 0,
    // Give the iterator a dummy end-of-range flag, so that classic-level needs one more read to
    // find the end. Without that read, saved runs of `fuzz members` would replay differently.
    iterator_init: (handle, _state, options, snapshot) =>
      binding.iterator_init(handle, new Uint8Array(1), options, snapshot),
  };
  // Create the parent synchronously, since an extra event would change the runs of saved plans.
  // Opening the database creates its own folder.
  const mkdir = async (location: string): Promise<void> => {
    const { mkdirSync } = host.builtin('fs') as typeof import('node:fs');
    const parent = posix.dirname(posix.resolve(host.state.cwd, location));
    if (host.files.paths.find(parent) === null) mkdirSync(parent, { recursive: true });
  };

  const load = (name: string): unknown => {
    if (name === './binding') return forStore;
    if (name === 'fs/promises') return { mkdir };
    if (!name.startsWith('.')) return outside(() => dependencyOf(name));
    const exports = {};
    outside(() => scriptOf(name)).run(exports, load);
    return exports;
  };
  return load('./index') as object;
}
