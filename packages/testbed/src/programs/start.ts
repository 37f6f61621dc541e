/** The entry point of the thread in which programs run. */
import { INTERRUPTIBLE_LOOPS, importCached, setV8Flags } from '../../../support/src/index.ts';

// A test runner's process has none of the simulator's flags.
setV8Flags([INTERRUPTIBLE_LOOPS]);
await importCached(new URL('./thread.js', import.meta.url));
