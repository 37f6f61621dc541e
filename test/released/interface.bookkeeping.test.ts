/**
 * Proves: the package exports exactly the names in exports.txt. An export must be kept for ever, so
 * adding one is a decision: run this file with `-u`, and review the difference.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';

const { exports } = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8'));
const modules = Object.entries(exports).flatMap(([subpath, { '@seedraft/source': source }]) =>
  source === undefined ? [] : [[`seedraft${subpath.slice(1)}`, path.join(ROOT, source)]],
);

/** The tags that matter to users, from the export itself or the statement that holds it. */
function tagsOf({ declarations: [declaration] }) {
  const statement = ts.isExportSpecifier(declaration)
    ? declaration.parent.parent
    : declaration.parent;
  const tags = [declaration, statement].flatMap((node) => ts.getJSDocTags(node));
  return ['internal', 'deprecated'].filter((name) => tags.some((tag) => tag.tagName.text === name));
}

test('the exports are those of the list', async () => {
  const program = ts.createProgram(
    modules.map(([, file]) => file),
    { module: ts.ModuleKind.NodeNext, customConditions: ['@seedraft/source'], types: [] },
  );
  const checker = program.getTypeChecker();

  const lines = modules.flatMap(([name, file]) =>
    checker
      .getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)))
      .map((symbol) => [name, symbol.name, ...tagsOf(symbol)].join(' '))
      .sort(),
  );
  await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot('exports.txt');
});
