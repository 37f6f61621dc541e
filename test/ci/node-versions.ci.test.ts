/** Proves that seeds give the same bytes on the older Nodes that .ci/setup installs. */
import { homedir } from 'node:os';
import { job } from './job.ts';

const cache = process.env.XDG_CACHE_HOME || `${homedir()}/.cache`;

for (const version of [20, 22, 24]) {
  const node = `${cache}/seedraft/node${version}/bin/node`;
  // The options of the tests name flags that an older V8 may lack.
  job(`Node ${version}: known answers`, `"${node}" test/dist/known-answers/main.js`, {
    NODE_OPTIONS: '',
  });
}
