/**
 * Gives each run its own evaluation of the config. A rule that keeps a variable would otherwise
 * see what earlier runs left in it, and a failure would not replay.
 */
import { readFileSync } from 'node:fs';
import type { ProgramsConfig } from '../../../programs/src/index.ts';
import {
  defaultOf,
  importBundle,
  loadWithStandIns,
  repeatable,
} from '../../../support/src/index.ts';

/** What `withPrograms` has appended to the module. */
const ADDED = /\nexport const seedraftLocation = (?![\s\S]*\n\/\/# sourceMappingURL=)[\s\S]*$/;

export async function freshRules(
  module: string,
  first: ProgramsConfig,
): Promise<() => Promise<ProgramsConfig>> {
  if ((first.always ?? first.eventually ?? first.sometimes ?? first.model) === undefined) {
    return () => Promise.resolve(first);
  }

  const text = repeatable(readFileSync(module, 'utf8').replace(ADDED, '\n'));
  const { default: evaluate } = (await importBundle(module, 'rules', text)) as {
    readonly default: () => Promise<{ readonly default: unknown }>;
  };
  return async () => defaultOf(await loadWithStandIns(evaluate)) as ProgramsConfig;
}
