/** Proves: no variable of a program, a client or the config outlives a run. */
import path from 'node:path';
import { loadConfig, simulate } from 'seedraft';
import { expect, test } from 'vitest';
import { writeProject } from './project.ts';

const CALM = { name: 'calm', workload: { for: '1s', clients: 1, rate: 20 } };
const SETTINGS = `{
  programs: { app: program('./app.mjs') },
  client: './client.mjs',
  always: {
    counted: ({ operations, exposed }) => {
      checks += 1;
      return operations.length < 2 || [checks, operations[0].output, exposed['app-1'].starts].join();
    },
  },
}`;

test.each([
  [
    'seedraft.config.ts',
    `import { program } from 'seedraft/programs';
    let checks = await Promise.resolve(0);
    export default ${SETTINGS};`,
  ],
  [
    'seedraft.config.cjs',
    `const { program } = require('seedraft/programs');
    let checks = require('node:path').sep.length - 1;
    module.exports = ${SETTINGS};`,
  ],
])('a seed fails alike each time with %s', async (name, text) => {
  const root = writeProject({
    [name]: text,
    'app.mjs': `import { expose } from 'seedraft/programs';
      globalThis.starts = (globalThis.starts ?? 0) + 1;
      expose('starts', starts);
      setInterval(() => {}, 1000);`,
    'client.mjs': `import { operation } from 'seedraft/programs';
      let calls = 0;
      export default () => operation('count', () => ++calls);`,
  });
  const config = await loadConfig(path.join(root, name));
  const [first, second] = [simulate(config, CALM, 1), simulate(config, CALM, 1)];
  expect(first.sentence).toMatch(/\d,1,1/);
  expect(second.sentence).toBe(first.sentence);
});
