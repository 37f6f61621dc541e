#!/usr/bin/env node
// Builds the pages of a report, a member and `dev`, each into one file of the package that uses it.
// Skips a page whose sources have not changed. A page's Content-Security-Policy allows only its own
// script, whatever data it shows, and no requests, except to the port that serves the page.
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const here = fileURLToPath(new URL('.', import.meta.url));
const top = path.join(here, '..', '..');
const inDist = (name, file) => path.join(top, 'packages', name, 'dist', file);
const OWN_PORT = "; connect-src 'self'; img-src data:";
const PAGES = [
  { source: 'index.html', target: inDist('testbed', 'report.html'), allows: '' },
  { source: 'member.html', target: inDist('server', 'member.html'), allows: OWN_PORT },
  { source: 'dev.html', target: inDist('seedraft', 'dev.html'), allows: OWN_PORT },
];

/** Hashes all sources of the pages. */
function sources() {
  const hash = createHash('sha256');
  const files = [fileURLToPath(import.meta.url)];
  for (const { source } of PAGES) files.push(path.join(here, source));
  for (const folder of [path.join(here, 'src'), path.join(top, 'sim/src/recording')]) {
    const inside = readdirSync(folder, { recursive: true, withFileTypes: true });
    files.push(
      ...inside.filter((one) => one.isFile()).map((one) => path.join(one.parentPath, one.name)),
    );
  }
  for (const file of files.sort()) hash.update(path.relative(top, file)).update(readFileSync(file));
  return hash.digest('hex').slice(0, 16);
}

const mark = `<!-- of ${sources()} -->`;
for (const page of PAGES) {
  const { target } = page;
  if (!existsSync(target) || !readFileSync(target, 'utf8').endsWith(`${mark}\n`)) await build(page);
}

async function build({ source, target, allows }) {
  // Build the same page under a test runner, which sets NODE_ENV.
  process.env.NODE_ENV = 'production';
  const { build: bundle } = await import('vite');
  const { viteSingleFile } = await import('vite-plugin-singlefile');
  const result = await bundle({
    root: here,
    configFile: false,
    logLevel: 'warn',
    plugins: [viteSingleFile({ removeViteModuleLoader: true })],
    build: {
      write: false,
      target: 'es2022',
      modulePreload: false,
      rollupOptions: { input: path.join(here, source) },
    },
  });

  const page = result.output.find(({ fileName }) => fileName === source).source;
  const scripts = [...page.matchAll(/<script[^>]*>([\s\S]*?)<\/script>/g)];
  if (scripts.length !== 1)
    throw new Error(`expected one script in the page, found ${scripts.length}`);
  const hash = createHash('sha256').update(scripts[0][1]).digest('base64');
  const policy = `default-src 'none'; script-src 'sha256-${hash}'; style-src 'unsafe-inline'${allows}`;
  const guarded = page.replace(
    '<meta charset="utf-8" />',
    `$&\n    <meta http-equiv="Content-Security-Policy" content="${policy}" />`,
  );
  if (guarded === page) throw new Error('the page has no charset tag to put its policy after');

  mkdirSync(path.dirname(target), { recursive: true });
  // Replace the file atomically, since other processes may be reading it.
  writeFileSync(`${target}.${process.pid}`, `${guarded.trimEnd()}\n${mark}\n`);
  renameSync(`${target}.${process.pid}`, target);
  console.log(`${path.relative(top, target)} (${Math.round(guarded.length / 1024)} kB)`);
}
