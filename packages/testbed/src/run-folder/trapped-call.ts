/**
 * Explains why a failure from a test runner cannot be replayed. The command line traps the clock
 * and random numbers before it loads a config, but a test has loaded its imports before it calls
 * seedraft. So a library that stores such a function when it loads escapes the traps in a test.
 */
import type { RunResult } from '../../../../sim/src/index.ts';
import { sanitizeLine } from '../../../support/src/index.ts';

/** Returns null unless the run of the config in `file` ended at a trapped function. */
export function trappedCallText(file: string, { sentence, identity }: RunResult): string | null {
  if (sentence === null) return null;
  if (identity?.rule !== 'MACHINE.ambient' && !sentence.includes('AmbientAccess')) return null;
  return (
    `Outside the test, ${file} fails in another way: ${sanitizeLine(sentence)}. ` +
    'A test does not notice such a call if a library kept a reference to the function when the library was loaded. The runs of that test then cannot be replayed. ' +
    'See "Libraries that use the clock or random numbers" in docs/fuzzing/properties.md in the package.'
  );
}
