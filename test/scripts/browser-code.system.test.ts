/** Proves that the browsers' tsconfig checks every file whose code reaches a browser. */
import path from 'node:path';
import { build } from 'esbuild';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';

test('the client for browsers and the pages hold only code that is checked for browsers', async () => {
  const { metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: ['packages/machine/src/browser/*.ts', 'packages/viewer/src/**/main.tsx'],
    bundle: true,
    format: 'esm',
    packages: 'external',
    write: false,
    outdir: 'unused',
    metafile: true,
  });
  const bundled = Object.values(metafile.outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(([file, { bytesInOutput }]) => bytesInOutput > 0 && !file.endsWith('.css'))
    .map(([file]) => path.join(ROOT, file));
  expect(bundled).toContain(path.join(ROOT, 'packages/codec/src/realm.ts'));

  const config = path.join(ROOT, '.config/tsconfig.browser.json');
  const checked = ts.getParsedCommandLineOfConfigFile(config, {}, ts.sys).fileNames;
  expect(new Set(bundled).difference(new Set(checked))).toEqual(new Set());
});
