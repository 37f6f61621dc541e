/** Locates the project whose files programs see, and stores what they read in run folders. */

import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import path from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { ProgramsConfig, Settings } from '../../../programs/src/index.ts';
import {
  machinePathOf,
  machinesOf,
  Project,
  Resolver,
  type SavedProject,
} from '../../../programs/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import { projectRoot } from '../config/project.ts';
import { PROJECT_FILE } from '../run-folder/record.ts';
import { GuardedProject } from './guarded-project.ts';

const COMMAND = /^(npm|npx|pnpm|yarn|node|tsx|ts-node|next|nest) /;
const FILE_ADVICE = " Name the file that this command runs: program('./src/server.ts').";

/** Where the project is on this computer. */
export interface Location {
  readonly root: string;
  /** The run folder whose saved files take precedence. */
  readonly runFolder: string | null;
}

/** Paths on the simulated machines. */
export interface Layout {
  readonly configFolder: string;
  /** The programs, by their file name in the config. */
  readonly files: Readonly<Record<string, string>>;
}

const MAX_SAVED_BYTES = 500 * 1024 ** 2;

export function locationOf(configFolder: string, isRunFolder: boolean): Location {
  const folder = realpathSync(configFolder);
  const root = projectRoot(isRunFolder ? '.' : folder);
  return { root, runFolder: isRunFolder ? folder : null };
}

function isFound(resolver: Resolver, specifier: string, folder: string): boolean {
  return (['import', 'require'] as const).some((kind) => {
    try {
      return resolver.resolve(specifier, folder, kind) !== null;
    } catch {
      // The package does not export it in this form.
      return false;
    }
  });
}

/**
 * Resolves the config's paths. Throws UsageError if a program, its working directory or a
 * replacement is missing.
 */
export function layoutOf(
  config: ProgramsConfig,
  root: string,
  folder: string,
  configFile: string,
): Layout {
  const base = realpathSync(folder);
  const resolver = new Resolver(new Project({ root }));
  const missing = (name: string): UsageError =>
    new UsageError(
      `${name}, named in ${configFile}, does not exist. Paths are relative to the config.${COMMAND.test(name) ? FILE_ADVICE : ''}`,
    );

  const names = config.client === undefined ? [] : [config.client];
  for (const { file, before, member, balancing, server, cwd = '.' } of machinesOf(config)) {
    if ((member ?? balancing ?? server) === undefined) names.push(file, before ?? file);
    const { machine } = Object(member?.definition.settings) as Settings;
    // An absolute path is one of the simulated machine, where `files` may put it.
    if (machine !== undefined && !machine.startsWith('/')) names.push(machine);
    const isFolder = statSync(path.resolve(base, cwd), { throwIfNoEntry: false })?.isDirectory();
    if (cwd !== '/' && isFolder !== true) throw missing(`The folder ${cwd}`);
  }

  const files: Record<string, string> = {};
  for (const name of names) {
    const file = resolver.resolve(machinePathOf(root, path.resolve(base, name)), '/', 'import');
    if (file === null) throw missing(name);
    files[name] = file;
  }

  const configFolder = machinePathOf(root, base);
  for (const target of Object.values(config.replace ?? {})) {
    if (target === false || isBuiltin(target) || isFound(resolver, target, configFolder)) continue;
    if (target.startsWith('.')) throw missing(target);
    throw new UsageError(
      `The package ${target}, named in ${configFile}, is not installed. Install it, or begin the name of a file with ./`,
    );
  }
  return { configFolder, files };
}

export function encodeSaved(saved: SavedProject): Uint8Array {
  return gzipSync(JSON.stringify(saved), { level: 1 });
}

/** Returns undefined if the run folder has no saved files. Throws UsageError. */
function readSaved(runFolder: string): SavedProject | undefined {
  const file = path.join(runFolder, PROJECT_FILE);
  if (!existsSync(file)) return undefined;
  try {
    const text = gunzipSync(readFileSync(file), { maxOutputLength: MAX_SAVED_BYTES }).toString();
    const {
      entries = null,
      folders = null,
      files = null,
    } = JSON.parse(text) as Partial<SavedProject>;
    if (entries === null || folders === null || files === null)
      throw new Error('a part is missing');
    return { entries, folders, files };
  } catch (error) {
    throw new UsageError(
      `${file} is truncated or was edited (${(error as Error).message}). Copy the folder again, or run its scenario and seed afresh.`,
    );
  }
}

/** Names what differs from the files that a run folder has saved. Returns null if nothing does. */
export function changedSince({ root, runFolder }: Location, recorded: string): string | null {
  const saved = readSaved(recorded);
  const here = new Project({ root, saved: runFolder === null ? undefined : readSaved(runFolder) });
  const changed = saved && here.changedSince(saved);
  if (!changed) return null;
  const name = changed.replace(/^\/project\//, '');
  return here.stat(changed) ? name : `the project, which had the file ${name}`;
}

export function projectOf({ root, runFolder }: Location, { configFolder }: Layout): GuardedProject {
  const saved = runFolder === null ? undefined : readSaved(runFolder);
  return new GuardedProject({ root, saved, hidden: [`${configFolder}/runs`] });
}
