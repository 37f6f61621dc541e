/** Proves that the package works without node_modules. The soak tries every package manager. */
import { job } from './job.ts';

job(
  "the packed package works with Plug'n'Play",
  'node test/dist/soak/managers.js --with yarn-pnp --from file replay fuzz member',
);
