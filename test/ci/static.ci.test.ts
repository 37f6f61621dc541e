/** Proves that all code passes format, lint and the rules for imports, and the source its types. */
import { STATIC_CHECKS } from '../../scripts/static-checks.mjs';
import { job } from './job.ts';

for (const [name] of STATIC_CHECKS) job(name, `npm run --silent check -- '${name}'`);
