/** Proves that runs do not depend on the package manager. The soak `managers` has the real ones. */
import path from 'node:path';
import { expect, test } from 'vitest';
import { bundleProgram } from '../../packages/programs/src/index.ts';
import { bundleConfig } from '../../packages/support/src/bundle.ts';
import { ROOT } from '../mutants/root.ts';
import { writeProject } from '../programs/project.ts';
import { runProgram } from '../tools/command.ts';

test('bundles are the same wherever the packages are installed', async () => {
  const bundlesWith = async (folder, links = {}) => {
    const root = writeProject({
      'main.js': "import lib from 'lib'; console.log(lib, import('lib/lazy.mjs'));",
      [`node_modules/${folder}/index.js`]: 'module.exports = 1;',
      [`node_modules/${folder}/lazy.mjs`]: 'export default await 2;',
      ...links,
    });
    const file = path.join(root, 'main.js');
    return [(await bundleConfig(file)).text, await bundleProgram(file, { absWorkingDir: root })];
  };
  const link = '.pnpm/lib@1.0.0/node_modules/lib';
  expect(await bundlesWith(link, { 'node_modules/lib': { link } })).toEqual(
    await bundlesWith('lib'),
  );
});

/** Runs `code` with the traps set, while the file `hook` reads the clock in each `require`. */
async function inRun(hook, code) {
  const folder = writeProject({
    [hook]: `const Module = require('node:module');
      const { _load } = Module;
      process.versions.pnp = '3';
      Module._load = (...given) => Date.now() && _load(...given);`,
  });
  const program = `import { createRequire } from 'node:module';
    import { withoutAmbient } from './sim/dist/index.js';
    import { parsedFunction } from './packages/testbed/dist/function-source.js';
    import { loadYaml } from '#yaml';
    const require = createRequire(import.meta.url);
    withoutAmbient(() => { console.log(${code}); Math.random(); });`;
  const flags = ['--require', path.join(folder, hook), '--input-type=module', '--eval', program];
  const { stdout, stderr } = await runProgram(process.execPath, flags, { cwd: ROOT });
  expect(stderr).toContain('Math.random was called during a simulated run');
  return stdout.trim();
}

test('seedraft loads its parsers during a run, although a hook of require reads the clock', async () => {
  const code = "parsedFunction(() => 1).type, loadYaml().parse('text')";
  expect(await inRun('hook.cjs', code)).toBe('ArrowFunctionExpression text');
});

test("a user's code may require a package during a run under Plug'n'Play", async () => {
  expect(await inRun('.pnp.cjs', "typeof require('acorn').parse")).toBe('function');
});
