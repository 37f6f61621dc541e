/**
 * Bundles a config with esbuild into one self-contained module, which every worker loads. Its hash
 * identifies the state machine, workload and model of a run, and does not depend on where files or
 * seedraft are located.
 *
 * A bundle in a run folder can be used as a config too. It keeps its hash, and is never bundled
 * again.
 */

import { createHash } from 'node:crypto';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import type { BuildOptions, Message, Plugin } from 'esbuild';
import type { Plan } from '../../../sim/src/index.ts';
import { cutsIn, enumFaultInBundle, withPortableNames } from '../../programs/src/index.ts';
import { addonPackages } from './addon-packages.ts';
import { buildError } from './build-error.ts';
import { UsageError } from './exit-codes.ts';
import { readText } from './read-text.ts';
import { savedMapBeside, savedMapOf, withSavedMap } from './saved-map.ts';
import type { SecretFiles } from './secrets/learn.ts';
import { shownPath } from './shell.ts';

export interface Bundle {
  /** The config's path, as shown to the user. */
  readonly file: string;
  /** The bundled code, the same on every machine. Imports of seedraft are unchanged. */
  readonly text: string;
  /** The source map of the text (saved-map.ts). */
  readonly map?: string | undefined;
  /** The first 16 hex digits of the text's SHA-256. */
  readonly hash: string;
  /**
   * A file with the same code, whose imports lead to the modules of this program, with a source
   * map. Deleted when the process ends.
   */
  readonly module: string;
  /** Set for programs. Its methods do not reach other threads. */
  readonly attachments?: Attachments;
}

export interface Attached {
  /** Further files for the run folder of a plan, by name. */
  readonly files: Readonly<Record<string, Uint8Array>>;
  /** The files with secrets that programs have read, which `files` leaves out. */
  readonly secretFiles: SecretFiles;
}

/** What a run of programs needs besides the config. */
export interface Attachments {
  of(plan: Plan): Attached;
  /**
   * From now on programs see the files that a run folder has saved. If the project has another
   * version of one, this returns its name instead.
   */
  useSavedFiles(runFolder: string): string | null;
  /** From now on this plan runs with these recorded replies instead of real servers. */
  useReplies(plan: Plan, replies: Uint8Array): void;
  /** Sets real servers up, before workers would each do so. Throws UsageError. */
  prepareServers(): void;
}

/** First line of a saved bundle. */
const HEADER = '// A seedraft.config as it was bundled for a run; its hash is in run.json.';

/** Bundles a config. Throws UsageError with the file, line and column of compile errors. */
export async function bundleConfig(file: string, plugins: readonly Plugin[] = []): Promise<Bundle> {
  const source = readText(file, { name: `--config ${file}` });
  const { text, map } = source.startsWith(HEADER)
    ? { text: source.replaceAll('\r\n', '\n'), map: savedMapBeside(file) }
    : await bundleToSave(file, plugins);

  const hash = createHash('sha256').update(text).digest('hex').slice(0, 16);
  return { ...(await bundleToImport(file, '--config', plugins)), text, map, hash };
}

async function bundleToSave(file: string, plugins: readonly Plugin[]): Promise<Built> {
  const { text, map } = await build(file, {
    plugins: [
      ...plugins,
      projectFiles(false),
      externalSeedraft((name) => name),
      addonPackages(false),
    ],
    minifyWhitespace: true,
    sourcemap: 'external',
    sourcesContent: false,
    outdir: '.',
  });
  const header = `${HEADER}\n`;
  return { text: header + withPortableNames(text), map: savedMapOf(map!, header, cutsIn(text)) };
}

/** Like `bundleConfig`, for code that is only imported, and never saved with a run. */
export async function bundleToImport(
  file: string,
  flag = '--config',
  plugins: readonly Plugin[] = [],
): Promise<Pick<Bundle, 'file' | 'module'>> {
  // If the file cannot be read, this error names the flag, unlike that of esbuild.
  readText(file, { name: `${flag} ${file}` });
  const module = path.join(temporaryFolder(), 'seedraft.config.mjs');
  writeFileSync(module, await bundleModule(file, module, plugins));
  return { file: shownPath(file), module };
}

/** Returns the text of `Bundle.module`, for a file at the path `module`. Throws UsageError. */
export async function bundleModule(
  file: string,
  module: string,
  plugins: readonly Plugin[] = [],
): Promise<string> {
  const { text } = await build(file, {
    // `@seedraft/core` is the same as `seedraft/core`.
    plugins: [
      ...plugins,
      projectFiles(true),
      externalSeedraft((name) => import.meta.resolve(name.replace(/^@/, ''))),
      addonPackages(true),
    ],
    define: Object.fromEntries(LOCATION_VARIABLES.map((name) => [name, variableOf(name)])),
    banner: { js: `const ${RESOLVE} = import.meta.resolve;` },
    sourcemap: 'inline',
    outfile: module,
  });
  return text;
}

/** Removed when the process ends. */
const temporary: string[] = [];

/** Creates a folder for the module: stack traces are source-mapped only for code in a file. */
function temporaryFolder(): string {
  if (temporary.length === 0) {
    process.once('exit', () => {
      for (const folder of temporary) rmSync(folder, { recursive: true, force: true });
    });
  }
  // Paths in the source map are relative to the real folder, and that of macOS is behind a link.
  const folder = realpathSync(mkdtempSync(path.join(tmpdir(), 'seedraft-config-')));
  temporary.push(folder);
  return folder;
}

/**
 * CommonJS code in the bundle needs a `require` for modules of Node, which ES modules do not have.
 */
const requireFrom = (name: string, location: string): string =>
  `import { createRequire as ${name} } from 'node:module'; const require = ${name}(${location});`;

type Built = Pick<Bundle, 'text' | 'map'>;

async function build(file: string, options: BuildOptions): Promise<Built> {
  const built = await buildAsIs(file, options);
  const found = enumFaultInBundle(built.text);
  if (found !== null) {
    const source = path.resolve(path.dirname(file), found.file);
    throw new UsageError(`${shownPath(source)}: ${found.fault}`);
  }
  if (!built.text.includes('Dynamic require of')) return built;
  // The names differ, since a saved bundle is bundled again when it is loaded.
  const definition = options.outfile
    ? requireFrom('seedraft_requireFrom', JSON.stringify(path.resolve(file)))
    : requireFrom('requireFrom', 'import.meta.url');
  const js = definition + (options.banner?.js ?? '');
  return await buildAsIs(file, { ...options, banner: { js } });
}

/** Some systems save files with upper-case extensions. */
const UPPER_CASE_LOADERS = { '.TS': 'ts', '.MTS': 'ts', '.JS': 'js', '.MJS': 'js' } as const;

async function buildAsIs(file: string, options: BuildOptions): Promise<Built> {
  const esbuild = await import('esbuild');
  try {
    const { outputFiles = [] } = await esbuild.build({
      entryPoints: [path.resolve(file)],
      absWorkingDir: path.dirname(path.resolve(file)),
      bundle: true,
      write: false,
      format: 'esm',
      platform: 'node',
      target: 'node26',
      // The hash of an index function's bundled source is stored. The stored ones are of code
      // without `using`, and with another text an unchanged function would count as edited.
      supported: { using: false },
      conditions: ['module', ...conditionsOfNode()],
      legalComments: 'none',
      logLevel: 'silent',
      loader: UPPER_CASE_LOADERS,
      ...options,
    });
    const isMap = ({ path: name }: { readonly path: string }): boolean => name.endsWith('.map');
    const text = outputFiles.find((one) => !isMap(one))?.text ?? '';
    return { text, map: outputFiles.find(isMap)?.text };
  } catch (error) {
    const { errors } = error as { errors?: readonly Message[] };
    if (errors === undefined) throw error;
    throw buildError(errors.map(withOwnColumn), file);
  }
}

/**
 * Returns the export conditions that Node was started with: `NODE_OPTIONS=--conditions=source`.
 */
function conditionsOfNode(): string[] {
  const options = [process.env.NODE_OPTIONS, ...process.execArgv].join(' ');
  return [...options.matchAll(/(?:--conditions|-C)[ =]"?([^\s"]+)/g)].map(([, name]) => name!);
}

/** Code uses these to find files beside it. In a bundle they would refer to the bundle. */
const LOCATION_VARIABLES = ['import.meta', '__filename', '__dirname'] as const;
/** The bundle's own `import.meta.resolve`, for names that are not paths. */
const RESOLVE = 'seedraft_resolve';
const variableOf = (location: string): string => `seedraft_${location.replaceAll('.', '_')}`;

/**
 * Loads files with `readText`, since esbuild silently replaces invalid UTF-8. With `isPlaced`, code
 * finds its neighbouring files and native modules at their paths on this machine.
 */
function projectFiles(keepsPaths: boolean): Plugin {
  return {
    name: 'files of the project',
    setup(build) {
      build.onResolve({ filter: /^\.{1,2}\/.*\.node$/ }, ({ path: name, resolveDir }) => ({
        path: keepsPaths ? path.resolve(resolveDir, name) : name,
        external: true,
      }));
      const filter = /\.([cm]?[jt]sx?|json|txt)$/;
      build.onLoad({ filter, namespace: 'file' }, ({ path: file }) => {
        const isDependency = file.includes(`${path.sep}node_modules${path.sep}`);
        if (isDependency && !keepsPaths) return null;
        let text = readText(file, { name: shownPath(file), isLenient: isDependency });
        if (text.startsWith(HEADER))
          text = withSavedMap(text.replaceAll('\r\n', '\n'), savedMapBeside(file));
        return {
          contents: keepsPaths ? withLocationVariables(file, text) : text,
          loader: 'default',
        };
      });
    },
  };
}

/** Defines the location variables that a file uses, on its first line to keep line numbers. */
function withLocationVariables(file: string, text: string): string {
  if (!/\.[cm]?[jt]sx?$/.test(file)) return text;
  const [url, filename, dirname] = [pathToFileURL(file).href, file, path.dirname(file)].map((one) =>
    JSON.stringify(one),
  );
  const resolve = `(name) => ${RESOLVE}(name.startsWith('.') ? new URL(name, ${url}).href : name)`;
  const meta = `{ url: ${url}, filename: ${filename}, dirname: ${dirname}, resolve: ${resolve} }`;
  const values = [meta, filename, dirname];
  const used = LOCATION_VARIABLES.flatMap((name, at) =>
    text.includes(name) ? [`var ${variableOf(name)} = ${values[at]};`] : [],
  );
  const definitions = used.length > 0 ? used.join('') + END_OF_DEFINITIONS : '';
  return definitions + text.replace(/^#!/, '//');
}

const END_OF_DEFINITIONS = '/*seedraft*/';

/** Subtracts those definitions from the column of an error, which esbuild counts in bytes. */
function withOwnColumn(error: Message): Message {
  const { location } = error;
  const [definitions, rest] = location?.lineText.split(END_OF_DEFINITIONS) ?? [];
  if (location === null || rest === undefined) return error;
  const column = location.column - Buffer.byteLength(definitions + END_OF_DEFINITIONS);
  return { ...error, location: { ...location, column } };
}

const REQUIRED = 'required';

/** Makes imports of seedraft refer to this program, so that a process has only one copy. */
function externalSeedraft(pathOf: (name: string) => string): Plugin {
  return {
    name: 'seedraft outside',
    setup(build) {
      const filter = /^(seedraft|@seedraft\/[a-z]+)(\/|$)/;
      build.onResolve({ filter }, ({ path: name, kind }) => {
        // A `require` needs a module inside the bundle, which then imports the real one.
        if (kind === 'require-call') return { path: name, namespace: REQUIRED };
        try {
          return { path: pathOf(name), external: true };
        } catch {
          return { errors: [{ text: `seedraft has no ${name}` }] };
        }
      });
      build.onLoad({ filter, namespace: REQUIRED }, ({ path: name }) => ({
        contents: `export * from ${JSON.stringify(name)};`,
      }));
    },
  };
}
