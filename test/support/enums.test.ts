/** Proves that a machine or config is refused if esbuild would leave an enum member undefined. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { bundleConfig, bundleToImport } from '../../packages/support/src/bundle.ts';
import { importDefault } from '../../packages/support/src/import-bundle.ts';

const place = mkdtempSync(path.join(tmpdir(), 'seedraft-enums-'));
afterAll(() => rmSync(place, { recursive: true }));

function file(name: string, text: string): string {
  writeFileSync(path.join(place, name), text);
  return path.join(place, name);
}

file('first.ts', 'export const FIRST = 100; export enum Base { First = 100 }');

test.each([
  'const FIRST = 100; export enum Code { Open = FIRST, Paid }',
  "import { FIRST } from './first.ts'; export const enum Code { Open = FIRST + 1, Paid }",
  "import { Base } from './first.ts'; export enum Code { Open = Base.First, Paid }",
  'const FIRST = 100; export namespace Code { export enum Größe { Open = FIRST, Paid } }',
])('%s is refused with its file and member', async (source) => {
  file('codes.ts', source);
  const machine = file('machine.ts', "export { Code as default } from './codes.ts';");
  for (const bundle of [bundleConfig, bundleToImport])
    await expect(bundle(machine)).rejects.toThrow(/codes\.ts: the enum member "Paid" would be/);
});

test('the remedy gives the values of tsc', async () => {
  const source = `import { FIRST } from './first.ts';
    enum Code { Open = FIRST, Paid = Open + 1, Lost = 7, Found }
    export default [Code.Open, Code.Paid, Code.Lost, Code.Found];`;
  const bundle = await bundleToImport(file('remedy.ts', source));
  expect(await importDefault(bundle)).toEqual([100, 101, 7, 8]);
});

test('JavaScript that is compiled already, such as a saved bundle, still loads', async () => {
  const source = 'const E = {};\nE[E["Paid"] = void 0] = "Paid";\nexport default Object.keys(E);';
  const bundle = await bundleToImport(file('saved.mjs', source));
  expect(await importDefault(bundle)).toEqual(['Paid', 'undefined']);
});
