/** The entry point of the thread in which programs run. */
import { importCached } from '#support/import-cached';

await importCached(new URL('./thread.js', import.meta.url));
