// Links the modules that tsc has written into each package's `dist`, which runs and ships. Node
// spends longer on finding and linking a small module than on compiling it.
//
// Every module keeps a file at its own path. If its code went into a chunk, that file is a facade
// that re-exports it, so a process has one copy of the module however it is imported.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { bundle } from './bundle.mjs';
import { importRewriter } from './imports.mjs';
import { builtFile, compiledFile, filesMatching, sourceFiles, TSC_OUTPUT } from './paths.mjs';
import { shippedDeclarations, shippedModules } from './shipped.mjs';

const STAMP = `${TSC_OUTPUT}/linked`;
/** Lists the modules of the package. support/src/build-identity.ts hashes them. */
const SHIPPED = 'packages/seedraft/dist/modules.json';
const LINKED = '{sim,packages/*}/dist/**/{*.js,*.js.map,*.d.ts,.npmignore,modules.json}';
const MAP_COMMENT = /\/\/# sourceMappingURL=\S+\n$/;

const textOf = (file) => (existsSync(file) ? readFileSync(file, 'utf8') : undefined);

/**
 * Links the checkout at `root`, unless nothing has changed since the last time. The package has no
 * source maps, so with `isForPackage` no file names one.
 */
export async function link(root, { isForPackage = false } = {}) {
  const read = (name) => textOf(path.join(root, name));
  const manifest = JSON.parse(read('package.json'));
  // The list comes from the sources, since tsc does not delete the output of a removed file.
  const modules = new Map(
    sourceFiles(root).map((source) => [builtFile(source), moduleOf(root, source)]),
  );

  const inputs = createHash('sha256').update(JSON.stringify(manifest));
  for (const tool of filesMatching(import.meta.dirname, '*'))
    inputs.update(textOf(path.join(import.meta.dirname, tool)));
  for (const [name, { code, map, declaration }] of modules)
    inputs.update(name).update(code).update(map).update(declaration);
  const linked = () => filesMatching(root, LINKED);
  const stamp = (forPackage) =>
    `${inputs.copy().update(linked().join()).digest('hex')} ${forPackage}`;
  const last = read(STAMP);
  if (last === stamp(isForPackage)) return;

  rmSync(path.join(root, STAMP), { force: true });
  const files =
    last === stamp(!isForPackage)
      ? new Map(linked().map((name) => [name, read(name)]))
      : await linkedFiles(root, manifest, modules);
  for (const [name, text] of files) {
    const hasComment = !isForPackage && files.has(`${name}.map`);
    const comment = hasComment ? `//# sourceMappingURL=${path.basename(name)}.map\n` : '';
    replaceFile(path.join(root, name), text.replace(MAP_COMMENT, '') + comment);
  }
  for (const name of linked()) if (!files.has(name)) rmSync(path.join(root, name), { force: true });
  writeFileSync(path.join(root, STAMP), stamp(isForPackage));
}

/** Copies the compiled programs of `test` to `test/dist`, where they import the linked package. */
export function linkTestPrograms(root) {
  const rewrite = importRewriter(root);
  for (const name of filesMatching(path.join(root, TSC_OUTPUT), 'test/**/*.js')) {
    const source = name.replace(/js$/, 'ts');
    if (!existsSync(path.join(root, source))) continue;
    const code = textOf(path.join(root, compiledFile(source))).replace(MAP_COMMENT, '');
    replaceFile(path.join(root, builtFile(source)), rewrite(code, source));
  }
}

function moduleOf(root, source) {
  const file = path.join(root, compiledFile(source));
  const read = (name) => readFileSync(name, 'utf8').replaceAll('\r\n', '\n');
  const declaration = read(file.replace(/js$/, 'd.ts'));
  return { source, file, code: read(file), map: read(`${file}.map`), declaration };
}

/** Returns the contents of all `dist` folders, by path. */
async function linkedFiles(root, manifest, compiled) {
  const rewrite = importRewriter(root);
  const modules = new Map(
    compiled
      .entries()
      .map(([name, one]) => [name, { ...one, code: rewrite(one.code, one.source) }]),
  );
  const { code, facades } = await bundle(root, manifest, modules);
  const shipped = shippedModules(manifest, code, facades);
  const declarations = shippedDeclarations(manifest, (name) => {
    const module = modules.get(name);
    return module && rewrite(module.declaration, module.source, { isDeclaration: true });
  });
  const all = [...code.keys(), ...facades.keys()].filter((name) => name.endsWith('.js'));
  return new Map([
    ...code,
    ...facades,
    ...declarations,
    ...ignoreFiles(new Set(all).difference(new Set(shipped))),
    [SHIPPED, `${JSON.stringify(shipped, null, 2)}\n`],
  ]);
}

/**
 * Returns one .npmignore for each folder. A single long one would be slow, because npm matches each
 * of its lines against every file below it.
 */
function ignoreFiles(names) {
  return Map.groupBy(names, (name) => `${path.posix.dirname(name)}/.npmignore`)
    .entries()
    .map(([list, inside]) => [list, inside.map((name) => `/${path.basename(name)}\n`).join('')]);
}

/** The file is replaced atomically, since a running test may be reading it. */
function replaceFile(file, text) {
  if (textOf(file) === text) return;
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(`${file}.${process.pid}`, text);
  renameSync(`${file}.${process.pid}`, file);
}
