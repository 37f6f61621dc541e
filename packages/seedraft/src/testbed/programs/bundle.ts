/**
 * Adds the programs of a config to its bundle, so that the bundle contains everything that a run
 * executes.
 */
import { appendFileSync, readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Plugin } from 'esbuild';
import type { ProgramsConfig } from 'seedraft/programs';
import { bundleService, type Copies, machinesOf } from '#programs';
import type { Bundle } from '../../support/bundle.ts';
import { UsageError } from '../../support/exit-codes.ts';
import { sha256 } from '../run-folder/record.ts';
import { bundleEarlierMember, bundleMember } from './member-bundle.ts';

/** The exports that `withPrograms` adds to a bundle. */
export interface Added {
  readonly seedraftPrograms: Readonly<Record<string, string>>;
  readonly seedraftFiles: Copies;
}

const EXPORT = '\nexport const seedraftPrograms = ';
/** Limit for all files on all machines together, since every run folder contains them. */
const MAX_BYTES = 32 * 1024 ** 2;

/** Resolves `seedraft` in programs to a module that has `createNode` but not the simulator. */
const WITH_MEMBERS: Plugin = {
  name: 'members',
  setup: (build) => {
    const own = fileURLToPath(new URL('./on-machines.js', import.meta.url));
    build.onResolve({ filter: /^seedraft$/ }, () => ({ path: own }));
  },
};

/**
 * Adds the programs and their files to a bundle. The config's paths are relative to `folder`.
 * Throws UsageError with the file, line and column of compile errors.
 */
export async function withPrograms(
  bundle: Bundle,
  config: ProgramsConfig,
  folder: string,
): Promise<Bundle> {
  // A bundle from a run folder contains them already.
  if (bundle.text.includes(EXPORT)) return bundle;

  const { client } = config;
  const bundling = new Map<string, () => Promise<string>>();
  const service = (file: string) => () =>
    bundleService(path.resolve(folder, file), file === client, [WITH_MEMBERS]);
  for (const { file, before, member } of machinesOf(config)) {
    bundling.set(file, member === undefined ? service(file) : bundleMember);
    if (before === undefined) continue;
    const earlier = () => bundleEarlierMember(path.resolve(folder, before));
    bundling.set(before, member === undefined ? service(before) : earlier);
  }
  bundling.set(client, service(client));

  const texts: Record<string, string> = {};
  for (const [file, bundleOne] of bundling) {
    try {
      texts[file] = await bundleOne();
    } catch (error) {
      throw new UsageError(
        `${file}, named in ${bundle.file}, cannot be bundled: ${(error as Error).message}`,
      );
    }
  }

  const copies = copiesOf(config, folder, bundle.file);
  const added = `${EXPORT}${JSON.stringify(texts)}, seedraftFiles = ${JSON.stringify(copies)};\n`;
  appendFileSync(bundle.module, added);
  const text = bundle.text + added;
  return { ...bundle, text, hash: sha256(text).slice(0, 16) };
}

function copiesOf(config: ProgramsConfig, folder: string, file: string): Copies {
  const sources = new Set(
    Object.values(config.programs).flatMap(({ files }) => Object.values(files).flat()),
  );
  const copies: Record<string, Readonly<Record<string, string>>> = {};
  let left = MAX_BYTES;
  for (const source of sources) {
    const location = path.resolve(folder, source);
    const found: Record<string, string> = {};
    try {
      for (const below of filesIn(location)) {
        const one = path.join(location, below);
        left -= statSync(one).size;
        if (left < 0)
          throw new Error(`the files of all machines exceed ${MAX_BYTES / 1024 ** 2} MiB`);
        found[below.replaceAll(path.sep, '/')] = readFileSync(one, 'base64');
      }
    } catch (error) {
      throw new UsageError(
        `${source}, named in ${file}, cannot be put on a machine: ${(error as Error).message}`,
      );
    }
    copies[source] = found;
  }
  return copies;
}

/** Lists the files of a folder by relative path. For a file itself it returns `['']`. */
function filesIn(location: string): readonly string[] {
  if (!statSync(location).isDirectory()) return [''];
  return readdirSync(location, { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .map((one) => path.relative(location, path.join(one.parentPath, one.name)))
    .sort();
}
