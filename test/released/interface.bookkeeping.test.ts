/**
 * Proves: the package exports exactly the names that docs/reference/exports.md lists. A listed name
 * is promised to users, so adding one is a decision: add it to that page.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';

const read = (file) => readFileSync(path.join(ROOT, file), 'utf8');

function exportedNames() {
  const { exports } = JSON.parse(read('package.json'));
  const modules = Object.entries(exports).flatMap(([subpath, file]) =>
    file.endsWith('.js')
      ? [[`seedraft${subpath.slice(1)}`, path.join(ROOT, file.replace(/js$/, 'd.ts'))]]
      : [],
  );
  const program = ts.createProgram(
    modules.map(([, file]) => file),
    { module: ts.ModuleKind.NodeNext, types: [] },
  );
  const checker = program.getTypeChecker();
  const namesIn = (file) =>
    checker
      .getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)))
      .map(({ name }) => name);
  return Object.fromEntries(modules.map(([name, file]) => [name, namesIn(file).sort()]));
}

/** Each module has a row. A row that names another module has that module's names too. */
function listedNames() {
  const rows = read('docs/reference/exports.md').matchAll(/^\| `(seedraft[^`]*)` \|(.*)/gm);
  const listed = {};
  for (const [, module, cells] of rows) {
    const names = Array.from(cells.matchAll(/`([^`]+)`/g), ([, name]) => listed[name] ?? name);
    listed[module] = names.flat().sort();
  }
  return listed;
}

test('the exports are those of the reference', () => {
  expect(exportedNames()).toEqual(listedNames());
});
