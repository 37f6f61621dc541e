/** Bundles `seedraft serve` as a program for simulated machines. */
import { readFileSync, realpathSync } from 'node:fs';
import path from 'node:path';
import type { BuildOptions, Plugin } from 'esbuild';
import type { ClusterDefinition } from '../../../programs/src/index.ts';
import { bundleProgram, cachedBundle } from '../../../programs/src/index.ts';
import { NODE_STARTED } from '../../../server/src/index.ts';
import { TOP, version } from '../../../support/src/index.ts';
import { isTooOld, OLDEST_RELEASE } from '../../../wire/src/index.ts';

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
    build.onResolve({ filter: /^\.\/commands\// }, ({ path: name, kind }) =>
      kind !== 'dynamic-import' || /\/serve\./.test(name)
        ? undefined
        : { path: name, external: true },
    );
  },
};

const WITHOUT_MACHINE: Plugin = {
  name: 'no machine',
  setup: (build) =>
    build.onResolve({ filter: /\/(load|traced)-machine(\.[jt]s)?$/ }, ({ path: name }) => ({
      path: name,
      external: true,
    })),
};

/**
 * Replacements for modules of `support` in a member that sees the project. `serve` compiles no
 * `--machine`: the file is loaded like that of any program, so a run folder saves it.
 */
const supportModules = (importMachine: string): Readonly<Record<string, string>> => ({
  // The member is not the project's installation of seedraft, and must not look for itself there.
  'package-manager': `export const packageManager = () => ({ runs: 'npx' }), foldersUp = () => [];`,
  // `serve` deletes the folder of `module` afterwards.
  bundle: `export const bundleToImport = async (file) => ({ file, module: '/tmp/seedraft-config/none' });`,
  'repeatable-bundle': `
    ${importMachine}
    import { defaultOf, loading } from './import-bundle.js';
    export async function importRepeatable({ file }) {
      // The settings have been read. This turns off the time limits, which use real time.
      process.env.SEEDRAFT_SIMULATION = '1';
      return () => loading(file, async () => defaultOf(await importMachine(file)));
    }`,
});

const FROM_PROJECT = `
  import * as server from 'seedraft/server';
  const importMachine = (file) => MACHINE.importMachine(file, server);`;

const fromPreload = (preload: string): string => `
  import { importMachine as machineNamed } from ${JSON.stringify(preload)};
  const importMachine = (file) => ({ default: machineNamed(file) });`;

/** `importMachine` is the code that declares a function of that name. */
const withMachine = (importMachine: string): Plugin => ({
  name: 'with a machine',
  setup: (build) => {
    build.onLoad({ filter: /[/\\]support[/\\](dist|src)[/\\][\w-]+\.[jt]s$/ }, (file) => {
      const contents = supportModules(importMachine)[path.parse(file.path).name];
      return contents === undefined ? undefined : { contents };
    });
    build.onResolve({ filter: /^esbuild$/ }, () => ({ path: 'esbuild', namespace: 'unused' }));
    build.onLoad({ filter: /./, namespace: 'unused' }, () => ({
      contents: 'export const stop = () => {};',
    }));
  },
});

interface MemberVariant {
  readonly additions?: ClusterDefinition['additions'];
  /** Whether it can serve a state machine of the project. */
  readonly loadsMachine?: boolean;
}

function replaceSdk(file: string): Plugin {
  return {
    name: 'replaced SDK',
    setup: (build) => build.onResolve({ filter: /^@aws-sdk\/client-s3$/ }, () => ({ path: file })),
  };
}

/** Bundles a member. `main` is the entry point of the CLI, compiled or not. */
export async function bundleMember(
  { plugins = [], additions, loadsMachine = false, ...options }: BuildOptions & MemberVariant = {},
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
    // module, it would have one copy of the class, and the member's definition would have
    // another.
    sharesApi: additions === undefined && !loadsMachine,
    sharedFrom: path.dirname(main),
    ...options,
    plugins: [
      ...(additions
        ? [withMachine(fromPreload(additions.preload)), replaceSdk(additions.s3)]
        : [loadsMachine ? withMachine(FROM_PROJECT) : WITHOUT_MACHINE]),
      ...plugins,
      installedAs(version()),
      SERVE_ONLY,
    ],
  });
}

/**
 * Calls `bundleMember` and caches the result, because bundling takes seconds. Pass only plugins
 * defined in this file.
 */
export function cachedMember(
  variant: MemberVariant,
  main = MAIN,
  plugins: readonly Plugin[] = [],
): Promise<string> {
  const entries = [TOP, main, ...Object.values(variant.additions ?? {})];
  const key = [
    readFileSync(new URL(import.meta.url), 'utf8'),
    version(),
    NODE_STARTED,
    String(variant.loadsMachine),
    ...plugins.map(({ name }) => name),
    // The bundle names its files by their paths from the working directory.
    ...entries.flatMap((one) => [one, path.relative('.', one)]),
  ];
  return cachedBundle(key, (watching) =>
    bundleMember({ ...variant, plugins: [...plugins, watching] }, main),
  );
}

/** Bundles the member of an earlier version, whose package is in `folder`. */
export async function bundleEarlierMember(folder: string, loadsMachine: boolean): Promise<string> {
  const manifest = readFileSync(path.join(folder, 'package.json'), 'utf8');
  const { bin, version: release } = JSON.parse(manifest) as {
    readonly version: string;
    readonly bin?: { readonly seedraft?: string };
  };
  if (bin?.seedraft === undefined) throw new Error('it is not the folder of the package seedraft');
  if (isTooOld(release))
    throw new Error(
      `it has version ${release}, and only ${OLDEST_RELEASE} or later can run beside this version`,
    );
  const main = path.join(folder, path.dirname(bin.seedraft), '../dist/main.js');
  // The folder may be a symbolic link, as under pnpm, and esbuild names files by their real paths.
  return await cachedMember({ loadsMachine }, realpathSync(main), [installedAs(release)]);
}
