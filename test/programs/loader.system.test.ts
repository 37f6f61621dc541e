/** Proves: a project's modules load in the simulator as they do on Node. */
import { describe, expect, test } from 'vitest';
import { type Files, inSimulator, onNode } from './project.ts';

/** Each has the `exports` of a package, and a subpath to look up in them. */
const EXPORT_MAPS = [
  [{ node: { import: './a.js' }, default: './b.js' }, ''],
  [{ node: { default: null }, default: './b.js' }, ''],
  [{ node: [], default: './b.js' }, ''],
  [[{ browser: './a.js' }, null, './b.js'], ''],
  [{ './*.js': './a.js', './x/*': './b.js' }, '/x/y.js'],
  [{ './x/*': './b.js', './x/*.js': './a.js' }, '/x/y.js'],
  [{ './*.js': './a.js', './*': './b.js' }, '/nodejs'],
  [{ './*': './*.js', './**/*': './**/*.js' }, '/a'],
  [{ './c++/*': './*.js' }, '/c++/a'],
  [{ './$x/*': './*.js' }, '/$x/$&'],
  [{ './*': './*.js', './a': null }, '/a'],
  [{ './a*a': './a.js' }, '/a'],
  ['./a.js', '/a.js'],
];

const LIKE_NODE: Record<string, Files> = {
  'exports and imports choose the most specific pattern, and the first condition with a target': {
    'main.cjs': `for (const name of ${JSON.stringify(EXPORT_MAPS.map(([, subpath], at) => `p${at}${subpath}`))})
        try { console.log(name, require(name)); } catch (error) { console.log(name, error.code); }
      console.log(require('#lib/a.js'), require('#a.js'));`,
    'package.json': JSON.stringify({
      imports: { '#lib/*': 'p4/x/*', '#*.js': { node: { import: './none.js' }, default: 'p0' } },
    }),
    ...Object.fromEntries(
      EXPORT_MAPS.flatMap(([exports], at) => [
        [`node_modules/p${at}/package.json`, JSON.stringify({ name: `p${at}`, exports })],
        ...['a', 'b', '$&'].map((name) => [
          `node_modules/p${at}/${name}.js`,
          `module.exports = '${name}'`,
        ]),
      ]),
    ),
  },
  'CommonJS has its paths, its main module and a cache': {
    'main.cjs': `#!/usr/bin/env node
      const a = require('./lib/a');
      console.log(__filename, __dirname, require.main === module, module.id, this === exports);
      console.log(a, require('./lib/' + 'a.js') === a, require('./data').n, require.resolve('./lib'));
      delete require.cache[require.resolve('./lib/a')];
      console.log(require('./lib/a') === a, process.argv[1], process.cwd());
      try { require('./none'); } catch (error) { console.log(error.code, error.requireStack); }
      module.exports = 1;
      return;`,
    'lib/a.js':
      'exports.early = 1; exports.b = require("./index").sawEarly; exports.at = __dirname;',
    'lib/index.js': 'exports.sawEarly = require("./a").early;',
    'data.json': '\ufeff{ "n": 3 }',
  },
  'ES modules are strict, and know their place': {
    'main.mjs': `import { createRequire } from 'node:module';
      import { pathToFileURL } from 'node:url';
      import { readFileSync } from 'node:fs';
      console.log(import.meta.url === pathToFileURL(process.argv[1]).href, import.meta.dirname);
      console.log(typeof require, typeof __dirname, this, import.meta.resolve('./x y.js'));
      console.log(createRequire(import.meta.url)('./package.json').name);
      console.log(readFileSync(new URL('sql/a.sql', import.meta.url), 'utf8'));
      try { Object.freeze({ a: 1 }).a = 2; } catch (error) { console.log(error.name); }
      process.nextTick(() => console.log('tick'));
      Promise.resolve().then(() => console.log('promise'));`,
    'package.json': '{ "name": "own" }',
    'sql/a.sql': 'select 1',
  },
  'an entry whose imports await at their top level runs in a promise job': {
    'main.mjs': `import './first.mjs'; import './waiting.mjs';`,
    'first.mjs': `process.nextTick(() => console.log('tick'));
      Promise.resolve().then(() => console.log('promise'));`,
    'waiting.mjs': 'await 0;',
  },
  'bindings are live, also through re-exports and cycles': {
    'main.mjs': `import d, { n, add, swap, pair } from './again.mjs';
      import * as all from './again.mjs';
      import './a.mjs';
      console.log(n, add(), n, all.n, all.inner.n, swap(), n, pair, d.name, Object.keys(all))
      ;[1].forEach(() => console.log(all[Symbol.toStringTag]))`,
    'again.mjs': `export * from './count.mjs'; export * as inner from './count.mjs'
      import { n as m } from './count.mjs'
      export { m as 'another name' }
      export default (class {})`,
    'count.mjs': `export let n = 0, pair
      export const add = () => n++
      export function swap() { [n, pair] = [7, n]; { let n = 1; n += 1 } }
      export default 5`,
    'a.mjs': `import { late } from './b.mjs'; export default function () { return 'hoisted' }
      export const value = 2; console.log(late())`,
    'b.mjs': `import hoisted, { value } from './a.mjs'; console.log(hoisted()); export const late = () => value`,
  },
  'a top-level await holds up importers, but not siblings': {
    'main.mjs': `import { v } from './slow.mjs'; import './quick.mjs'; console.log('main', v);
      for await (const name of ['quick']) console.log(await import('./' + name + '.mjs') === await import('./quick.mjs'));
      await import('./quick.mjs?again');
      for (const _ of [1, 2]) await import('./bad.mjs').catch((error) => console.log(error.message));
      await import('./none.mjs').catch((error) => console.log(error.code));
      await import('./wrong.mjs').catch((error) => console.log(error.name));`,
    'slow.mjs': `export const v = await new Promise((done) => setTimeout(done, 5, 1)); console.log('slow');`,
    'quick.mjs': `console.log('quick')`,
    'bad.mjs': `console.log('once'); throw new Error('bad')`,
    'wrong.mjs': `import { absent } from './quick.mjs'`,
  },
  'the two kinds of modules load each other': {
    'main.js': `const esm = require('./esm.mjs');
      console.log(esm.default, esm.a, esm.b, esm.whole, esm.__esModule, require('./detected.js').x);
      // import('./not-loaded.js')
      new Function('name', 'return import(name)')('node:path').then(({ sep }) => console.log(sep))
        .then(() => import('./star.mjs')).then((found) => console.log(found.default, found.b, found.c));`,
    'star.mjs': `import { b } from './inner.mjs'; export * from './inner.mjs'; export const c = b;`,
    'inner.mjs': `export * from './compiled.cjs';`,
    'esm.mjs': `import whole from './compiled.cjs'; export { b } from './compiled.cjs'; export { whole };
      export const a = 1; export default 'd';`,
    'compiled.cjs': `Object.defineProperty(exports, '__esModule', { value: true }); exports.b = 2; exports.default = 3;`,
    'detected.js': 'export const x = 4',
  },
  'packages resolve by exports, imports and links': {
    'main.mjs': `import a from 'dual'; import b from 'dual/sub/b'; import c from '#own'; import d from 'linked';
      import { createRequire } from 'node:module';
      const require = createRequire(import.meta.url);
      console.log(a, b, c, d, require('dual'), require('old'), require('self'));
      try { require('dual/i.mjs'); } catch (error) { console.log(error.code); }`,
    'package.json':
      '{ "name": "self", "exports": "./own.cjs", "imports": { "#own": "./own.cjs" } }',
    'own.cjs': 'module.exports = "own"',
    'node_modules/dual/package.json':
      '{ "exports": { ".": { "import": "./i.mjs", "require": "./r.cjs" }, "./sub/*": "./in/*.js" } }',
    'node_modules/dual/i.mjs': 'export default "import"',
    'node_modules/dual/r.cjs': 'module.exports = "require"',
    'node_modules/dual/in/b.js': 'module.exports = "b"',
    'node_modules/old/package.json': '{ "main": "lib" }',
    'node_modules/old/lib/index.js': 'module.exports = "old"',
    'node_modules/linked': { link: '.store/linked/node_modules/linked' },
    'node_modules/.store/linked/node_modules/linked/index.js':
      'module.exports = __dirname + require("peer")',
    'node_modules/.store/linked/node_modules/peer.js': 'module.exports = "peer"',
  },
  'hooks of tracing libraries see each require': {
    'main.cjs': `const Module = require('node:module');
      const { _load, _resolveFilename } = Module;
      Module._load = (name, ...rest) => (console.log('load', name), _load(name, ...rest));
      Module._resolveFilename = (name, ...rest) => _resolveFilename(name.replace('@', '.'), ...rest);
      require.extensions['.up'] = (module, file) => module._compile('module.exports = "UP"', file);
      console.log(require('@/a.cjs'), require('./b.up'));`,
    'a.cjs': 'module.exports = require("os").EOL.length',
    'b.up': '',
  },
  'a program loads what it has written': {
    'main.cjs': `const { writeFileSync } = require('node:fs');
      writeFileSync('made.cjs', 'module.exports = require("./old.cjs")');
      writeFileSync('old.cjs', 'module.exports = "new"');
      console.log(require('./made.cjs'));`,
    'old.cjs': 'module.exports = "old"',
  },
  'a thread loads its file by a computed name': {
    'main.cjs': `const { Worker, MessageChannel } = require('node:worker_threads');
      const { port1, port2 } = new MessageChannel();
      globalThis.onlyHere = 1;
      const worker = new Worker(__dirname + '/thread' + '.mjs', { workerData: { port2 }, transferList: [port2], argv: [7] });
      port1.once('message', (text) => worker.on('exit', (code) => console.log(text, code)).postMessage(0));
      worker.on('error', (error) => console.log(error.code));`,
    'thread.mjs': `import { parentPort, workerData } from 'node:worker_threads'; import fs from 'node:fs';
      workerData.port2.postMessage([typeof onlyHere, process.argv[2]]);
      parentPort.once('message', () => fs.readFileSync('/no/such/file'));`,
  },
};

test.each(Object.entries(LIKE_NODE))('%s', async (_, files) => {
  const real = onNode(files);
  expect(real.code, real.lines.join('\n')).toBe(0);
  const { lines, code } = await inSimulator(files);
  expect({ lines, code }).toEqual(real);
});

describe('TypeScript', () => {
  const tsconfig = {
    'tsconfig.json': '{ // with comments\n "extends": "./config/base", }',
    'config/base.json': '{ "compilerOptions": { "paths": { "@/*": ["../src/*"] } } }',
    'src/word.ts': 'export enum Word { Ok = "ok" }\nexport default 1;\nexport type T = 1;',
  };

  test.each([
    ['commonjs', 'typeof __dirname', 'string'],
    ['module', 'await typeof __dirname', 'undefined'],
  ])(
    'runs in a package of the type %s, with the paths of tsconfig.json',
    async (type, probe, seen) => {
      const { lines } = await inSimulator({
        'main.ts': `import one, { Word, type T } from '@/word';
        import { Word as Same } from './src/word.js';
        interface Removed {
          a: T;
        }
        console.log(one, Word.Ok, Word === Same, ${probe});
        console.log(new Error().stack!.match(/main.ts:\\d+/)![0]);`,
        'package.json': `{ "type": "${type}" }`,
        ...tsconfig,
      });
      expect(lines).toEqual([`1 ok true ${seen}`, 'main.ts:7']);
    },
  );
});

test('a package above the project loads with its files, and nothing else there is readable', async () => {
  const files = {
    'app/main.cjs': `console.log(require('hoisted'), require('node:fs').existsSync('/outside/1/secret'));`,
    'node_modules/hoisted/package.json': '{}',
    'node_modules/hoisted/index.js': `module.exports = require('fs').readFileSync(__dirname + '/a.txt', 'utf8')`,
    'node_modules/hoisted/a.txt': 'beside',
    secret: '',
  };
  expect((await inSimulator(files, { root: 'app' })).lines).toEqual(['beside false']);
});

test('a change to `module.paths` stays in its process', async () => {
  const files = {
    'main.cjs': "console.log(module.paths.includes('/x')); module.paths.push('/x');",
  };
  expect((await inSimulator(files, { machines: 2 })).lines).toEqual(['false', 'false']);
});

test('files saved with a byte order mark or with CRLF load', async () => {
  const { lines } = await inSimulator({
    'main.mjs': '\ufeffimport a from "./a.cjs";\r\nconsole.log(a);\r\n',
    'a.cjs': '\ufeffmodule.exports = "ü";',
  });
  expect(lines).toEqual(['ü']);
});

test('NODE_OPTIONS preloads modules, and a flag with another effect is refused', async () => {
  const files = { 'main.cjs': 'console.log(early)', 'early.cjs': 'globalThis.early = 1' };
  const run = (NODE_OPTIONS: string) => inSimulator(files, { env: { NODE_OPTIONS } });
  expect((await run('--max-old-space-size=99 --require ./early.cjs')).lines).toEqual(['1']);
  await expect(run('--conditions=own')).rejects.toThrow(/is started with --conditions=own/);
});

test.each([
  [
    { 'main.mjs': 'import "./a.mjs"', 'a.mjs': '\nlet = = 1' },
    /m1 cannot be loaded: a\.mjs:2:\d+: /,
  ],
  [{ 'main.cjs': '\n\nlet x = ;' }, /cannot be loaded: main\.cjs:3: /],
  [{ 'main.cjs': '\n});\nsetTimeout(function () {' }, /cannot be loaded: main\.cjs:2: Unexpected/],
  [{ 'main.ts': 'let x: = 1' }, /cannot be loaded: main\.ts:1:8: /],
  [
    { 'main.ts': 'const FIRST = 100; enum Code { Open = FIRST, Paid }' },
    /cannot be loaded: main\.ts: the enum member "Paid" would be undefined/,
  ],
  [{ 'main.mjs': 'import "absent"' }, /Cannot find package 'absent' imported from main\.mjs/],
  [{ 'main.cjs': 'require("./a.node")', 'a.node': '' }, /m1 loads the native addon .*main\.cjs:1/],
])('a program that cannot load is named with its file: %#', async (files, message) => {
  await expect(inSimulator(files)).rejects.toThrow(message);
});
