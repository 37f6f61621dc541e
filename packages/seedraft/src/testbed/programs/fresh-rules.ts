/**
 * Gives each run its own evaluation of the config. A rule that keeps a variable would otherwise
 * see what earlier runs left in it, and a failure would not replay.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { threadId } from 'node:worker_threads';
import type { ProgramsConfig } from 'seedraft/programs';
import { repeatable } from '#programs';
import { defaultOf } from '../../support/import-bundle.ts';

/** What `withPrograms` has appended to the module. */
const ADDED = /\nexport const seedraftLocation = (?![\s\S]*\n\/\/# sourceMappingURL=)[\s\S]*$/;

export async function freshRules(
  module: string,
  first: ProgramsConfig,
): Promise<() => Promise<ProgramsConfig>> {
  if ((first.always ?? first.eventually ?? first.sometimes ?? first.model) === undefined) {
    return () => Promise.resolve(first);
  }

  const file = `${module}.${threadId}.mjs`;
  writeFileSync(file, repeatable(readFileSync(module, 'utf8').replace(ADDED, '\n')));
  const { default: evaluate } = (await import(pathToFileURL(file).href)) as {
    readonly default: () => Promise<{ readonly default: unknown }>;
  };
  rmSync(file);
  return async () => defaultOf(await evaluate()) as ProgramsConfig;
}
