/** Proves that a newcomer can follow the README. */
import { job } from './job.ts';

job("the README's commands work in a clean clone", 'node scripts/readme.mjs');
