// Reads what each compiled module imports and exports.
import { posix } from 'node:path';
import { parseSync } from 'rolldown/utils';
import { listedModules } from './paths.mjs';

/** Returns the path of an imported module, or undefined if the import stays as it is. */
export const resolve = (specifier, importer) =>
  specifier.startsWith('.') ? posix.join(importer, '..', specifier) : undefined;

/**
 * Returns `{ imports, exports, usesImportMeta, isEntry }` for each module. An entry is exported by
 * the package, shared, imported dynamically, or not imported at all, like the main file of a thread.
 */
export function graphOf(manifest, modules) {
  const entries = new Set(listedModules(manifest));
  const parsed = new Map();
  for (const [name, { code }] of modules) {
    const { staticImports, staticExports, dynamicImports, importMetas } = parseSync(
      name,
      code,
    ).module;
    for (const {
      moduleRequest: { start, end },
    } of dynamicImports)
      entries.add(resolve(code.slice(start + 1, end - 1), name));

    const exported = staticExports.flatMap((one) => one.entries);
    const imports = [...staticImports, ...exported]
      .flatMap(({ moduleRequest }) => moduleRequest ?? [])
      .sort((one, other) => one.start - other.start)
      .flatMap(({ value }) => resolve(value, name) ?? []);
    parsed.set(name, {
      imports: [...new Set(imports)],
      exported,
      usesImportMeta: importMetas.length > 0,
    });
  }

  const exportsOf = (name) =>
    parsed.get(name).exported.flatMap(({ exportName, moduleRequest }) => {
      if (exportName.kind !== 'None') return exportName.name ?? 'default';
      const source = resolve(moduleRequest.value, name);
      if (source === undefined)
        throw new Error(`${name} has export * from '${moduleRequest.value}'. List the names.`);
      return exportsOf(source).filter((one) => one !== 'default');
    });

  const imported = new Set([...parsed.values()].flatMap((one) => one.imports));
  return new Map(
    [...parsed].map(([name, { imports, usesImportMeta }]) => {
      const isEntry = entries.has(name) || !imported.has(name);
      return [name, { imports, exports: [...new Set(exportsOf(name))], usesImportMeta, isEntry }];
    }),
  );
}
