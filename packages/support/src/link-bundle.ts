/**
 * Node loads a config, and the config must get the same copy of every module as the simulator, even
 * where Node has not loaded that.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { threadId } from 'node:worker_threads';
import type { OwnCode } from '../../programs/src/index.ts';
import { ownCode } from './own-code.ts';
import { usesStandIns, withStandIns } from './stand-ins/stand-ins.ts';

const INSTALLATION = new URL('../../..', import.meta.url).href;
const IMPORTED = /(?<=\b(?:from |import[ (]))"(file:[^"]+\.js)"/g;
/** It imports vitest, which cannot be required. Its matchers keep no state. */
const NEEDS_NODE = `${INSTALLATION}packages/seedraft/dist/subpaths/vitest.js`;
const EXPORTS = 'seedraft.exports';

/** By URL, for the modules below. */
const exported: Record<string, object> = {};

/** Returns the URL of a module that passes on the exports of one of seedraft's. */
async function passingOn(url: string, code: OwnCode): Promise<string> {
  Object.assign(globalThis, { [Symbol.for(EXPORTS)]: exported });
  exported[url] = await code.import(url);
  const all = `globalThis[Symbol.for('${EXPORTS}')][${JSON.stringify(url)}]`;
  const text = `export const { ${Object.keys(exported[url]).join()} } = ${all};`;
  return `data:text/javascript,${encodeURIComponent(text)}`;
}

/** Imports the file of a bundle, or `text` in its place. Each `instance` is evaluated once. */
export async function importBundle(
  module: string,
  instance: string,
  text?: string,
): Promise<{ readonly default?: unknown }> {
  const query = instance && `?${instance}`;
  const source = text ?? (usesStandIns() || ownCode ? readFileSync(module, 'utf8') : undefined);
  let linked = source && String(withStandIns(Buffer.from(source)));
  if (linked === undefined || (linked === source && text === undefined && !ownCode)) {
    return await import(pathToFileURL(module).href + query);
  }

  for (const [, url = ''] of ownCode === undefined ? [] : linked.matchAll(IMPORTED)) {
    if (!url.startsWith(INSTALLATION) || url === NEEDS_NODE) continue;
    const passing = JSON.stringify(await passingOn(url, ownCode!));
    linked = linked.replaceAll(IMPORTED, (whole, one) => (one === url ? passing : whole));
  }

  const file = `${module}.${threadId}.mjs`;
  writeFileSync(file, linked);
  try {
    return await import(pathToFileURL(file).href + query);
  } finally {
    rmSync(file);
  }
}
