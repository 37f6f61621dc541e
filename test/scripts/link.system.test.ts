/** Proves that linked modules behave like the compiled ones, and that a start loads few files. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { chunksOf } from '../../scripts/link/chunks.mjs';
import { link } from '../../scripts/link/link.mjs';
import { instrument } from '../coverage/probes.ts';
import { ROOT } from '../mutants/root.ts';
import { runProgram } from '../tools/command.ts';
import { temporaryFolder } from '../tools/members.ts';

const DIST = 'packages/seedraft/dist';

function write(root, file, text) {
  mkdirSync(path.join(root, file, '..'), { recursive: true });
  writeFileSync(path.join(root, file), text);
}

/**
 * Adds the modules to a checkout, as if they were compiled, and links it. A name such as `lib:a` is
 * a module of another package.
 */
async function linked(modules, root = temporaryFolder(), declarations = {}) {
  const manifest = {
    name: 'linked',
    version: '1.0.0',
    type: 'module',
    files: ['packages/*/dist/**', '!**/*.map'],
    exports: { '.': `./${DIST}/main.js` },
    imports: 'shared:index' in modules ? { '#shared': './packages/shared/dist/index.js' } : {},
  };
  write(root, 'package.json', JSON.stringify(manifest));
  for (const [name, code] of Object.entries(modules)) {
    const [module, folder = 'seedraft'] = name.split(':').reverse();
    const stem = `packages/${folder}/src/${module}`;
    write(root, `${stem}.ts`, code);
    write(root, `.tsc/${stem}.js`, code);
    write(root, `.tsc/${stem}.js.map`, '{"version":3,"sources":[],"names":[],"mappings":""}');
    write(root, `.tsc/${stem}.d.ts`, declarations[name] ?? '');
  }
  await link(root);
  return root;
}

async function outputOf(cwd, code) {
  const { stdout, stderr } = await runProgram(
    process.execPath,
    ['--input-type=module', '-e', code],
    { cwd, env: { PROBE_LOG: undefined } },
  );
  expect(stderr).toBe('');
  return stdout.trim();
}

const COUNTER = 'export let count = 0;\nexport class Counter { static add() { count += 1; } }\n';
const MODULES = {
  main: `export * from './a.js';
    export { Counter as Other } from './deep/b.js';
    export { url } from './deep/placed.js';`,
  a: `${COUNTER} export const later = () => import('./lazy.js');`,
  'deep/b': `${COUNTER} export default \`two\nlines\`;`,
  'deep/placed': 'export const { url } = import.meta;',
  lazy: "console.log('lazy');",
};

test('a module keeps its path, its names and one copy of its state', async () => {
  const root = await linked(MODULES);
  expect(existsSync(path.join(root, DIST, 'seedraft.chunk.js'))).toBe(true);
  const program = `
    import { Counter, Other, later, url } from './packages/seedraft/dist/main.js';
    import * as a from './packages/seedraft/dist/a.js';
    import * as b from './packages/seedraft/dist/deep/b.js';
    Other.add();
    console.log(a.count, b.count, Counter.name, Other.name, Object.keys(b).join(), url.split('dist')[1]);
    await later();`;
  expect(await outputOf(root, program)).toBe(
    '0 1 Counter Counter Counter,count,default /deep/placed.js\nlazy',
  );
});

test("an import of a package's entry loads only what it names, and a shared one keeps its name", async () => {
  const root = await linked({
    main: `import { a as first } from '../../lib/src/index.js';
      import {} from '../../lib/src/index.js';
      import { count } from '../../shared/src/index.js';
      export { renamed as b } from '../../lib/src/index.js';
      console.log(first, count, "import { a } from '../../lib/src/index.js';");`.replaceAll(
      /^ +/gm,
      '',
    ),
    'lib:index':
      "export { a } from './a.js'; export { b as renamed } from './b.js'; export { c } from './c.js';",
    'lib:a': "export const a = 'a';",
    'lib:b': "export const b = 'b';",
    'lib:c': "export const c = console.log('c was loaded');",
    'shared:index': COUNTER,
  });
  expect(await outputOf(root, "console.log((await import('linked')).b)")).toBe(
    "a 0 import { a } from '../../lib/src/index.js';\nb",
  );
  expect(readFileSync(path.join(root, DIST, 'main.js'), 'utf8')).toContain('from "#shared"');
});

test('linking again follows an edit and a removal, and restores a lost file', async () => {
  const root = await linked(MODULES);
  rmSync(path.join(root, DIST, '../src/lazy.ts'));
  await linked({ a: 'export const count = 6;' }, root);
  expect(existsSync(path.join(root, DIST, 'lazy.js'))).toBe(false);
  await linked({ a: 'export const count = 7;' }, root);
  const program = "console.log((await import('./packages/seedraft/dist/main.js')).count)";
  expect(await outputOf(root, program)).toBe('7');
  rmSync(path.join(root, DIST, 'main.js'));
  await link(root);
  expect(await outputOf(root, program)).toBe('7');
});

test('a chunk is named after the module that imports the rest, or else after its folder', async () => {
  const root = await linked({
    one: "import './net/socket.js'; import './net/retry.js';",
    other: "import './rows/table.js';",
    'net/socket': '',
    'net/retry': '',
    'rows/table': "import './page.js';",
    'rows/page': '',
  });
  const files = readdirSync(path.join(root, DIST), { recursive: true });
  expect(files.filter((name) => name.endsWith('.chunk.js')).sort()).toEqual([
    'net/net.chunk.js',
    'rows/table.chunk.js',
  ]);
});

test('a built file links to its source map in a checkout, but not in the published package', async () => {
  const root = await linked(MODULES);
  const chunk = () => readFileSync(path.join(root, DIST, 'seedraft.chunk.js'), 'utf8');
  const inCheckout = chunk();
  await link(root, { isForPackage: true });
  expect(chunk()).not.toContain('.map');
  expect(inCheckout).toBe(`${chunk()}//# sourceMappingURL=seedraft.chunk.js.map\n`);
  await link(root);
  expect(chunk()).toBe(inCheckout);
});

test('npm packs the code, what it loads by path and the reachable types, and leaves the rest in place', async () => {
  const modules = {
    main: `import './a.js'; import './deep/b.js'; import './deep/c.js'; import './deep/main.js';
      console.log('#fff', new URL('./deep/b.js', import.meta.url), '${DIST}/deep/c.js');`,
    ...Object.fromEntries(['a', 'deep/b', 'deep/c', 'deep/main'].map((name) => [name, COUNTER])),
    'only-types': 'export {};',
    'lib:index': "export { A } from './a.js'; export { B } from './b.js';",
    'lib:a': 'export class A {}',
    'lib:b': 'export class B {}',
  };
  const root = await linked(modules, temporaryFolder(), {
    main: "export * from './only-types.ts';",
    'only-types': `export type A = import("../../lib/src/index.ts").A; import './deep/b.js';`,
    'lib:a': "/** import machine from './machine.ts'; */",
    a: "export * from './deep/c.ts';",
  });

  const { stdout } = await runProgram('npm', ['pack', '--dry-run', '--json'], { cwd: root });
  const packed = JSON.parse(stdout)[0].files.map((file) => file.path.replace(`${DIST}/`, ''));
  expect(packed.sort()).toEqual([
    'deep/b.d.ts',
    'deep/b.js',
    'deep/c.js',
    'main.d.ts',
    'main.js',
    'modules.json',
    'only-types.d.ts',
    'package.json',
    'packages/lib/dist/a.d.ts',
    'packages/lib/dist/index.js',
    'packages/lib/dist/lib.chunk.js',
    'seedraft.chunk.js',
  ]);
  expect(
    await outputOf(root, "console.log((await import('./packages/seedraft/dist/a.js')).count)"),
  ).toBe('0');
});

test('the probes of coverage work in a chunk', async () => {
  const probed = Object.entries(MODULES).map(([name, code], at) => [
    name,
    instrument(name, code, 10 * at).code,
  ]);
  const program = `
    (await import('./packages/seedraft/dist/main.js')).Other.add();
    console.log([...$probes.reached.keys()].filter((probe) => $probes.reached[probe]).join());`;
  expect(await outputOf(await linked(Object.fromEntries(probed)), program)).toBe('20,21');
});

test('another folder and CRLF give the same bytes', async () => {
  const withCrlf = Object.entries(MODULES).map(([name, code]) => [
    name,
    code.replaceAll('\n', '\r\n'),
  ]);
  const chunkIn = (root) => readFileSync(path.join(root, DIST, 'seedraft.chunk.js'), 'utf8');
  const other = await linked(Object.fromEntries(withCrlf), path.join(temporaryFolder(), 'a b'));
  expect(chunkIn(other)).toBe(chunkIn(await linked(MODULES)));
});

function reachedFrom(starts, next) {
  const reached = new Set(starts);
  for (const one of reached) for (const other of next(one)) reached.add(other);
  return [...reached].sort();
}

test('chunks form no cycle, and no entry loads a module that it does not import', async () => {
  const rarely = fc.nat(4).map((number) => number === 0);
  const module = fc.record({
    picks: fc.array(fc.nat(), { maxLength: 3 }),
    isEntry: rarely,
    usesImportMeta: rarely,
  });
  const nameOf = (at) => `${DIST}/${at}.js`;
  await fc.assert(
    fc.property(fc.array(module, { minLength: 10 }), (modules) => {
      const graph = new Map(
        modules.map((one, at) => [
          nameOf(at),
          { ...one, imports: at === 0 ? [] : one.picks.map((pick) => nameOf(pick % at)) },
        ]),
      );
      const chunks = chunksOf(graph);
      const importsOf = (name) => graph.get(name).imports;
      const homeOf = (name) => [...chunks].find(([, names]) => names.includes(name))[0];
      const below = (file) =>
        chunks
          .get(file)
          .flatMap(importsOf)
          .map(homeOf)
          .filter((one) => one !== file);

      for (const file of chunks.keys()) expect(reachedFrom(below(file), below)).not.toContain(file);
      for (const [name] of [...graph].filter(([, { isEntry }]) => isEntry)) {
        const loaded = reachedFrom([name], below).flatMap((file) => chunks.get(file));
        expect(loaded.sort()).toEqual(reachedFrom([name], importsOf));
      }
    }),
  );
});

test.each([
  ['packages/machine/dist', /^tables\/(?=(evaluation|effects|callers)\b)/],
  ['packages/programs/dist', /^(shims|kernel|loader\/.*)/],
  ['packages/support/dist', /^(bundled|installation)\.js/],
  ['sim/dist', /^time\/host\.js/],
])('in %s, code stays where %s recognises it', (folder, pattern) => {
  const files = readdirSync(path.join(ROOT, folder), { recursive: true }).filter((name) =>
    name.endsWith('.js'),
  );
  expect(files.some((name) => pattern.test(name))).toBe(true);
  for (const name of files) {
    const [, chunk] =
      /^export .* from '(.*)';\n$/.exec(readFileSync(path.join(ROOT, folder, name), 'utf8')) ?? [];
    const home = chunk === undefined ? name : path.join(name, '..', chunk);
    expect(pattern.exec(home)?.[0], name).toBe(pattern.exec(name)?.[0]);
  }
});

test("import 'seedraft' loads few of its files, and no library that it can do without", async () => {
  const program = `
    import 'seedraft';
    import { Session } from 'node:inspector';
    const urls = [];
    const session = new Session().on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
    session.connect();
    session.post('Debugger.enable');
    console.log(urls.join());`;
  const urls = await outputOf(ROOT, program);
  expect(urls.match(/(packages\/\w+|sim)\/dist\//g).length).toBeLessThan(160);
  expect(urls).not.toMatch(/node_modules\/(yaml|esbuild|pino|piscina|classic-level)\//);
});

test('a bundle has the libraries that Node loads lazily', async () => {
  const folder = temporaryFolder();
  await build({
    stdin: { contents: "export { parseScenario } from 'seedraft';", resolveDir: ROOT },
    bundle: true,
    format: 'esm',
    platform: 'node',
    banner: {
      js: "const require = process.getBuiltinModule('module').createRequire(import.meta.url);",
    },
    outfile: path.join(folder, 'bundle.mjs'),
  });
  const program = "console.log((await import('./bundle.mjs')).parseScenario('name: calm').ok)";
  expect(await outputOf(folder, program)).toBe('true');
});

test("the build's hash covers the linked code, whatever the line endings, facades and source maps", async () => {
  const root = temporaryFolder();
  const filter = (file) => !/(\/src|\.ts|\.map)$/.test(file);
  for (const name of ['package.json', 'packages', 'sim'])
    cpSync(path.join(ROOT, name), path.join(root, name), { recursive: true, filter });
  const print =
    "console.log((await import('./packages/support/dist/build-identity.js')).buildIdentity().build);";
  const original = await outputOf(ROOT, print);

  const core = path.join(root, 'packages/core/dist');
  const chunk = readdirSync(core, { recursive: true }).find((name) => name.endsWith('.chunk.js'));
  const code = readFileSync(path.join(core, chunk), 'utf8');
  write(core, chunk, code.replaceAll('\n', '\r\n'));
  expect(await outputOf(root, print)).toBe(original);
  rmSync(path.join(core, 'raft.js'));
  write(core, chunk, code.replace(/\/\/# sourceMappingURL.*\n/, ''));
  expect(await outputOf(root, print)).toBe(original);
  write(core, chunk, `;${code}`);
  expect(await outputOf(root, print)).not.toBe(original);
});
