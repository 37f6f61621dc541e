/** `yaml` has 72 files, which would take a tenth of the time of `import 'seedraft'`. */
import { createRequire } from 'node:module';
import type * as yaml from 'yaml';
import { withAmbient } from '../../../../sim/src/index.ts';

let loaded: typeof yaml | undefined;

export function loadYaml(): typeof yaml {
  loaded ??= withAmbient(() => createRequire(import.meta.url)('yaml') as typeof yaml);
  return loaded;
}
