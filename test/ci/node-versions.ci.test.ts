/** Proves that seeds and real members behave the same on the Nodes that .ci/setup installs. */
import { homedir } from 'node:os';
import { job } from './job.ts';

const cache = process.env.XDG_CACHE_HOME || `${homedir()}/.cache`;

function onNode(version, name, command) {
  const bin = `${cache}/seedraft/node${version}/bin`;
  const env = { PATH: `${bin}:${process.env.PATH}`, USE_BUILD: '1' };
  job(`Node ${version}: ${name}`, `"${bin}/node" ${command}`, env);
}

for (const version of [22, 24]) onNode(version, 'known answers', 'test/dist/known-answers/main.js');

const files = [
  'api/json-keys',
  'server/v8-flags',
  'node/processes',
  'node/level',
  'node/time-limit',
  'programs/environment',
  'programs/fs/like-node',
].map((file) => `test/${file}.system.test.ts`);
const vitest = 'node_modules/vitest/vitest.mjs run -c .config/vitest.config.ts --maxWorkers 1';
// Vitest ignores a name that matches no file, and `ls` does not.
onNode(24, 'members and shims', `${vitest} ${files.join(' ')} && ls ${files.join(' ')}`);
