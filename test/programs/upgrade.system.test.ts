/**
 * Rolling upgrades in the simulated world: machines run an earlier version until an operator
 * restarts them.
 */
import { symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { loadConfig } from 'seedraft';
import { afterAll, expect, test } from 'vitest';
import { releasedBuild } from '../released/build.ts';
import { simulate } from '../tools/struck.ts';
import { TempProject } from '../tools/temp-project.ts';

const folder = new TempProject('test/programs/upgrade');
afterAll(() => folder.remove());

test('a cluster of the previous release loses nothing while it is upgraded', async ({ skip }) => {
  const released = await releasedBuild();
  if (released === null) skip();
  // Some package managers install a package as a symbolic link.
  process.env.BEFORE = path.join(folder.path, 'previous');
  symlinkSync(released, process.env.BEFORE);
  const config = await loadConfig(path.join(folder.path, 'seedraft.config.ts'));
  const [upgrade] = config.scenarios!;
  const { verdict, sentence, reason, operations } = simulate(config, upgrade, 1);
  expect(verdict, sentence ?? reason ?? '').toBe('pass');
  expect(operations.acknowledged).toBeGreaterThan(100);
});

test('members of both releases serve a machine in one cluster', async ({ skip }) => {
  const released = await releasedBuild();
  if (released === null) skip();
  const write = (name: string, text: string) => writeFileSync(path.join(folder.path, name), text);
  write(
    'rows.mjs',
    `import { defineMachine, table } from 'seedraft';
     export default defineMachine({
       state: () => ({ rows: table() }),
       commands: { add: ({ rows }) => rows.set(rows.size, true).size },
     });`,
  );
  write(
    'add.mjs',
    `import { connect } from 'seedraft/browser';
     import { operation } from 'seedraft/programs';
     const client = connect({ urls: ['http://db-1:8080'] });
     export default () => operation('add', () => client.commands.add());`,
  );
  write(
    'rows.config.mjs',
    `import { cluster, defineConfig } from 'seedraft/programs';
     const settings = { machine: './rows.mjs', 'election-timeout': '300ms' };
     export default defineConfig({
       programs: { db: cluster({ before: ${JSON.stringify(released)}, settings, api: { http: 8080 } }) },
       client: './add.mjs',
       always: {
         'each row is added once': ({ operations }) =>
           operations.every(({ outcome, output }, at) => outcome !== 'ok' || output === at + 1),
       },
     });`,
  );

  const config = await loadConfig(path.join(folder.path, 'rows.config.mjs'));
  const faults = [{ at: '1s', own: 'SIGTERM', target: 'n1', for: '100ms' }];
  const scenario = { name: 'upgrade', workload: { for: '4s', clients: 1, rate: 5 }, faults };
  const { verdict, sentence, reason, operations } = simulate(config, scenario, 1);
  expect(verdict, sentence ?? reason ?? '').toBe('pass');
  expect(operations.acknowledged).toBeGreaterThan(10);
});

test('a service keeps its version when it crashes, and gets the new one when an operator restarts it', async () => {
  const write = (name: string, text: string) => writeFileSync(path.join(folder.path, name), text);
  const server = (version: number) =>
    `import { createServer } from 'node:http';
     createServer((_, response) => response.end('${version}')).listen(80);`;
  write('old.mjs', server(1));
  write('new.mjs', server(2));
  write(
    'visit.mjs',
    `import { operation } from 'seedraft/programs';
     export default () => operation('version', async () => (await fetch('http://shop')).text());`,
  );
  write(
    'shop.config.mjs',
    `import { defineConfig, program } from 'seedraft/programs';
     export default defineConfig({
       programs: { shop: program('./new.mjs', { before: './old.mjs' }) },
       client: './visit.mjs',
       eventually: {
         'the new version answers': ({ operations }) => operations.some(({ output }) => output === '2'),
       },
     });`,
  );

  const config = await loadConfig(path.join(folder.path, 'shop.config.mjs'));
  const after = (fault: object) =>
    simulate(config, { name: 'shop', workload: { for: '3s', rate: 10 }, faults: [fault] }, 1);
  expect(after({ at: '1s', crash: 'n1', restart: '100ms' }).verdict).toBe('liveness');
  expect(after({ at: '1s', own: 'SIGTERM', target: 'n1', for: '100ms' }).verdict).toBe('pass');
});
