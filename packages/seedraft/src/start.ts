/** Decides how the CLI is loaded. Either way it does the same, so a guess is enough. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { SIMULATING, SIMULATOR_FLAGS } from '../../support/src/index.ts';

function seemsToTestServices(words: readonly string[]): boolean {
  if (!SIMULATING.includes(words[0] ?? '') || words.includes('--no-config')) return false;
  try {
    const file = words.includes('--config')
      ? words[words.indexOf('--config') + 1]
      : readdirSync('.').find((name) => name.startsWith('seedraft.config.'));
    // Reading a pipe would take its text from the command.
    return (
      file !== undefined &&
      statSync(file).isFile() &&
      readFileSync(file).includes('seedraft/programs')
    );
  } catch {
    return false;
  }
}

// Other commands gain too little to make up for filling the cache.
if (seemsToTestServices(process.argv.slice(2))) {
  const { importCached } = await import('../../support/src/import-cached.ts');
  // Before the imports, since bytecode is valid only under the flags at the time of saving.
  (await import('../../support/src/v8-flags.ts')).setV8Flags(SIMULATOR_FLAGS);
  await importCached(new URL('./main.js', import.meta.url));
} else await import('./main.ts');
