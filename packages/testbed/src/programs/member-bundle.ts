/** Bundles `seedraft serve` as a program for simulated machines. */
import { readFileSync, realpathSync } from 'node:fs';
import path from 'node:path';
import type { BuildOptions, Plugin } from 'esbuild';
import type { ClusterDefinition } from 'seedraft/programs';
import { bundleProgram, cachedBundle } from '#programs';
import { NODE_STARTED } from '#server/serve/announce';
import { TOP, version } from '#support/installation';

const MAIN = path.join(TOP, 'packages/seedraft/dist/main.js');

/** Replaces the module that reads package.json, since simulated machines do not have that file. */
function installedAs(release: string): Plugin {
  const contents = `export const TOP = '/', version = () => ${JSON.stringify(release)};`;
  return {
    name: `version ${release}`,
    setup: (build) => build.onLoad({ filter: /[/\\]installation\.[jt]s$/ }, () => ({ contents })),
  };
}

/** Leaves out the other commands, and the files of the package, which no simulated machine has. */
const SERVE_ONLY: Plugin = {
  name: 'one command',
  setup: (build) => {
    // It needs the compiler.
    build.onResolve({ filter: /\/(load|traced)-machine(\.[jt]s)?$/ }, ({ path: name }) => ({
      path: name,
      external: true,
    }));
    build.onResolve({ filter: /^\.\/commands\// }, ({ path: name, kind }) =>
      kind !== 'dynamic-import' || /\/serve\./.test(name)
        ? undefined
        : { path: name, external: true },
    );
  },
};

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
  // `serve` would take the simulator's variable for a misspelt setting.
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
      SERVE_ONLY,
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
  if (/^0\.[0-8]\./.test(release))
    throw new Error(
      `it has version ${release}, and only 0.9.0 or later can run beside this version`,
    );
  const main = path.join(folder, path.dirname(bin.seedraft), '../dist/main.js');
  // The folder may be a symbolic link, as under pnpm, and esbuild names files by their real paths.
  return await cachedMember(undefined, realpathSync(main), [installedAs(release)]);
}
