/**
 * Adds to the bundle of a config what its machines need besides the project's files: the bundled
 * members of clusters, and the contents of `files`.
 */
import { appendFileSync, readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import type { ProgramsConfig } from 'seedraft/programs';
import { type Copies, machinesOf } from '#programs/config';
import type { Bundle } from '#support/bundle';
import { UsageError } from '#support/exit-codes';
import { sha256 } from '../run-folder/record.ts';
import { type Layout, type Location, layoutOf, locationOf } from './project.ts';

/** The exports that `withPrograms` adds to a bundle. */
export interface Added {
  /** The members. In run folders of 0.2.0 and earlier, all programs. */
  readonly seedraftPrograms: Readonly<Record<string, string>>;
  readonly seedraftFiles: Copies;
  /** Missing in run folders of 0.2.0 and earlier. */
  readonly seedraftLayout?: Layout;
  /** Only in the module, since the text must be the same on every machine. */
  readonly seedraftLocation: Location;
}

const EXPORT = '\nexport const seedraftPrograms = ';
/** Limit for the `files` of all machines together, since every run folder contains them. */
const MAX_BYTES = 32 * 1024 ** 2;

/** Bundling a member takes seconds, and gives the same text for each config of this process. */
let ownMember: string | undefined;

/** Completes the bundle of the config in `file`. Throws UsageError. */
export async function withPrograms(
  bundle: Bundle,
  config: ProgramsConfig,
  file: string,
): Promise<Bundle> {
  const folder = path.dirname(file);
  // A bundle from a run folder is complete already.
  const isSaved = bundle.text.includes(EXPORT);
  const location = locationOf(folder, isSaved);
  appendFileSync(bundle.module, `\nexport const seedraftLocation = ${JSON.stringify(location)};\n`);
  if (isSaved) return bundle;

  const layout = layoutOf(config, location.root, folder, bundle.file);
  const texts: Record<string, string> = {};
  for (const { file: name, before, member } of machinesOf(config)) {
    if (member === undefined) continue;
    const { bundleEarlierMember, bundleMember } = await import('./member-bundle.ts');
    ownMember ??= await bundleMember();
    texts[name] = ownMember;
    if (before === undefined) continue;
    texts[before] ??= await bundleEarlierMember(path.resolve(folder, before)).catch(
      (error: Error) => {
        throw new UsageError(
          `${before}, named in ${bundle.file}, cannot be bundled: ${error.message}`,
        );
      },
    );
  }

  const copies = copiesOf(config, folder, bundle.file);
  const added = `${EXPORT}${JSON.stringify(texts)}, seedraftFiles = ${JSON.stringify(copies)}, seedraftLayout = ${JSON.stringify(layout)};\n`;
  appendFileSync(bundle.module, added);
  const text = bundle.text + added;
  return { ...bundle, text, hash: sha256(text).slice(0, 16) };
}

function copiesOf(config: ProgramsConfig, folder: string, file: string): Copies {
  const sources = new Set(
    machinesOf(config).flatMap(({ files = {} }) => Object.values(files).flat()),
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
