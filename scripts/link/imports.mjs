// Rewrites the imports between packages, which are relative in the source, into those of the build.
//
// - An import of a shared module gets the module's name in `imports` of package.json, such as
//   `#core`. By that name, all simulated machines get one copy of it.
// - An import of any other `src/index.ts` leads to the modules that define the imported names. So a
//   command loads what it uses, and not all of each package that it touches.
import { readFileSync } from 'node:fs';
import path, { posix } from 'node:path';
import { parseSync } from 'rolldown/utils';
import { builtFile, sharedModules, specifierOf } from './paths.mjs';

/** Matches `import('../../x/src/y.ts')`, and in a declaration also the name of the type after it. */
const IMPORT_CALL =
  /\bimport\((\s*)["'](\.[^"']*\/(?:src\/[^"']*|index\.ts))["'](\s*)\)(?:\.(\w+))?/g;
/** tsc leaves this of a statement that names only types. */
const NO_NAMES = /^(?:im|ex)port \{\} from ["']\.[^"']*\/(?:src\/[^"']*|index\.js)["'];$/gm;

const targetOf = (specifier, importer) =>
  posix.join(importer, '..', specifier).replace(/\.js$/, '.ts');

/**
 * Returns a function that rewrites `code`, which is the file `source` or tsc's output for it. Every
 * line keeps its number, so source maps stay valid. `place` says where a source file will lie.
 */
export function importRewriter(root, place = builtFile, shared = sharedModules(root)) {
  const read = (file) => readFileSync(path.join(root, file), 'utf8');
  const isEntry = (file) => file.endsWith('/src/index.ts') && !shared.has(file);
  const quoted = (file, importer) =>
    `'${shared.get(file) ?? specifierOf(place(file), place(importer))}'`;

  const reexports = new Map();
  /** Returns the module that an entry takes a name from, and the name that it has there. */
  function originOf(file, name) {
    if (!isEntry(file)) return { file, name };
    const found = reexports
      .getOrInsertComputed(file, () => statementsOf(read(file), file))
      .values()
      .filter(({ keyword }) => keyword === 'export')
      .flatMap(({ from, names }) =>
        names.filter(({ as }) => as === name).map((one) => ({ ...one, from })),
      )
      .find(({ name }) => name !== null);
    return found ? originOf(targetOf(found.from.value, file), found.name) : { file, name };
  }

  /** Turns `import { a, b } from 'ENTRY'`, or such an export, into a statement for each name. */
  const split = ({ keyword, names }, entry, importer) =>
    names
      .map(({ name: given, as, isType }) => {
        const { file, name } = originOf(entry, given);
        const list = `${isType ? 'type ' : ''}{ ${name} as ${as} }`;
        return `${keyword} ${list} from ${quoted(file, importer)};`;
      })
      .join(' ');

  function rewritten(statement, text, importer) {
    const { from, names } = statement;
    const target = targetOf(from.value, importer);
    if (isEntry(target) && names.length > 0 && names.every(({ name }) => name !== null))
      return split(statement, target, importer) + text.replaceAll(/[^\n]/g, '');
    return text.replace(/(["'])\.[^"']*\1(?=;?$)/, quoted(target, importer));
  }

  return (given, source, { isDeclaration = false } = {}) => {
    let code = given.replaceAll(NO_NAMES, '');
    for (const statement of statementsOf(code, source).toReversed()) {
      const { start, end } = statement;
      const text = rewritten(statement, code.slice(start, end), source);
      code = code.slice(0, start) + text + code.slice(end);
    }
    return code.replaceAll(IMPORT_CALL, (text, before, specifier, after, type, at) => {
      // In code, the text may also stand in a string.
      const isCall = () =>
        parseSync(source, code).module.dynamicImports.some(({ start }) => start === at);
      if (!isDeclaration && !isCall()) return text;
      const { file, name } = originOf(targetOf(specifier, source), type);
      return `import(${before}${quoted(file, source)}${after})${name ? `.${name}` : ''}`;
    });
  };
}

/**
 * Returns a module's relative imports and re-exports, in their order. In `names`, a name is null
 * for a `*` or a default import.
 */
function statementsOf(code, file) {
  const { staticImports, staticExports } = parseSync(file, code).module;
  const describe = (keyword, { start, end, entries, moduleRequest }) => ({
    keyword,
    start,
    end,
    from: moduleRequest ?? entries[0]?.moduleRequest,
    names: entries.map(({ importName, exportName, localName, isType }) => ({
      name: importName.name,
      as: exportName?.name ?? localName.value,
      isType,
    })),
  });
  // The parser also lists an import among the exports, if the module exports one of its names.
  const reexports = staticExports.filter(({ start }) => code.startsWith('export', start));
  return [
    ...staticImports.map((one) => describe('import', one)),
    ...reexports.map((one) => describe('export', one)),
  ]
    .filter(({ from }) => from?.value.startsWith('.'))
    .sort((one, other) => one.start - other.start);
}
