// Bundles each chunk by itself. A bundler's own code splitting would move modules to other paths.
import path, { posix } from 'node:path';
import { build } from 'rolldown';
import { chunksOf } from './chunks.mjs';
import { graphOf, resolve } from './graph.mjs';
import { specifierOf } from './paths.mjs';

const renamed = (from, to) => (from === to ? from : `${from} as ${to}`);

/**
 * Returns two maps from paths (relative to `root`) to file contents. `code` has the bundled files
 * and their source maps. `facades` has a re-exporting file for each module that went into a chunk.
 */
export async function bundle(root, manifest, modules) {
  const graph = graphOf(manifest, modules);
  const chunks = chunksOf(graph);
  const homes = new Map([...chunks].flatMap(([file, names]) => names.map((name) => [name, file])));
  const namesByFile = new Map([...modules].map(([name, { file }]) => [file, name]));
  const aliases = new Map([...chunks.values()].flatMap((names) => aliasesIn(names, graph)));

  /** Returns code for the file `importer` that exports what a module in a chunk does. */
  const facadeOf = (name, importer) => {
    const list = aliases.get(name).map(([own, alias]) => renamed(alias, own));
    return `export { ${list.join(', ')} } from '${specifierOf(homes.get(name), importer)}';\n`;
  };
  const exportIntoChunk = (name) => {
    const list = aliases.get(name).map(([own, alias]) => renamed(own, alias));
    return `export { ${list.join()} } from ${JSON.stringify(modules.get(name).file)};`;
  };

  const pluginFor = (file) => ({
    name: 'one chunk',
    resolveId(specifier, importer) {
      if (importer === undefined || namesByFile.has(specifier)) return specifier;
      const name = namesByFile.has(importer) && resolve(specifier, namesByFile.get(importer));
      if (!name) return { id: specifier, external: true };
      if (homes.get(name) === file) return modules.get(name).file;
      // The facade is inlined, so that one chunk imports from the other directly.
      return homes.get(name) === name ? { id: specifierOf(name, file), external: true } : name;
    },
    load(id) {
      if (id === file) return chunks.get(file).map(exportIntoChunk).join('\n');
      if (modules.has(id)) return facadeOf(id, file);
      const { code, map } = modules.get(namesByFile.get(id));
      return { code, map, moduleSideEffects: 'no-treeshake' };
    },
  });

  const bundleChunk = async (file) => {
    const { output } = await build({
      cwd: root,
      input: modules.get(file)?.file ?? file,
      plugins: [pluginFor(file)],
      platform: 'neutral',
      tsconfig: false,
      makeAbsoluteExternalsRelative: false,
      optimization: { inlineConst: false },
      checks: { pluginTimings: false },
      write: false,
      output: {
        file: path.join(root, file),
        comments: { jsdoc: false },
        keepNames: true,
        // V8 parses a file faster, and keeps it in half the memory, if it is all ASCII.
        minify: {
          compress: false,
          mangle: false,
          codegen: { removeWhitespace: false, asciiOnly: true },
        },
        // link.mjs adds the comments that name the maps.
        sourcemap: 'hidden',
        sourcemapExcludeSources: true,
      },
    });
    return output.map((one) => [posix.join(file, '..', one.fileName), one.code ?? one.source]);
  };

  const code = await Promise.all([...chunks.keys()].map(bundleChunk));
  const joined = [...homes.keys()].filter((name) => homes.get(name) !== name);
  return {
    code: new Map(code.flat()),
    facades: new Map(joined.map((name) => [name, facadeOf(name, name)])),
  };
}

/** Pairs each export of a chunk's modules with a name that is unique in the chunk. */
function aliasesIn(names, graph) {
  const counts = new Map();
  const withAlias = (own) => {
    const count = counts.get(own) ?? 0;
    counts.set(own, count + 1);
    return [own, count === 0 ? own : `${own}$${count}`];
  };
  return names.map((name) => [name, graph.get(name).exports.map(withAlias)]);
}
