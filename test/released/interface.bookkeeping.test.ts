/**
 * Proves: the package exports exactly the names that docs/reference/exports.md lists. A listed name
 * is promised to users, so adding one is a decision: add it to that page. The private entries
 * export nothing that nobody imports.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';

const read = (file) => readFileSync(path.join(ROOT, file), 'utf8');

function exportedNames() {
  const { exports } = JSON.parse(read('package.json'));
  const modules = Object.entries(exports).flatMap(([subpath, { '@seedraft/source': source }]) =>
    source === undefined ? [] : [[`seedraft${subpath.slice(1)}`, path.join(ROOT, source)]],
  );
  const program = ts.createProgram(
    modules.map(([, file]) => file),
    { module: ts.ModuleKind.NodeNext, customConditions: ['@seedraft/source'], types: [] },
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

// Knip does not look at these files, since it takes each target of `imports` for an entry point.
test("each name of a package's private entry has a user", () => {
  const files = execFileSync('git', ['ls-files', '*.ts', '*.tsx', '*.mjs', '*.js'], { cwd: ROOT });
  const texts = `${files}`.trim().split('\n').map(read);
  const unused = Object.entries(JSON.parse(read('package.json')).imports).flatMap(
    ([specifier, { '@seedraft/source': source }]) => {
      if (!source.endsWith('/index.ts')) return [];
      const built = source.slice(2).replace('/src/', '/dist/').replace(/ts$/, 'js');
      // Its own package imports the entry of a subfolder, such as `engine`, by a relative path.
      const mentions = [`'${specifier}'`, source.slice(2).replace(/.*src\/(?=.*\/)/, ''), built];
      const users = texts.filter((text) => mentions.some((one) => text.includes(one)));
      const words = new Set(users.join().match(/\w+/g));
      const lists = Array.from(
        read(source).matchAll(/^export (?:type )?{([^}]*)}/gm),
        ([, l]) => l,
      );
      const names = lists.join().match(/\w+(?=\s*(,|$))/g) ?? [];
      return names.filter((name) => !words.has(name)).map((name) => `${source} ${name}`);
    },
  );
  expect(unused).toEqual([]);
});
