/** Proves that a simulated service gets from seedraft's modules what a real one gets. */
import { symlinkSync } from 'node:fs';
import path from 'node:path';
import * as seedraft from 'seedraft';
import * as browser from 'seedraft/browser';
import { expect, test } from 'vitest';
import * as machine from '../../packages/machine/src/index.ts';
import * as node from '../../packages/server/src/index.ts';
import { ROOT } from '../mutants/root.ts';
import { writeProject } from './project.ts';

/** Returns the first line that a simulated program prints. */
async function firstLineOf(source) {
  const folder = writeProject({
    'seedraft.config.mjs': `import { defineConfig, program } from 'seedraft/programs';
      export default defineConfig({
        programs: { app: program('./app.mjs') },
        always: { quiet: ({ log }) => log[0]?.line ?? true },
      });`,
    'app.mjs': source,
  });
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));

  const config = await seedraft.loadConfig(path.join(folder, 'seedraft.config.mjs'));
  return seedraft.simulate(config, { name: 'calm', workload: { for: '5s' } }, 1).sentence;
}

test('a service has every export for definitions and members, and stores a row', async () => {
  const names = Object.keys(seedraft).filter((name) => name in machine || name in node);
  expect(names).toContain('defineBase');
  const line = await firstLineOf(`import * as seedraft from 'seedraft';
    const missing = ${JSON.stringify(names)}.filter((name) => seedraft[name] === undefined);
    if (missing.length > 0) console.log('missing:', missing.join());
    const machine = seedraft.defineMachine({
      state: () => ({ rows: seedraft.table() }),
      commands: { add: ({ rows }) => void rows.set(rows.size, true) },
      queries: { count: ({ rows }) => rows.size },
    });
    const node = await seedraft.createNode({ id: 1, address: '127.0.0.1:7000', data: 'data', machine });
    await node.commands.add();
    console.log('rows:', await node.queries.count());`);
  expect(line).toBe('rows: 1');
});

test('a definition recognises a rejection of the browser client, and nothing else', async () => {
  expect(browser.RejectedError).toBe(seedraft.RejectedError);
  const line = await firstLineOf(`import { defineMachine, reject } from 'seedraft';
    import { RejectedError } from 'seedraft/browser';
    const machine = defineMachine({ state: () => ({}), commands: { book: () => reject('TAKEN') } });
    class Own extends RejectedError {}
    const error = new RejectedError('book', reject('TAKEN'));
    const own = new Own('book', reject('TAKEN'));
    const others = [{ ...error }, new Error('TAKEN'), 'TAKEN', null];
    const answers = [error, own, ...others].map(machine.isRejection);
    console.log(answers.join(), error instanceof Own, own instanceof Own);`);
  expect(line).toBe('true,true,false,false,false,false false true');
});
