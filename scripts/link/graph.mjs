// Reads what each compiled module imports and exports.
import { posix } from 'node:path';
import { imports } from 'resolve.exports';
import { parseSync } from 'rolldown/utils';

/**
 * Returns the path of an imported module, or undefined if the import stays as it is. That includes
 * the manifest's `sharedImports`, since simulated machines share modules by these names, and an
 * import that leads bundlers to another file than Node.
 */
export function resolve(manifest, specifier, importer) {
  if (manifest.sharedImports?.includes(specifier)) return undefined;
  if (manifest.imports[specifier]?.module !== undefined) return undefined;
  if (specifier.startsWith('#')) return posix.normalize(imports(manifest, specifier)[0]);
  return specifier.startsWith('.') ? posix.join(importer, '..', specifier) : undefined;
}

/**
 * Returns `{ imports, exports, usesImportMeta, isEntry }` for each module. An entry is exported by
 * the package, shared, imported dynamically, or not imported at all, like the main file of a thread.
 */
export function graphOf(manifest, modules) {
  const shared = (manifest.sharedImports ?? []).map((name) => manifest.imports[name]);
  const targets = [...Object.values(manifest.exports), ...shared];
  const entries = new Set(targets.map((one) => one.default?.slice(2)));
  const parsed = new Map();
  for (const [name, { code }] of modules) {
    const { staticImports, staticExports, dynamicImports, importMetas } = parseSync(
      name,
      code,
    ).module;
    for (const {
      moduleRequest: { start, end },
    } of dynamicImports)
      entries.add(resolve(manifest, code.slice(start + 1, end - 1), name));

    const exported = staticExports.flatMap((one) => one.entries);
    const imports = [...staticImports, ...exported]
      .flatMap(({ moduleRequest }) => moduleRequest ?? [])
      .sort((one, other) => one.start - other.start)
      .flatMap(({ value }) => resolve(manifest, value, name) ?? []);
    parsed.set(name, {
      imports: [...new Set(imports)],
      exported,
      usesImportMeta: importMetas.length > 0,
    });
  }

  const exportsOf = (name) =>
    parsed.get(name).exported.flatMap(({ exportName, moduleRequest }) => {
      if (exportName.kind !== 'None') return exportName.name ?? 'default';
      const source = resolve(manifest, moduleRequest.value, name);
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
