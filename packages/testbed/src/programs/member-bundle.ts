/** Bundles `seedraft serve` as a program for simulated machines. */
import { readFileSync, realpathSync } from 'node:fs';
import path from 'node:path';
import type { BuildOptions, Plugin } from 'esbuild';
import type { ClusterDefinition } from 'seedraft/programs';
import { bundleProgram, cachedBundle } from '#programs';
import { NODE_STARTED } from '#server/serve/announce';
import { TOP, version } from '#support/installation';

const MAIN = path.join(TOP, 'packages/seedraft/dist/main.js');

/** The files in which `serve` of 0.1.0 and 0.2.0, and of 0.3.0, calls `startNode`. */
const RELEASED_CALLERS = /dist.(verbs.serve|server.serve.converted-settings)\.js$/;

/** Makes the releases up to 0.3.0 announce their node, as later ones do themselves. */
const ANNOUNCE_NODE: Plugin = {
  name: 'shown node',
  setup: (build) => {
    build.onResolve({ filter: /^@?seedraft\/node$/ }, ({ path: node, importer, resolveDir }) =>
      RELEASED_CALLERS.test(importer)
        ? { path: node, namespace: 'shown', pluginData: resolveDir }
        : undefined,
    );
    build.onLoad({ filter: /./, namespace: 'shown' }, ({ path: node, pluginData: resolveDir }) => ({
      resolveDir,
      contents: `
        import { startNode as start } from '${node}';
        export * from '${node}';
        export async function startNode(options) {
          const started = await start(options);
          if (started.ok) process.emit('${NODE_STARTED}', started.node);
          return started;
        }`,
    }));
  },
};

const MANIFEST = /readFileSync\(new URL\('\.\.\/package\.json', import\.meta\.url\), 'utf8'\)/;

/** Replaces the module that reads package.json, since simulated machines do not have that file. */
function installedAs(release: string): Plugin {
  const contents = `export const TOP = '/', version = () => ${JSON.stringify(release)};`;
  return {
    name: `version ${release}`,
    setup: (build) => build.onLoad({ filter: /[/\\]installation\.[jt]s$/ }, () => ({ contents })),
  };
}

/** Leaves out the other commands, and the files of the package, which no simulated machine has. */
function serveOnly(main: string): Plugin {
  return {
    name: 'one command',
    setup: (build) => {
      // 0.1.0 reads its version here.
      build.onLoad({ filter: /[/\\]main\.js$/ }, ({ path: file }) => {
        if (file !== main) return undefined;
        const manifest = () => JSON.stringify('{ "version": "0.1.0" }');
        return { contents: readFileSync(file, 'utf8').replace(MANIFEST, manifest) };
      });
      // It needs the compiler.
      build.onResolve({ filter: /\/(load|traced)-machine(\.[jt]s)?$/ }, ({ path: name }) => ({
        path: name,
        external: true,
      }));
      build.onResolve({ filter: /^\.\/(verbs|commands)\// }, ({ path: name, kind }) =>
        kind !== 'dynamic-import' || /\/serve\./.test(name)
          ? undefined
          : { path: name, external: true },
      );
    },
  };
}

function replaceSdk(file: string): Plugin {
  return {
    name: 'replaced SDK',
    setup: (build) => build.onResolve({ filter: /^@aws-sdk\/client-s3$/ }, () => ({ path: file })),
  };
}

/** Bundles a member. `main` is the entry point of the CLI, compiled or not. */
export async function bundleMember(
  {
    plugins = [],
    additions,
    ...options
  }: BuildOptions & { readonly additions?: ClusterDefinition['additions'] } = {},
  main = MAIN,
): Promise<string> {
  // 0.1.0 refuses variables that it does not know.
  const contents = `
    delete process.env.SEEDRAFT_SIMULATION;
    process.on('${NODE_STARTED}', MACHINE.runs);
    process.argv.push('serve');${additions ? `await import(${JSON.stringify(additions.preload)});` : ''}
    await import(${JSON.stringify(main)});`;
  return await bundleProgram(main, {
    entryPoints: [],
    stdin: { contents, resolveDir: path.dirname(main) },
    external: ['classic-level', 'wasmoon-lua5.1', '@aws-sdk/client-s3'],
    // `#api` recognises a definition by its class. If the simulated machines shared that
    // module, it would have one copy of the class, and the extra files bundled here (`additions`)
    // would have another.
    sharesApi: additions === undefined,
    sharedFrom: path.dirname(main),
    ...options,
    plugins: [
      ...plugins,
      installedAs(version()),
      serveOnly(main),
      ...(additions ? [replaceSdk(additions.s3)] : []),
    ],
  });
}

/**
 * Calls `bundleMember` and caches the result, because bundling takes seconds. Pass only plugins
 * defined in this file.
 */
export function cachedMember(
  additions: ClusterDefinition['additions'],
  main = MAIN,
  plugins: readonly Plugin[] = [],
): Promise<string> {
  const entries = [TOP, main, ...Object.values(additions ?? {})];
  const key = [
    readFileSync(new URL(import.meta.url), 'utf8'),
    version(),
    NODE_STARTED,
    ...plugins.map(({ name }) => name),
    // The bundle names its files by their paths from the working directory.
    ...entries.flatMap((one) => [one, path.relative('.', one)]),
  ];
  return cachedBundle(key, (watching) =>
    bundleMember({ additions, plugins: [...plugins, watching] }, main),
  );
}

/** Bundles the member of an earlier version, whose package is in `folder`. */
export async function bundleEarlierMember(folder: string): Promise<string> {
  const manifest = readFileSync(path.join(folder, 'package.json'), 'utf8');
  const { bin, version: release } = JSON.parse(manifest) as {
    readonly version: string;
    readonly bin?: { readonly seedraft?: string };
  };
  if (bin?.seedraft === undefined) throw new Error('it is not the folder of the package seedraft');
  const main = path.join(folder, path.dirname(bin.seedraft), '../dist/main.js');
  // The folder may be a symbolic link, as under pnpm, and esbuild names files by their real paths.
  return await cachedMember(undefined, realpathSync(main), [ANNOUNCE_NODE, installedAs(release)]);
}
