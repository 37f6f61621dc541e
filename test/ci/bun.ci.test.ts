/** Proves that Bun imports every entry. `npm run soak -- runtimes` does more, also on Deno. */
import { job } from './job.ts';

job('Bun: imports', 'node test/dist/soak/runtimes.js --on bun imports');
