/** The entry point of the thread in which programs run. */
import { preload } from '../../support/preload.ts';

preload(new URL('./thread.js', import.meta.url));
await import('./thread.ts');
