/** The entry point of the thread in which programs run. */
import { importCached } from '#support/import-cached';
import { INTERRUPTIBLE_LOOPS } from '#support/simulator-flags';
import { setV8Flags } from '#support/v8-flags';

// A test runner's process has none of the simulator's flags.
setV8Flags([INTERRUPTIBLE_LOOPS]);
await importCached(new URL('./thread.js', import.meta.url));
