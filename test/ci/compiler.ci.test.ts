/**
 * Proves: the JavaScript that is linked is what TypeScript 6 would emit. TypeScript 7 builds it,
 * and can miscompile without an error (see `S3Bucket`).
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { transformSync } from 'esbuild';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { compiledFile, sourceFiles } from '../../scripts/link/paths.mjs';
import { ROOT } from '../mutants/root.ts';

const compilerOptions = {
  target: 'ESNext',
  module: 'ESNext',
  jsx: 'react-jsx',
  verbatimModuleSyntax: true,
  rewriteRelativeImportExtensions: true,
};

const read = (file) => readFileSync(path.join(ROOT, file), 'utf8');

/** Removes what the two compilers write differently to the same effect. */
function normalised(code) {
  const withoutHelper = code.replace(/^var __rewriteRelativeImportExtension = [\s\S]*?^\};$/m, '');
  return transformSync(withoutHelper, { minifyWhitespace: true })
    .code.replaceAll(',{}from', ' from')
    .replace('export{};', '');
}

/** Settles most files, far more quickly. */
const roughly = (code) =>
  code
    .replace(/^\/\/# sourceMappingURL=.*/m, '')
    .replaceAll(/ from "([\w./-]+)";$/gm, " from '$1';");

test('both compilers emit the same code', () => {
  const sources = sourceFiles(ROOT);
  expect(sources.length).toBeGreaterThan(900);

  const differing = sources.filter((file) => {
    const shipped = read(compiledFile(file));
    const { outputText } = ts.transpileModule(read(file), { compilerOptions, fileName: file });
    if (roughly(shipped) === roughly(outputText)) return false;
    return normalised(shipped) !== normalised(outputText);
  });
  expect(differing).toEqual([]);
});
