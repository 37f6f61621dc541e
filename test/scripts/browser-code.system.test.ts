/**
 * Proves that the code which reaches a browser needs no more than the browsers' tsconfig allows.
 * `tsc -b` checks each file with one tsconfig, and these files also run in Node.
 */
import path from 'node:path';
import { build } from 'esbuild';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';

const SHARED_FILE = path.join(ROOT, 'packages/codec/src/realm.ts');

async function filesInBrowsers() {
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
  const files = Object.values(metafile.outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(([file, { bytesInOutput }]) => bytesInOutput > 0 && !file.includes('/viewer/'))
    .map(([file]) => path.join(ROOT, file));
  return [...new Set(files)];
}

test('the client for browsers and the pages use only the library of browsers', async () => {
  const files = await filesInBrowsers();
  const config = path.join(ROOT, '.config/tsconfig.browser.json');
  const { options } = ts.getParsedCommandLineOfConfigFile(config, {}, ts.sys);
  const host = ts.createCompilerHost(options);
  // These two errors show that the check can fail.
  const planted = '\nMap.groupBy([], String);\nprocess.exit();';
  host.readFile = (file) =>
    file === SHARED_FILE ? ts.sys.readFile(file) + planted : ts.sys.readFile(file);

  const program = ts.createProgram(files, options, host);
  const errors = files.flatMap((file) =>
    program
      .getSemanticDiagnostics(program.getSourceFile(file))
      .map(({ messageText }) => `${file}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`),
  );
  expect(errors).toEqual([
    expect.stringContaining(`${SHARED_FILE}: Property 'groupBy' does not exist`),
    expect.stringContaining(`${SHARED_FILE}: Cannot find name 'process'`),
  ]);
});
