/**
 * Proves: addons that only compute run in the seed's order, any package can be replaced, and the
 * refusal of an addon names a remedy that works.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { loadConfig } from 'seedraft';
import { describe, expect, test } from 'vitest';
import { withAddonsSummarized } from '../../packages/programs/src/index.ts';
import { inSimulator, writeProject } from './project.ts';

let binary: Buffer | undefined;
function compiledAddon() {
  if (binary !== undefined) return binary;
  const file = path.join(writeProject({}), 'addon.node');
  execFileSync('cc', ['-shared', '-fPIC', '-o', file, path.join(import.meta.dirname, 'addon.c')]);
  binary = readFileSync(file);
  return binary;
}

/** A package whose binary is in another, and which hides why that did not load. */
const packageWith = (name: string, addon: Uint8Array | string) => ({
  [`node_modules/${name}/index.js`]: `try { module.exports = require('@bin/it-linux-x64-gnu'); }
    catch { throw new Error('Reinstall me'); }`,
  'node_modules/@bin/it-linux-x64-gnu/package.json': '{ "main": "it.node" }',
  'node_modules/@bin/it-linux-x64-gnu/it.node': addon,
});

describe.runIf(process.platform === 'linux')('an addon that only computes', () => {
  const main = (name: string) => `import { later, now } from '${name}';
    console.log(now(1), now(2, console.log));
    for (const n of [1, 2, 3]) later(n, (twice) => console.log(twice, performance.now()));
    for (const n of [4, 5, 6]) later(n).then((twice) => console.log(twice, performance.now()));`;

  test('answers at times and in an order that the seed decides', async () => {
    const files = { 'main.mjs': main('bcrypt'), ...packageWith('bcrypt', compiledAddon()) };
    const linesOf = async (seed) => (await inSimulator(files, { seed })).lines;
    const orderOf = (lines) => lines.slice(2).map((line) => Number.parseInt(line, 10));
    const first = await linesOf('1');
    expect(first.slice(0, 2)).toEqual(['4', '2 4']);
    expect(orderOf(first).sort((a, b) => a - b)).toEqual([2, 4, 6, 8, 10, 12]);
    expect(await linesOf('1')).toEqual(first);
    expect(orderOf(await linesOf('2'))).not.toEqual(orderOf(first));
  });

  test('runs if `addons` names its package', async () => {
    const files = { 'main.mjs': main('fast'), ...packageWith('fast', compiledAddon()) };
    await expect(inSimulator(files)).rejects.toThrow("add addons: ['fast']");
    const { lines } = await inSimulator(files, { packages: { addons: ['fast'] } });
    expect(lines).toHaveLength(8);
  });
});

describe('an addon that cannot run', () => {
  const app = {
    'main.mjs': "import 'cms'; console.log('up');",
    'node_modules/cms/index.mjs': "import fast, { tune } from 'fast'; tune(1); new fast.Pool();",
  };
  const remedy = "add replace: { 'fast': false }";

  test.each([
    ['CommonJS', packageWith('fast', '')],
    [
      'an ES module',
      {
        'node_modules/fast/index.mjs': `import { createRequire } from 'node:module';
          try { createRequire(import.meta.url)('./a.node'); } catch { throw new Error('Reinstall me'); }
          export default 1; export const tune = 1;`,
        'node_modules/fast/a.node': '',
      },
    ],
  ])('is named with its importer and a remedy, although %s hides the refusal', async (_, fast) => {
    const files = { ...app, ...fast };
    await expect(inSimulator(files)).rejects.toMatchObject({
      name: 'LimitReached',
      message: expect.stringContaining(
        `native addon of fast, imported by node_modules/cms/index.mjs, which is not simulated. If that stops the program, ${remedy}`,
      ),
    });
    const { lines } = await inSimulator(files, { packages: { replace: { fast: false } } });
    expect(lines).toEqual(['up']);
  });

  test('takes one short note if the programs work without it', async () => {
    const files = { 'main.cjs': "try { require('fast'); } catch {}", ...packageWith('fast', '') };
    const { limits } = (await inSimulator(files, { machines: 2 })).world;
    expect(limits.size).toBe(2);
    expect(withAddonsSummarized(limits)).toEqual(['optional native addons were not loaded: fast']);
  });

  test('because it is not built has the same remedy', async () => {
    const fast = {
      'node_modules/fast/index.js': "require('./build/fast');",
      'node_modules/fast/package.json': '{}',
      'node_modules/fast/binding.gyp': '',
    };
    await expect(inSimulator({ ...app, ...fast })).rejects.toThrow(remedy);
  });

  test('because its binary is broken says so', async () => {
    const files = { 'main.cjs': "require('bcrypt')", ...packageWith('bcrypt', 'junk') };
    await expect(inSimulator(files)).rejects.toThrow(/'bcrypt': false.*does not load on this/s);
  });
});

describe('replace', () => {
  test('takes packages with their subpaths, files that wrap the original, and modules of Node', async () => {
    const files = {
      'main.mjs': `import a from 'a'; import sub from 'a/sub.js'; import user from 'user';
        import { fork } from 'node:child_process';
        console.log(a, sub, user, fork);`,
      'node_modules/user/index.js': "module.exports = [require('a'), require('c')].join();",
      'node_modules/b/index.js': "module.exports = 'b';",
      'node_modules/b/sub.js': "module.exports = 'b/sub';",
      'node_modules/c/index.js': "module.exports = 'c';",
      'wrap.cjs': "module.exports = 'wrapped ' + require('c');",
      'forks.mjs': "export const fork = 'no fork';",
    };
    const replace = { a: 'b', c: './wrap.cjs', child_process: './forks.mjs' };
    const { lines } = await inSimulator(files, { packages: { replace } });
    expect(lines).toEqual(['b b/sub b,wrapped c no fork']);
  });

  test('refuses the use of a package that is left out', async () => {
    const files = { 'main.mjs': "import { draw } from 'canvas'; setTimeout(() => draw());" };
    await expect(inSimulator(files, { packages: { replace: { canvas: false } } })).rejects.toThrow(
      /uses the left-out package canvas at main\.mjs:1.*'\.\/stand-in\.js'/,
    );
  });

  test.each([
    ["replace: ['a']", 'replace must be an object that maps packages'],
    ['replace: { a: true }', "replace: 'a' must be replaced by a package, a file"],
    ["replace: { './a.js': false }", 'must be the name of a package'],
    ["replace: { a: './b.js' }", /\.\/b\.js, named in .* does not exist/],
    ["replace: { a: 'b' }", /The package b, named in .* is not installed/],
    ["programs: { app: program('npm start') }", 'Name the file that this command runs'],
    ["addons: 'a'", 'addons must be a list'],
  ])('%s is refused', async (setting, message) => {
    const root = writeProject({
      'app.js': '',
      'seedraft.config.js': `import { program } from 'seedraft/programs';
        export default { programs: { app: program('./app.js') }, client: './app.js', ${setting} };`,
    });
    await expect(loadConfig(path.join(root, 'seedraft.config.js'))).rejects.toThrow(message);
  });
});
