/**
 * The `files` of machines. They are read like any file of the project, so a run folder saves them,
 * and their line endings do not change the hash of the config.
 */

import { accessSync, constants, readdirSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import type { ProgramsConfig } from '../../../programs/src/index.ts';
import {
  type Copies,
  machinePathOf,
  machinesOf,
  type Project,
} from '../../../programs/src/index.ts';
import { isEnvFile, UsageError, withSlashes } from '../../../support/src/index.ts';

/**
 * These have the keys of `Copies`, and each file's path in the project in place of its contents.
 */
export type Sources = Copies;

/** Limit for the `files` of all machines together, since every run folder contains them. */
const MAX_BYTES = 32 * 1024 ** 2;

/** Finds what the machines' `files` name on the host. Throws UsageError if it cannot be copied. */
export function sourcesOf(
  config: ProgramsConfig,
  root: string,
  folder: string,
  file: string,
): Sources {
  const sources = new Set(
    machinesOf(config).flatMap(({ files = {} }) => Object.values(files).flat()),
  );
  const paths: Record<string, Readonly<Record<string, string>>> = {};
  let left = MAX_BYTES;
  for (const source of sources) {
    const location = path.resolve(folder, source);
    const found: Record<string, string> = {};
    try {
      for (const below of filesIn(location)) {
        const one = path.join(location, below);
        left -= statSync(one).size;
        if (left < 0)
          throw new Error(
            `the files of all simulated hosts together exceed ${MAX_BYTES / 1024 ** 2} MiB`,
          );
        accessSync(one, constants.R_OK);
        found[below] = machinePathOf(root, realpathSync(one));
      }
    } catch (error) {
      throw new UsageError(
        `${source}, named in ${file}, cannot be copied to a simulated host: ${(error as Error).message}`,
      );
    }
    paths[source] = found;
  }
  return paths;
}

/** Lists the files of a folder by relative path. For a file itself it returns `['']`. */
function filesIn(location: string): readonly string[] {
  if (!statSync(location).isDirectory()) return [''];
  return readdirSync(location, { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .map((one) => withSlashes(path.relative(location, path.join(one.parentPath, one.name))))
    .sort();
}

/** Returns the project's files that the config names as `.env`, or puts on a machine as `.env`. */
export function envFilesAmong(sources: Sources, config: ProgramsConfig): string[] {
  return machinesOf(config)
    .flatMap(({ files = {} }) => Object.entries(files))
    .flatMap(([target, versions]) => [versions].flat().map((source) => ({ target, source })))
    .flatMap(({ target, source }) =>
      Object.entries(sources[source] ?? {}).flatMap(([below, file]) =>
        [target, source].some((name) => isEnvFile(below || name)) ? file : [],
      ),
    );
}

export function readCopies(sources: Sources, project: Project): Copies {
  const read = ([below, file]: [string, string]): [string, string] => [
    below,
    project.read(file).toString('base64'),
  ];
  return Object.fromEntries(
    Object.entries(sources).map(([source, files]) => [
      source,
      Object.fromEntries(Object.entries(files).map(read)),
    ]),
  );
}
