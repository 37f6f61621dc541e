/** Proves: a project's classic-level behaves on the simulated LevelDB as on the real one. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { ClassicLevel } from 'classic-level';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ROOT } from '../../mutants/root.ts';
import { inSimulator, onNode, writeProject } from '../project.ts';
import { runs } from './steps.ts';

const packagesOf = (root) => ({ node_modules: { link: path.join(root, 'node_modules') } });
const installed = packagesOf(ROOT);
const textOf = (name) => readFileSync(new URL(name, import.meta.url), 'utf8');
const IMPORTS = `import fs from 'node:fs'; import { ClassicLevel } from 'classic-level';
  const codeOf = (call) => call.then(() => 'ok', ({ code, cause }) => cause?.code ?? code);`;

/** `npm run soak -- level` sets LEVEL_PROJECTS to projects with other versions of classic-level. */
const projects = process.env.LEVEL_PROJECTS?.split(path.delimiter) ?? [ROOT];

describe.each(projects)('with the packages of %s', (project) => {
  const installed = packagesOf(project);

  test('random calls give the same results on simulated and real LevelDB', async () => {
    const property = fc.asyncProperty(runs, async (steps) => {
      const files = {
        'main.cjs': textOf('observe.cjs'),
        'steps.json': JSON.stringify(steps),
        ...installed,
      };
      const { lines, code } = await inSimulator(files);
      expect({ lines, code }).toEqual({ lines: onNode(files).lines, code: 0 });
    });
    await fc.assert(property, { numRuns: 2, endOnFailure: true });
  });

  test("abstract-level's own test suite passes", async () => {
    const { lines } = await inSimulator({ 'main.cjs': textOf('suite.cjs'), ...installed });
    const results = lines.filter((line) => /^not ok|failed$/.test(line));
    expect(results).toEqual([expect.stringMatching(/^\d{4,} passed, 0 failed$/)]);
  });
});

test('damaged files, sizes, threads and aborts behave as on real LevelDB', async () => {
  const main = `${IMPORTS} import { Worker } from 'node:worker_threads'; import { once } from 'node:events';
    const filled = async (name) => {
      const db = new ClassicLevel(name, { compression: false });
      for (const key of 'abc') await db.put(key, key.repeat(10_000));
      await db.compactRange('a', 'z');
      await db.batch([{ type: 'put', key: 'd', value: 'first' }]);
      await db.put('e', 'second');
      await db.put('f', 'third');
      return db;
    };
    const fileOf = (name, end) => name + '/' + fs.readdirSync(name).find((one) => one.match(end));
    const damages = {
      table: (name) => fs.rmSync(fileOf(name, /ldb$/)),
      manifest: (name) => fs.rmSync(fileOf(name, /^MANIFEST/)),
      emptied: (name) => fs.truncateSync(name + '/CURRENT'),
      current: (name) => fs.rmSync(name + '/CURRENT'),
      log: (name) => fs.writeFileSync(fileOf(name, /log$/), fs.readFileSync(fileOf(name, /log$/), 'latin1').replace('second', 'Second'), 'latin1'),
      others: (name) => fs.writeFileSync(name + '/notes.log', ''),
    };
    for (const [name, damage] of Object.entries(damages)) {
      const db = await filled(name);
      await db.close();
      damage(name);
      const opened = await codeOf(db.open());
      if (opened !== 'ok') await ClassicLevel.repair(name).then(() => db.open());
      const keys = await db.keys().all();
      await db.close();
      await ClassicLevel.destroy(name);
      console.log(name, opened, keys.join(), fs.existsSync(name + '/notes.log'));
    }

    const db = await filled('db');
    const size = async () => Math.round((await db.approximateSize('a', 'c')) / 10_000);
    console.log(await size(), db.getProperty('leveldb.sstables').match(/\\[.*/g), db.getProperty('leveldb.stats').split('\\n', 3));
    await db.del('a');
    await db.compactRange('a', 'z');
    console.log(await size(), await codeOf(ClassicLevel.destroy('db')), await codeOf(ClassicLevel.repair('none')));
    const abort = new AbortController();
    abort.abort();
    console.log(await codeOf(db.iterator({ signal: abort.signal }).next()));
    fs.rmSync('db', { recursive: true });
    console.log(await codeOf(db.put('removed', 'x')), await codeOf(new ClassicLevel('no/parent', { createIfMissing: false }).open()));

    const shared = new ClassicLevel('shared', { multithreading: true });
    await shared.open();
    await once(new Worker('./thread.mjs'), 'exit');
    console.log(await shared.get('from'), await codeOf(new ClassicLevel('left open').open()));`;
  const thread = `${IMPORTS}
    await new ClassicLevel('shared', { multithreading: true }).put('from', 'thread');
    await new ClassicLevel('left open').open();`;
  const files = { 'main.mjs': main, 'thread.mjs': thread, ...installed };
  const { lines, code } = await inSimulator(files);
  expect({ lines, code }).toEqual({ lines: onNode(files).lines, code: 0 });
});

test('writes that are not awaited keep their order on a healthy disk', async () => {
  const main = `${IMPORTS} const db = new ClassicLevel('db'); await db.open(); const seen = new Set();
    for (let round = 0; round < 30; round += 1) {
      await Promise.all([db.put('key', 'first', { sync: true }), db.put('key', 'second')]);
      seen.add(await db.get('key'));
    }
    console.log(...seen);`;
  expect((await inSimulator({ 'main.mjs': main, ...installed })).lines).toEqual(['second']);
});

test("a project that has not installed classic-level gets seedraft's", async () => {
  const main = `${IMPORTS} const db = new ClassicLevel('a/b/db'); await db.put('key', 'value');
    console.log(await db.get('key'));`;
  expect((await inSimulator({ 'main.mjs': main })).lines).toEqual(['value']);
});

test('leveldown is refused, with a remedy', async () => {
  const { world } = await inSimulator({
    'main.cjs': "try { require('leveldown'); } catch {}",
    'node_modules/leveldown/package.json': '{ "name": "leveldown", "version": "6.1.1" }',
    'node_modules/leveldown/index.js': "require('./prebuilds/node.napi.node');",
    'node_modules/leveldown/prebuilds/node.napi.node': '',
  });
  expect([...world.limits.keys()].join()).toMatch(/level 8 to 10, .* leveldown 6\.1\.1/);
});

test('an unknown version is refused, with a remedy', async () => {
  const { world } = await inSimulator({
    'main.cjs': "try { require('classic-level'); } catch {}",
    'node_modules/classic-level/package.json': '{ "name": "classic-level", "version": "4.0.0" }',
    'node_modules/classic-level/index.js': "require('./binding');",
    'node_modules/classic-level/binding.js': '',
  });
  expect([...world.limits.keys()].join()).toMatch(/loads classic-level 4\.0\.0, .* level 8 to 10/);
});

test('tables that the real LevelDB has written are read, or refused if they are compressed', async () => {
  const files = {};
  for (const compression of [false, true]) {
    const folder = writeProject({});
    const db = new ClassicLevel(folder, { compression });
    await db.put('key', 'x'.repeat(1000));
    await db.compactRange('a', 'z');
    await db.close();
    for (const name of readdirSync(folder)) {
      files[`${compression}/${name}`] = readFileSync(path.join(folder, name));
    }
  }
  const main = `${IMPORTS} console.log((await new ClassicLevel('false').get('key')).length);
    console.log(await codeOf(new ClassicLevel('true').get('key')));`;
  const { lines, world } = await inSimulator({ 'main.mjs': main, ...files, ...installed });
  expect(lines).toEqual(['1000', 'ERR_NOT_SIMULATED']);
  expect([...world.limits.keys()].join()).toMatch(/classic-level 3\.0\.0, .*compression: false/);
});
