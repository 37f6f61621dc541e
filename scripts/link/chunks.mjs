// Decides which modules are joined into one file.
import { posix } from 'node:path';

/** These modules keep their code in their own file, because other code looks for it there. */
const OWN_FILE = [
  // code-cache.ts hashes the files that make cached code.
  /^packages\/programs\/dist\/loader\//,
  // member-bundle.ts replaces these in a simulated member, or imports them from a replacement.
  /^packages\/support\/dist\/((import-|repeatable-)?bundle|package-manager)\.js$/,
  // stop-reason.ts skips its frames in a stack.
  /^sim\/dist\/time\/host\.js$/,
];

/** No chunk crosses the border of these, because frames in a stack are recognised by their path. */
const FOLDERS = [
  // node/src/runtime/user-code.ts
  /^packages\/machine\/dist\/tables\/(evaluation|effects|callers)\b/,
  // programs/src/loader/stack-traces.ts
  /^packages\/programs\/dist\/shims\//,
  /^packages\/programs\/dist\/kernel\//,
];

/**
 * Many entries use much of these packages, and each a different part. An entry that needs a tenth of
 * one loads all of it, or else it would fall into many small chunks.
 */
const LOADED_WHOLE = [
  'sim/dist/index.js',
  'packages/check/dist/index.js',
  'packages/machine/dist/index.js',
];

const packageOf = (name) => name.split('/dist/')[0];

/**
 * Returns the modules of each file, by its path.
 *
 * The modules of a chunk belong to one package and are reached by the same entries, so no import
 * loads more code than it would without chunks, apart from LOADED_WHOLE.
 */
export function chunksOf(graph) {
  const entries = entriesReaching(graph);
  const groupOf = (name) => `${packageOf(name)} ${entries.get(name)}`;
  const partOf = (name) => {
    const { isEntry, usesImportMeta } = graph.get(name);
    const staysAlone = isEntry || usesImportMeta || OWN_FILE.some((one) => one.test(name));
    return staysAlone ? name : FOLDERS.findIndex((one) => one.test(name));
  };

  // A module is a level above those that it imports from another part of its group. Chunks then
  // form no cycle, in which a module could run before one that it imports.
  const levels = new Map();
  const levelOf = (name, importers = []) => {
    if (levels.has(name)) return levels.get(name);
    if (importers.includes(name))
      throw new Error(`these imports form a cycle: ${[...importers, name].join(' > ')}`);
    const below = graph
      .get(name)
      .imports.filter((one) => groupOf(one) === groupOf(name))
      .map((one) => levelOf(one, [...importers, name]) + (partOf(one) === partOf(name) ? 0 : 1));
    return levels.set(name, Math.max(0, ...below)).get(name);
  };
  for (const name of graph.keys()) levelOf(name);

  const chunks = new Map();
  for (const [name, level] of levels) {
    const key = `${groupOf(name)} ${partOf(name)} ${level}`;
    chunks.set(key, [...(chunks.get(key) ?? []), name]);
  }
  const files = new Map();
  for (const names of [...chunks.values()].sort((one, other) => other.length - one.length)) {
    const stem = stemOf(names, graph);
    let file = names.length === 1 ? names[0] : `${stem}.chunk.js`;
    for (let count = 2; files.has(file); count += 1) file = `${stem}-${count}.chunk.js`;
    files.set(file, names);
  }
  return files;
}

/**
 * Users read the names of chunks in stack traces. A chunk is named after its last module if that
 * imports all the others, and otherwise after the folder or package that holds them all.
 */
function stemOf(names, graph) {
  const last = names.at(-1);
  const imported = new Set(names.flatMap((name) => graph.get(name).imports));
  let folder = posix.dirname(last);
  while (!names.every((name) => name.startsWith(`${folder}/`))) folder = posix.dirname(folder);
  const stem = `${folder}/${posix.basename(folder.replace(/\/dist$/, ''))}`;

  const staysInside = FOLDERS.every((one) => one.test(stem) === one.test(last));
  const hasSeveralRoots = names.some((name) => name !== last && !imported.has(name));
  return hasSeveralRoots && staysInside ? stem : last.replace(/\.js$/, '');
}

/** Returns, for each module, a text that lists the entries whose static imports lead to it. */
function entriesReaching(graph) {
  const reachedFrom = (...starts) => {
    const reached = new Set(starts);
    for (const name of reached) for (const one of graph.get(name).imports) reached.add(one);
    return reached;
  };
  const wholes = LOADED_WHOLE.filter((index) => graph.has(index)).map((index) => ({
    index,
    modules: new Set(
      reachedFrom(index)
        .values()
        .filter((name) => packageOf(name) === packageOf(index)),
    ),
  }));

  const entries = new Map();
  for (const [at, [entry, { isEntry }]] of [...graph].entries()) {
    if (!isEntry) continue;
    const needed = reachedFrom(entry);
    const taken = wholes.filter(
      ({ modules }) => needed.intersection(modules).size > modules.size / 10,
    );
    for (const name of reachedFrom(entry, ...taken.map(({ index }) => index)))
      entries.set(name, `${entries.get(name) ?? ''},${at}`);
  }
  return entries;
}
