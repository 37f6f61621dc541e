/** The template of a web application: the files of its example, and what `package.json` needs. */

import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { isFields } from '../../../codec/src/index.ts';
import { readText, TOP, UsageError } from '../../../support/src/index.ts';
import type { Layout } from './layout.ts';
import { ENV_FILES, ignoreFile, pipeline, type Template } from './templates.ts';

const FILES = {
  'machine.ts': 'the definition, with an invariant',
  'app.ts': 'tables and callers',
  'accounts.ts': 'users and sessions',
  'links.ts': 'commands, queries and a timer',
  'links.test.ts': 'their tests',
  'test-site.ts': 'a site with users, for tests',
  'seedraft.config.ts': 'what fuzz tests, with a rule about logouts',
  'login.ts': 'checks passwords, and signs tokens',
  'server.ts': 'serves the login in production',
  'messages.ts': 'what users read after a rejection',
  'samples.ts': 'sample rows',
  'client.ts': "the page's typed client",
  'Page.tsx': 'the page',
  'LinkList.tsx': 'a live list in pages',
  'index.html': 'loads the page',
  'dev.mjs': 'starts everything',
  'tsconfig.json': 'settings of TypeScript',
};

const SCRIPTS = { dev: 'node dev.mjs', test: 'vitest run', build: 'tsc && vite build' };
const PACKAGES = {
  dependencies: ['jose', 'rate-limiter-flexible', 'react', 'react-dom', 'zod'],
  devDependencies: ['@types/node', '@types/react', 'typescript', 'vite', 'vitest'],
} as const;
const BUILT = 'build/\ndist/\n';
const SECTIONS = ['scripts', 'dependencies', 'devDependencies'] as const;

type Manifest = Partial<Record<(typeof SECTIONS)[number], Record<string, string>>>;

const readOwn = (file: string): string => readFileSync(path.join(TOP, file), 'utf8');

export function webTemplates(layout: Layout): readonly Template[] {
  return [
    ...Object.entries(FILES).map(([file, about]) => ({
      file,
      about,
      text: readOwn(`examples/web-application/${file}`),
    })),
    ...ignoreFile(layout, BUILT),
    pipeline(layout),
  ];
}

/**
 * Returns the project's own `.gitignore` with the lines that it lacks, or null if it lacks none.
 * They come first, so that the project's own exceptions still hold. Throws UsageError.
 */
export function webIgnoreFile({ ignoreFiles }: Layout): string | null {
  if (!ignoreFiles.includes('.gitignore')) return null;
  const before = readText('.gitignore');
  const present = before.split(/\s+/);
  const lacking = `${ENV_FILES}${BUILT}`
    .split('\n')
    .filter((line) => line && !present.includes(line));
  if (lacking.length === 0) return null;
  return [...lacking, before].join(before.includes('\r\n') ? '\r\n' : '\n');
}

/**
 * Returns the project's `package.json` with the scripts and packages that it lacks, in the versions
 * that seedraft is tested with, and the command that starts the application. Throws UsageError.
 */
export function webManifest({ manager, installation }: Layout): {
  readonly text: string;
  readonly start: string;
} {
  if (installation === null || !existsSync('package.json'))
    throw new UsageError(
      'this template needs a package.json here, and seedraft installed; nothing was written. First run: npm init -y && npm install PATH/seedraft-VERSION.tgz',
    );
  const before = readText('package.json');
  const manifest = parseManifest(before);
  const own = JSON.parse(readOwn('package.json')) as Manifest;
  const tested = { ...own.devDependencies, ...own.dependencies };
  const present = { ...manifest.devDependencies, ...manifest.dependencies };

  const scripts = { ...manifest.scripts };
  // `npm init` writes this placeholder.
  if (String(scripts.test).includes('no test specified')) delete scripts.test;
  for (const [name, script] of Object.entries(SCRIPTS)) scripts[name] ??= script;
  manifest.scripts = scripts;
  for (const section of ['dependencies', 'devDependencies'] as const)
    for (const name of PACKAGES[section].filter((one) => !(one in present)))
      manifest[section] = {
        ...manifest[section],
        [name]: `^${/\d[\d.]*$/.exec(tested[name]!)![0]}`,
      };

  const text = `${JSON.stringify(manifest, null, /^[ \t]+/m.exec(before)?.[0] ?? 2)}\n`;
  const run = scripts.dev === SCRIPTS.dev ? `${manager.name} run dev` : SCRIPTS.dev;
  return {
    text: before.includes('\r\n') ? text.replaceAll('\n', '\r\n') : text,
    // Yarn runs no script while its lockfile is outdated.
    start: manager.name === 'npm' ? run : `${manager.name} install && ${run}`,
  };
}

function parseManifest(text: string): Manifest {
  try {
    const manifest = JSON.parse(text) as Manifest;
    if (isFields(manifest) && SECTIONS.every((name) => isFields(manifest[name] ?? {})))
      return manifest;
    throw new Error(`it and its ${SECTIONS.join(', ')} must be objects`);
  } catch (error) {
    throw new UsageError(
      `package.json is not valid (${(error as Error).message}); nothing was written. Correct it first.`,
    );
  }
}
