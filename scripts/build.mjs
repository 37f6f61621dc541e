#!/usr/bin/env node
// Checks the types, compiles and links the package and the programs of test/dist, and builds the
// viewer's pages. With --package it builds only what ships, and checks no types. Each step skips
// what is up to date.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { link, linkTestPrograms } from './link/link.mjs';

const root = path.join(import.meta.dirname, '..');
const { package: onlyPackage } = parseArgs({ options: { package: { type: 'boolean' } } }).values;

// The programs in test/dist import some of the packages in .config/dev-tools.
if (!onlyPackage) await import('./dev-tools.mjs');

const args = onlyPackage ? ['--noCheck', '.config/tsconfig.node.json'] : [];
const tsc = ['node_modules/@typescript/native/bin/tsc', '-b', ...args];
const compiled = once(spawn(process.execPath, tsc, { cwd: root, stdio: 'inherit' }), 'exit');
// The web pages are bundled from the sources, so they can be built while tsc runs.
await import('../packages/viewer/build.mjs').finally(() => compiled);
const [status] = await compiled;
if (status !== 0) process.exit(status ?? 1);

// npm runs `prepare` before it packs a checkout or installs it from git, and such an install can be
// part of another project's `npm ci`. It also runs `prepare` at the end of the checkout's own
// `npm ci`, where no package is made.
const { npm_lifecycle_event: script, npm_command, npm_config_local_prefix = '' } = process.env;
const isOwnInstall = npm_command === 'ci' && path.relative(root, npm_config_local_prefix) === '';
await link(root, { isForPackage: script === 'prepare' && !isOwnInstall });
if (!onlyPackage) linkTestPrograms(root);
