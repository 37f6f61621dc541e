/**
 * Proves that Bun imports every entry, and that seeds give the same bytes on its engine.
 * `npm run soak -- runtimes` does more, also on Deno.
 */
import { job } from './job.ts';

job('Bun: imports, known answers', 'node test/dist/soak/runtimes.js --on bun imports answers');
