#!/usr/bin/env node
// Compiles and links the package, and builds the viewer's pages. Each step skips what is up to
// date. The arguments go to `tsc -b`. Without any, it also compiles the examples and test/dist.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { link } from './link/link.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const tsc = ['node_modules/@typescript/native/bin/tsc', '-b', ...process.argv.slice(2)];

const { status } = spawnSync(process.execPath, tsc, { cwd: root, stdio: 'inherit' });
if (status !== 0) process.exit(status ?? 1);
// `prepare` runs before a checkout is packed or installed from git, and also at the end of
// `npm ci`.
const { npm_lifecycle_event: script, npm_command: command } = process.env;
await link(root, { isForPackage: script === 'prepare' && command !== 'ci' });
await import('../packages/viewer/build.mjs');
