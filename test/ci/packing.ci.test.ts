/** Proves that the package works as users get it. */
import { job } from './job.ts';

job('the packed package works with npm, pnpm, yarn, Jest and Bun', 'node scripts/packing.mjs');
