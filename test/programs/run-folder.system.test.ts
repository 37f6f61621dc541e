/** Proves: a run of a project's programs depends on its files alone, and its folder keeps them. */

import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { loadConfig } from 'seedraft';
import { expect, test } from 'vitest';
import { releasedBuild } from '../released/build.ts';
import { serviceFiles } from '../soak/platforms/service-files.ts';
import { runSeedraft } from '../tools/command.ts';
import { runInProcess } from '../tools/in-process.ts';
import { simulate } from '../tools/struck.ts';
import { type Files, writeProject } from './project.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const CALM = { name: 'calm', workload: { for: '1s', clients: 1, rate: 4 } } as const;

function projectWith(files: Files, options = '{}'): string {
  const folder = writeProject({
    'package.json': '{ "type": "module" }',
    'seedraft.config.js': `import { defineConfig, program } from 'seedraft/programs';
      export default defineConfig({
        programs: { app: program('./src/app.js', ${options}) },
        client: './client.cjs',
        scenarios: [${JSON.stringify(CALM)}],
        always: { quiet: ({ log }) => log[0]?.line ?? true },
      });`,
    'client.cjs': `const { operation } = require('seedraft/programs');
      exports.__esModule = true;
      exports.default = () => operation('nothing', () => 1);`,
    ...files,
  });
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));
  return folder;
}

async function firstLine(folder: string, seeds = [1]) {
  const config = await loadConfig(path.join(folder, 'seedraft.config.js'));
  return seeds.map((seed) => simulate(config, CALM, seed)).map((run) => run.sentence ?? run.reason);
}

/** Node reads the time zone and the language at its start, so variables need a process. */
async function seedraft(cwd: string, args: string, env?: NodeJS.ProcessEnv) {
  const run = env === undefined ? runInProcess : runSeedraft;
  const { code, stdout, stderr } = await run({ cwd, env }, ...args.split(' '));
  return { code, text: (stdout + stderr).replace(/\s+/g, ' ') };
}

test('a run folder replays elsewhere, in another time zone, after the files have changed', async () => {
  const folder = projectWith({
    'src/app.js': `import fs from 'node:fs';
      console.log(fs.readFileSync('page.txt', 'utf8'), fs.readdirSync('.'), new Date(0).toLocaleString(), new Error().stack);`,
    'page.txt': 'first',
  });
  const found = await seedraft(folder, 'run calm --seed 1');
  expect(found).toMatchObject({ code: 10, text: expect.stringContaining('first') });

  const other = projectWith({ 'src/app.js': '', 'page.txt': 'second' });
  cpSync(path.join(folder, 'runs'), path.join(other, 'runs'), { recursive: true });
  const refused = await seedraft(other, 'replay runs/calm-seed-1');
  expect(refused.code).toBe(64);
  expect(refused.text).toContain('was recorded with another version of src/app.js');

  rmSync(path.join(other, 'src'), { recursive: true });
  const [remedy] = /replay runs\S+ --config \S+/.exec(refused.text)!;
  const env = { TZ: 'Asia/Tokyo', LANG: 'de_DE.UTF-8' };
  expect(await seedraft(other, remedy, env)).toMatchObject({
    code: 10,
    text: expect.stringMatching(/replayed: hash \w+ agrees/),
  });

  const saved = path.join(other, 'runs/calm-seed-1/project.json.gz');
  writeFileSync(saved, readFileSync(saved).subarray(0, 100));
  expect(await seedraft(other, remedy)).toMatchObject({
    code: 64,
    text: expect.stringContaining('project.json.gz is truncated or was edited'),
  });
});

test('a run folder replays in a checkout with CRLF, other permissions and further files', async () => {
  const files = serviceFiles();
  const folder = projectWith(files);
  chmodSync(path.join(folder, 'page.txt'), 0o755);
  expect((await seedraft(folder, 'run short --seed 1')).text).toContain('unfinished');

  const withCrlf = Object.entries(files).map(([name, text]) => [
    name,
    text.replaceAll('\n', '\r\n'),
  ]);
  const other = projectWith({ ...Object.fromEntries(withCrlf), 'Thumbs.db': '' });
  cpSync(path.join(folder, 'runs'), path.join(other, 'runs'), { recursive: true });
  const replay = async (run) => (await seedraft(other, `replay runs/${run}`)).text;
  expect(await replay('short-seed-1')).toMatch(/replayed: hash \w+ agrees/);
  expect(await seedraft(other, 'shrink runs/short-seed-1 --runs 5')).toMatchObject({ code: 10 });
  expect(await replay('short-seed-1/shrunk')).toMatch(/replayed: hash \w+ agrees/);

  writeFileSync(path.join(other, 'etc/a0.txt'), 'edited');
  expect(await replay('short-seed-1')).toContain('another version of etc/a0.txt');

  writeFileSync(path.join(other, 'etc/a0.txt'), files['etc/a0.txt']);
  rmSync(path.join(other, 'page.txt'));
  cpSync(path.join(other, 'seedraft.config.js'), path.join(other, 'named.js'));
  expect(await replay('short-seed-1 --config named.js')).toMatch(
    /run short --seed 1 --config named.js/,
  );
  expect(await replay('short-seed-1')).toContain('which had the file page.txt');
});

test('the programs of a run folder of the previous release still run', async ({ skip }) => {
  const released = await releasedBuild();
  if (released === null) skip();
  const folder = projectWith({
    'src/app.js': `import { connect } from 'seedraft/client';
      connect({ endpoints: ['app:1'], timeout: 100 }).then((client) => client.get('key')).catch(() => {});
      setTimeout(() => console.log('it ran'), 300);`,
  });
  const old = path.join(released!, 'packages/seedraft/bin/seedraft.js');
  const { status } = spawnSync(process.execPath, [old, 'run', 'calm', '--seed', '1'], {
    cwd: folder,
  });
  expect(status).toBe(10);
  const again = await seedraft(folder, 'run calm --seed 1 --config runs/calm-seed-1/config.mjs');
  expect(again).toMatchObject({ code: 10, text: expect.stringContaining('it ran') });
});

test('a change to a built-in object that cannot be undone does not reach the next run', async () => {
  const folder = projectWith(
    {
      'src/app.js': `console.log([].mark, process.argv[2], process.cwd()); Object.defineProperty(Array.prototype, 'mark', { value: 1 });`,
    },
    `{ args: ['given'], cwd: 'src' }`,
  );
  expect(await firstLine(folder, [1, 1])).toEqual(Array(2).fill('undefined given /project/src'));
});

test('a program serves a definition, with its port for probes', async () => {
  const folder = projectWith({
    'src/app.js': `import { createNode, defineMachine } from 'seedraft';
      const machine = defineMachine({ state: () => new Set(), commands: { add: { run: (set) => set.add(set.size).size } } });
      const node = await createNode({ id: 1, data: '/data/own', address: '127.0.0.1:7000', httpAddress: '127.0.0.1:7002', machine });
      console.log(await node.commands.add(), (await fetch('http://127.0.0.1:7002/healthz')).status);`,
  });
  const config = await loadConfig(path.join(folder, 'seedraft.config.js'));
  const longer = { ...CALM, workload: { ...CALM.workload, for: '5s' } } as const;
  expect(simulate(config, longer, 1)).toMatchObject({ sentence: '1 200' });
});

test('a program that does not exist is named before any run', async () => {
  await expect(firstLine(projectWith({}))).rejects.toThrow(
    /src\/app\.js, named in .*, does not exist/,
  );
});
