/** Proves that a simulated service can import all that `seedraft` offers for running a member. */
import { symlinkSync } from 'node:fs';
import path from 'node:path';
import * as seedraft from 'seedraft';
import { expect, test } from 'vitest';
import * as machine from '#machine';
import * as node from '#server/exports/node';
import { ROOT } from '../mutants/root.ts';
import { writeProject } from './project.ts';

test('a service has every export for definitions and members, and stores a row', async () => {
  const names = Object.keys(seedraft).filter((name) => name in machine || name in node);
  expect(names).toContain('defineBase');
  const folder = writeProject({
    'seedraft.config.mjs': `import { defineConfig, program } from 'seedraft/programs';
      export default defineConfig({
        programs: { app: program('./app.mjs') },
        always: { quiet: ({ log }) => log[0]?.line ?? true },
      });`,
    'app.mjs': `import * as seedraft from 'seedraft';
      const missing = ${JSON.stringify(names)}.filter((name) => seedraft[name] === undefined);
      if (missing.length > 0) console.log('missing:', missing.join());
      const machine = seedraft.defineMachine({
        state: () => ({ rows: seedraft.table() }),
        commands: { add: ({ rows }) => void rows.set(rows.size, true) },
        queries: { count: ({ rows }) => rows.size },
      });
      const node = await seedraft.createNode({ id: 1, address: '127.0.0.1:7000', data: 'data', machine });
      await node.commands.add();
      console.log('rows:', await node.queries.count());`,
  });
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));

  const config = await seedraft.loadConfig(path.join(folder, 'seedraft.config.mjs'));
  const { sentence } = seedraft.simulate(config, { name: 'calm', workload: { for: '5s' } }, 1);
  expect(sentence).toBe('rows: 1');
});
