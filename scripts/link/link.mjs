// Links the modules that tsc wrote to each package's `dist/tsc` into the files of `dist`, which run
// and ship. Node spends longer on finding and linking a small module than on compiling it.
//
// Every module keeps a file at its own path. If its code went into a chunk, that file is a facade
// that re-exports it, so a process has one copy of the module however it is imported.
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { shippedDeclarations, shippedModules } from './shipped.mjs';

const STAMP = 'packages/seedraft/dist/tsc/linked';
/** Lists the modules of the package. support/src/build-identity.ts hashes them. */
const SHIPPED = 'packages/seedraft/dist/modules.json';
const MAP_COMMENT = /\/\/# sourceMappingURL=\S+\n$/;

const withSlashes = (file) => file.replaceAll(path.sep, '/');
const filesIn = (folder) => readdirSync(folder, { recursive: true }).map(withSlashes).sort();
const textOf = (file) => (existsSync(file) ? readFileSync(file, 'utf8') : undefined);

/**
 * Links the checkout at `root`, unless nothing has changed since the last time. The package has no
 * source maps, so with `isForPackage` no file names one.
 */
export async function link(root, { isForPackage = false } = {}) {
  const manifest = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
  const folders = manifest.files.filter((name) => /^[a-z/]+\/dist$/.test(name));
  await linkModules(root, manifest, folders, isForPackage);
  writeIgnoreFiles(root, manifest, folders);
}

async function linkModules(root, manifest, folders, isForPackage) {
  const modules = new Map(folders.flatMap((folder) => modulesIn(root, folder)));
  const linked = () =>
    folders.flatMap((folder) =>
      builtFilesIn(path.join(root, folder))
        .filter((name) => /\.js(\.map)?$/.test(name) || `${folder}/${name}` === SHIPPED)
        .map((name) => `${folder}/${name}`),
    );

  const inputs = createHash('sha256').update(JSON.stringify(manifest));
  for (const tool of filesIn(new URL('.', import.meta.url)))
    inputs.update(textOf(new URL(tool, import.meta.url)));
  for (const [name, { code, map }] of modules) inputs.update(name).update(code).update(map);
  const stamp = (forPackage) =>
    `${inputs.copy().update(linked().join()).digest('hex')} ${forPackage}`;
  const last = textOf(path.join(root, STAMP));
  if (last === stamp(isForPackage)) return;

  rmSync(path.join(root, STAMP), { force: true });
  const files =
    last === stamp(!isForPackage)
      ? new Map(linked().map((name) => [name, textOf(path.join(root, name))]))
      : await bundled(root, manifest, modules);
  for (const [name, text] of files) {
    const hasComment = !isForPackage && files.has(`${name}.map`);
    const comment = hasComment ? `//# sourceMappingURL=${path.basename(name)}.map\n` : '';
    replaceFile(path.join(root, name), text.replace(MAP_COMMENT, '') + comment);
  }
  for (const name of linked()) if (!files.has(name)) rmSync(path.join(root, name), { force: true });
  writeFileSync(path.join(root, STAMP), stamp(isForPackage));
}

async function bundled(root, manifest, modules) {
  const { code, facades } = await (await import('./bundle.mjs')).bundle(root, manifest, modules);
  const shipped = JSON.stringify(shippedModules(manifest, code, facades), null, 2);
  return new Map([...code, ...facades, [SHIPPED, `${shipped}\n`]]);
}

/** Runs even if linking is skipped, since a change to types alone can change which files ship. */
function writeIgnoreFiles(root, manifest, folders) {
  const read = (name) => textOf(path.join(root, name));
  const shipped = new Set([...JSON.parse(read(SHIPPED)), ...shippedDeclarations(manifest, read)]);
  // Write one .npmignore per folder. A single long one would be slow, because npm matches each of
  // its lines against every file below it.
  const lists = new Map();
  for (const folder of folders) {
    for (const name of builtFilesIn(path.join(root, folder))) {
      if (!/\.(js|d\.ts)$/.test(name)) continue;
      const list = path.join(root, folder, name, '../.npmignore');
      const line = shipped.has(`${folder}/${name}`) ? '' : `/${path.basename(name)}\n`;
      lists.set(list, (lists.get(list) ?? '') + line);
    }
  }
  for (const [list, text] of lists) replaceFile(list, text);
}

/**
 * Lists the files in `dist`. To save time it skips `dist/tsc`, which is large and never shipped.
 */
function builtFilesIn(dist) {
  return readdirSync(dist, { withFileTypes: true })
    .filter(({ name }) => name !== 'tsc')
    .flatMap((entry) =>
      entry.isDirectory()
        ? filesIn(path.join(dist, entry.name)).map((name) => `${entry.name}/${name}`)
        : entry.name,
    )
    .sort();
}

/** The list comes from the sources, since tsc does not delete the output of a removed file. */
function modulesIn(root, folder) {
  return filesIn(path.join(root, folder, '../src'))
    .filter((name) => /(?<!\.d)\.ts$/.test(name))
    .map((source) => {
      const name = `${folder}/${source.replace(/ts$/, 'js')}`;
      const file = path.join(root, name.replace('/dist/', '/dist/tsc/'));
      const code = readFileSync(file, 'utf8').replaceAll('\r\n', '\n');
      return [name, { file, code, map: readFileSync(`${file}.map`, 'utf8') }];
    });
}

/** The file is replaced atomically, since a running test may be reading it. */
function replaceFile(file, text) {
  if (textOf(file) === text) return;
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(`${file}.${process.pid}`, text);
  renameSync(`${file}.${process.pid}`, file);
}
