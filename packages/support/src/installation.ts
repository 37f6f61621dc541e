/**
 * Location of this package, in a checkout or in node_modules. Its top folder contains the manifest,
 * the scenarios and the compiled packages.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { refuseCommonJsBundle } from './bundled.ts';

refuseCommonJsBundle();

export const TOP = fileURLToPath(new URL('../../..', import.meta.url));

export function version(): string {
  const manifest = readFileSync(path.join(TOP, 'package.json'), 'utf8');
  return (JSON.parse(manifest) as { readonly version: string }).version;
}
