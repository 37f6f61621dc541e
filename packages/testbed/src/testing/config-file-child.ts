/** The child process of config-file.ts. It looks for the config among a test's imports. */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { build, type Plugin } from 'esbuild';
import { whose } from '../../../basics/src/index.ts';
import type { SearchResult, Wanted } from './config-file.ts';

const ANSWER = 3;
/** Loading a file runs it, so only those are tried that look like a config or a definition. */
const SIGNS = [/\bdefault\b|module\.exports/, /seedraft|\bmachine\b|\bprotocol\b/];

/**
 * Follows only the user's code, including the packages of a workspace, whose links lead out of
 * node_modules. An image or a missing file would fail the whole build.
 */
const ONLY_USERS_CODE: Plugin = {
  name: "only the user's code",
  setup(build) {
    build.onResolve({ filter: /./ }, async ({ path: name, pluginData, ...asked }) => {
      if (pluginData === ONLY_USERS_CODE || asked.kind === 'entry-point') return undefined;
      const found = await build.resolve(name, { ...asked, pluginData: ONLY_USERS_CODE });
      const isUsers =
        /\.[cm]?[jt]sx?$/.test(found.path) && !found.external && whose(found.path) === 'user';
      return isUsers ? { path: found.path } : { path: name, external: true };
    });
  },
};

async function importsOf(testFile: string): Promise<string[]> {
  const { metafile } = await build({
    entryPoints: [testFile],
    bundle: true,
    write: false,
    metafile: true,
    format: 'esm',
    platform: 'node',
    plugins: [ONLY_USERS_CODE],
    logLevel: 'silent',
  });
  const files = new Set(Object.values(metafile.outputs).flatMap((one) => one.entryPoint ?? []));
  for (const file of files)
    for (const one of metafile.inputs[file]?.imports ?? []) if (!one.external) files.add(one.path);
  return [...files];
}

async function tryFile(file: string, wanted: Wanted): Promise<SearchResult | null> {
  const source = readFileSync(file, 'utf8');
  if (wanted.testFiles.includes(path.resolve(file)) || !SIGNS.every((one) => one.test(source)))
    return null;
  // Import the simulator lazily. If the test defines its config inline, often no file gets past the
  // check above.
  const { run } = await import('../../../../sim/src/index.ts');
  const { systemOf } = await import('../config/define.ts');
  const { findConfig } = await import('../config/load.ts');
  const { secretFilesReadBy } = await import('../config/secret-reads.ts');
  const { trappedCallText } = await import('../run-folder/trapped-call.ts');
  const { config, bundle, words } = await findConfig(file);
  const result = run(wanted.plan, { own: systemOf(config, wanted.identity) });
  const { hash, verdict, rule } = result;
  if (hash !== wanted.hash || verdict !== wanted.verdict || rule !== wanted.rule) {
    const cause = trappedCallText(file, result);
    return cause === null ? null : { cause };
  }
  const { file: shown, text, map, hash: configHash, module } = bundle!;
  const secretFiles = [...secretFilesReadBy(module).keys()];
  return { bundle: { file: shown, text, map, hash: configHash, secretFiles }, words };
}

const wanted = (await json(process.stdin)) as Wanted;
const imports = await Promise.all(wanted.testFiles.map((one) => importsOf(one).catch(() => [])));
let answer: SearchResult = { cause: null };
for (const file of new Set(imports.flat())) {
  answer = (await tryFile(file, wanted).catch(() => null)) ?? answer;
  if ('words' in answer) break;
}
writeFileSync(ANSWER, JSON.stringify(answer));
// The user's code may have left a timer or a socket open.
process.exit(0);
