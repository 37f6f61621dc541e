/**
 * Proves: libraries for ids work with tables and in protocols, with one hash for a seed, whether a
 * bundle contains them or a test has imported them. Each library here keeps its state in the way of
 * a popular one.
 */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { isIdPackage } from '../../../sim/src/index.ts';
import { ROOT } from '../../mutants/root.ts';
import { runProgram } from '../../tools/command.ts';
import { temporaryFolder } from '../../tools/members.ts';

const LIBRARIES = {
  'pool-id': `import { randomFillSync } from 'node:crypto';
    const pool = Buffer.alloc(256);
    let used = pool.length;
    export default function next() {
      if (used === pool.length) { randomFillSync(pool); used = 0; }
      return pool.toString('hex', used, (used += 8));
    }`,
  'stored-id': `import { randomUUID } from 'node:crypto';
    const native = { randomUUID };
    export default () => native.randomUUID();`,
  'sequence-id': `const _state = {};
    export default function next() {
      _state.sequence = (_state.sequence ?? Math.floor(Math.random() * 1e15)) + 1;
      return Date.now() + '-' + _state.sequence;
    }`,
  'factory-id': `function create(prefix = Math.random()) {
      let count;
      return function next() { count ??= Math.floor(Math.random() * 1e15); return String(prefix + count++); };
    }
    export default create();`,
  'lazy-id': `function init() {
      const prefix = Math.random();
      return () => prefix + '-' + Math.random();
    }
    function lazy(create) {
      let made;
      return () => (made ??= create())();
    }
    export default lazy(init);`,
  'dated-id': `export default (time = Date.now()) => time + '-' + Math.random();`,
  'constant-id': `import crypto from 'node:crypto';
    const { randomBytes } = crypto;
    export default () => randomBytes(8).toString('hex');`,
  'counter-id': `const prefix = Math.random().toString(36).slice(2);
    let count = 0;
    export default () => prefix + '-' + count++;`,
  bson: `class ObjectId {
      static index = Math.floor(Math.random() * 1000);
      static PROCESS_UNIQUE = null;
      static getInc() { return (ObjectId.index = ObjectId.index + 1); }
      constructor() {
        const count = ObjectId.getInc();
        ObjectId.PROCESS_UNIQUE ??= crypto.getRandomValues(new Uint8Array(5));
        this.text = [Date.now(), ...ObjectId.PROCESS_UNIQUE, count].join();
      }
    }
    export default () => new ObjectId().text;`,
  'random-cache': `let hits = 0;
    export default () => String(hits++);`,
};
const REPEATABLE = [...Object.keys(LIBRARIES).slice(0, 6), 'bson'];

const KINDS = {
  tables: `defineMachine({
    state: () => ({ ids: table() }),
    commands: { add({ ids }) { for (const id of newIds()) { if (ids.has(id)) throw new Error(id); ids.set(id, performance.timeOrigin); } } },
  })`,
  protocol: `{ protocol: {
    name: 'ids', members: 2, messages: ['None'],
    rules: [{ name: 'any', definition: 'It holds.', watch: () => ({ check: () => true }) }],
    member() { let ids = newIds(); return { state: () => ids, step({ at }) { ids = [newIds(), performance.timeOrigin]; return { deadline: at + 100 }; } }; },
  } }`,
  clock: `{ protocol: {
    name: 'clock', members: 2, messages: ['None'],
    rules: [{ name: 'any', definition: 'It holds.', watch: () => ({ check: () => true }) }],
    member: () => ({ state: () => 0, step({ at }) { newIds(); Date.now(); return { deadline: at + 100 }; } }),
  } }`,
  replayed: `defineMachine({ state: () => ({ ids: [] }), commands: { add(state) { state.ids = newIds(); } } })`,
};

const MAIN = `const [how, ...files] = process.argv.slice(2);
  if (how === 'imported') await Promise.all(files.map((file) => import('./' + file)));
  const { loadConfig, simulate } = await import('seedraft');
  const results = [];
  for (const [at, file] of files.entries()) {
    const config = how === 'bundled' ? await loadConfig(file) : (await import('./' + file)).default;
    const [one, other] = [1, 1].map((seed) => simulate(config, { name: 'calm', workload: { for: '1s' } }, seed));
    results.push(one.verdict === 'pass' ? [one.hash, other.hash] : (one.check ?? one.reason));
  }
  console.log(JSON.stringify(results));`;

async function resultsOf(how, configs, dependencies = { 'pool-id': '1' }) {
  const cwd = temporaryFolder();
  const write = (file, text) => {
    mkdirSync(path.dirname(path.join(cwd, file)), { recursive: true });
    writeFileSync(path.join(cwd, file), text);
    return file;
  };
  for (const [name, source] of Object.entries(LIBRARIES)) {
    write(`node_modules/${name}/package.json`, '{ "type": "module", "main": "index.js" }');
    write(`node_modules/${name}/index.js`, source);
  }
  symlinkSync(ROOT, path.join(cwd, 'node_modules/seedraft'));
  write('package.json', JSON.stringify({ type: 'module', dependencies }));
  const files = configs.map(([kind, names], at) =>
    write(
      `config-${at}.js`,
      `import { defineMachine, table } from 'seedraft';
      ${names.map((name, at) => `import id${at} from '${name}';`).join('\n')}
      const newIds = () => [${names.map((_, at) => `id${at}(), id${at}()`)}];
      ${kind === 'replayed' ? '' : 'newIds();'}
      export default ${KINDS[kind]};`,
    ),
  );
  const { stdout, stderr } = await runProgram(
    process.execPath,
    [write('main.js', MAIN), how, ...files],
    { cwd },
  );
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

test('a seed gives the same run in a bundle and in a test, and a cache or a replayed definition fails', async () => {
  const configs = [
    ['tables', REPEATABLE],
    ['protocol', REPEATABLE],
    ['tables', ['random-cache']],
    ['replayed', ['pool-id']],
    ['replayed', ['stored-id']],
    ['protocol', ['constant-id']],
  ];
  const [bundled, imported] = [
    await resultsOf('bundled', configs),
    await resultsOf('imported', configs),
  ];
  const twice = ([hash]) => [hash, hash];
  const failures = ['MACHINE.module-state', expect.stringMatching(/^MACHINE/), 'MACHINE.ambient'];
  const passes = [twice(bundled[0]), twice(bundled[1])];
  expect(bundled).toEqual([...passes, ...failures, twice(bundled[5])]);
  expect(imported).toEqual([...passes, ...failures, expect.stringContaining('loadConfig')]);
});

test.each(['bundled', 'imported'])(
  'an id does not free the clock, and a counter is never reset: %s',
  async (how) => {
    const configs = [
      ['clock', ['pool-id']],
      ['tables', ['counter-id']],
      ['protocol', ['counter-id']],
    ];
    expect(await resultsOf(how, configs)).toEqual([
      'S22.contract',
      'MACHINE.module-state',
      expect.stringContaining('only by a counter'),
    ]);
  },
);

test('a library that a later config loads is hooked too, and one that is out of reach is refused', async () => {
  const configs = [
    ['protocol', ['sequence-id']],
    ['protocol', ['pool-id']],
  ];
  const [, [hash, again]] = await resultsOf('one by one', configs);
  expect([hash.length > 1, again]).toEqual([true, hash]);
  expect(await resultsOf('imported', configs.slice(1), {})).toEqual([
    expect.stringContaining('list pool-id in your package.json'),
  ]);
});

test('a library for ids is known by its name', () => {
  const ids =
    'nanoid uuid uuidv7 ulid ulidx @paralleldrive/cuid2 ksuid hyperid uid-safe typeid-js short-unique-id flake-idgen bson bson-objectid @lukeed/uuid';
  const others = '@adonisjs/lucid pyramid id-cache uuid-cache cache-by-id liquid squid is-valid';
  expect(`${ids} ${others}`.split(' ').filter(isIdPackage)).toEqual(ids.split(' '));
});
