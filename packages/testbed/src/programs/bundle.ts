/**
 * Adds to the bundle of a config what its machines need besides the project's files: the bundled
 * members of clusters, and the paths of `files`.
 */
import { appendFileSync } from 'node:fs';
import path from 'node:path';
import type { ProgramsConfig } from '../../../programs/src/index.ts';
import { machinesOf, mayServeMachine, memberBundleKey } from '../../../programs/src/index.ts';
import type { Bundle } from '../../../support/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import { sha256 } from '../run-folder/record.ts';
import { type Sources, sourcesOf } from './copies.ts';
import { type Layout, type Location, layoutOf, locationOf } from './project.ts';
import type { RemotePrograms } from './remote.ts';

/** The exports that `withPrograms` adds to a bundle. */
export interface Added {
  /** The bundled members. */
  readonly seedraftPrograms: Readonly<Record<string, string>>;
  readonly seedraftSources: Sources;
  readonly seedraftLayout: Layout;
  /** Only in the module, since the text must be the same on every machine. */
  readonly seedraftLocation: Location;
}

const EXPORT = '\nexport const seedraftPrograms = ';

/** Completes the bundle of the config in `file`. Throws UsageError. */
export async function withPrograms(
  bundle: Bundle,
  config: ProgramsConfig,
  file: string,
): Promise<Bundle> {
  const folder = path.dirname(file);
  // A bundle from a run folder is complete already.
  const isSaved = bundle.text.includes(EXPORT);
  if (isSaved && !bundle.text.includes(', seedraftSources = '))
    throw new UsageError(
      `${bundle.file} is from a run folder that is too old for this version. Run its scenario and seed with your own config.`,
    );
  const location = locationOf(folder, isSaved);
  appendFileSync(bundle.module, `\nexport const seedraftLocation = ${JSON.stringify(location)};\n`);
  const { system: attachments } = config as ProgramsConfig & { readonly system: RemotePrograms };
  attachments.location = location;
  if (isSaved) return { ...bundle, attachments };

  const layout = layoutOf(config, location.root, folder, bundle.file);
  const texts: Record<string, string> = {};
  for (const { file: name, before, member } of machinesOf(config)) {
    if (member === undefined) continue;
    const { bundleEarlierMember, cachedMember } = await import('./member-bundle.ts');
    const { definition } = member;
    const { additions } = definition;
    const loadsMachine = mayServeMachine(definition);
    texts[memberBundleKey(definition, name)] ??= await cachedMember({
      loadsMachine,
      additions: additions && {
        preload: path.resolve(folder, additions.preload),
        s3: path.resolve(folder, additions.s3),
      },
    });
    if (before === undefined) continue;
    texts[memberBundleKey(definition, before)] ??= await bundleEarlierMember(
      path.resolve(folder, before),
      loadsMachine,
    ).catch((error: Error) => {
      throw new UsageError(
        `${before}, named in ${bundle.file}, cannot be bundled: ${error.message}`,
      );
    });
  }

  const sources = sourcesOf(config, location.root, folder, bundle.file);
  const added = `${EXPORT}${JSON.stringify(texts)}, seedraftSources = ${JSON.stringify(sources)}, seedraftLayout = ${JSON.stringify(layout)};\n`;
  appendFileSync(bundle.module, added);
  const text = bundle.text + added;
  return { ...bundle, text, hash: sha256(text).slice(0, 16), attachments };
}
