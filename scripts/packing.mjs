#!/usr/bin/env node
// Tests the package as users get it. It is packed, checked by publint and attw, and installed into
// an empty project. There `seedraft init` must write tests that pass, types that check and a config
// that fuzzes; shipped scenarios must be found; and a program with a member must run. Needs a
// registry, or npm's cache, for the dependencies. pnpm, yarn, Jest and Bun are tried too.
// If PACKED_TARBALL is set, the script tests that tarball instead of packing the checkout itself.
//
//   --keep DIR         keeps the tested tarball, for publishing
//   --with PACKAGE...  tests only the tools, in these versions (give it last)
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import './dev-tools.mjs';

// A static import would be resolved before dev-tools.mjs has installed these.
const { checkPackage, createPackageFromTarballData } = await import('@arethetypeswrong/core');
const { publint } = await import('publint');

const root = fileURLToPath(new URL('..', import.meta.url));
const scratch = mkdtempSync(path.join(tmpdir(), 'seedraft-packing-'));
const tarballs = path.join(scratch, 'tarballs');
const project = path.join(scratch, 'project');
// Finds a project's programs as `npx` does, without the second that `npx` takes to start.
const PATH = `node_modules/.bin${path.delimiter}${process.env.PATH}`;
const env = { ...process.env, PATH, NO_COLOR: '1', npm_config_loglevel: 'error' };

const PROGRAM = `
import { createNode } from 'seedraft';
import { connect } from 'seedraft/client';
import machine from './machine.ts';

await using node = await createNode({
  id: 1,
  address: '127.0.0.1:7101',
  clientAddress: '127.0.0.1:7201',
  data: 'data/n1',
  machine,
});
await using client = await connect({ endpoints: [node.clientAddress], machine });
await client.commands.book({ seat: 3, guest: 'Ada' });
console.log(await client.queries.free());
`;

/** The matchers must work, and have their types. */
const MATCHERS = `
import { simulate } from 'seedraft';
import 'seedraft/vitest';
import { expect, test } from 'vitest';
import config from './seedraft.config.js';

test('the matchers', { timeout: 600_000 }, () => {
  const result = simulate(config, { name: 'quiet', workload: { for: '1s' } }, 1);
  expect(result).toPass();
  expect(result).not.toBreak('S1');
  // @ts-expect-error: a rule is a string.
  expect(result).not.toBreak(1);
});
`;

/** The bug in the machine that `init` writes. */
const BUG = 'table<number, string>()';
const FIX = `${BUG}.unique('guest', (guest) => guest)`;

function edit(file, old, replacement) {
  const text = readFileSync(file, 'utf8');
  if (!text.includes(old)) throw new Error(`${file} no longer has ${old}`);
  writeFileSync(file, text.replace(old, replacement));
}

/** Too large for a development dependency. */
const JEST = 'jest@30.5.2';
const PNPM = 'pnpm@12.30.1';
const BUN = `@oven/bun-${process.platform}-${process.arch.replace('arm64', 'aarch64')}`;
const YARN = 'yarn@1.22.22';
/** pnpm needs an entry for each dependency that has an install script. */
const BUILDS_NOT_NEEDED =
  'allowBuilds:\n  cbor-extract: false\n  classic-level: false\n  esbuild: false\n';

/** Creates an empty project and returns its folder. */
function emptyProject(name) {
  const folder = path.join(scratch, name);
  mkdirSync(folder);
  writeFileSync(path.join(folder, 'package.json'), '{ "name": "empty", "private": true }\n');
  return folder;
}

/** Runs a program and returns its output. If it fails, prints the output and throws. */
function run(cwd, program, ...args) {
  try {
    return execFileSync(program, args, { cwd, env, encoding: 'utf8', stdio: 'pipe' });
  } catch (error) {
    console.error(`FAIL ${program} ${args.join(' ')}\n${error.stdout}${error.stderr}`);
    throw error;
  }
}

/** Runs a program that must fail with this exit code, and returns its output. */
function runFailing(code, cwd, program, ...args) {
  const { status, stdout, stderr } = spawnSync(program, args, { cwd, env, encoding: 'utf8' });
  if (status === code) return stdout + stderr;
  throw new Error(
    `${program} ${args.join(' ')} ended with ${status}, not ${code}:\n${stdout}${stderr}`,
  );
}

async function step(name, action) {
  const began = performance.now();
  await action();
  console.log(`ok   ${name} (${((performance.now() - began) / 1000).toFixed(1)} s)`);
}

function expectText(text, pattern) {
  if (!pattern.test(text)) throw new Error(`expected ${pattern} in:\n${text}`);
}

/** Returns the problems that TypeScript has with a tarball's types when it resolves ES modules. */
async function typeProblems(data) {
  const files = createPackageFromTarballData(data);
  // The built-in `directoryExists` scans all files on every call, which takes half a minute.
  const parents = (file) => file.split('/').map((_, at, parts) => parts.slice(0, at).join('/'));
  const folders = new Set(files.listFiles().flatMap(parents));
  files.directoryExists = (folder) => folders.has(folder.replace(/\/$/, ''));
  const { types, problems = [] } = await checkPackage(files);
  if (!types) return ['no types'];
  return problems.filter((one) => !['node10', 'node16-cjs'].includes(one.resolutionKind));
}

const manifest = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
const pinned = (name) => `${name}@${manifest.devDependencies[name]}`;

const TOOLS = ['vitest', 'fast-check', 'typescript'];
const PINNED = TOOLS.map(pinned);
const mainTarball = path.join(tarballs, `seedraft-${manifest.version}.tgz`);

/** Returns the arguments after a flag, or null if it was not given. */
function after(flag) {
  const at = process.argv.indexOf(flag);
  return at < 0 ? null : process.argv.slice(at + 1);
}

function pack() {
  if (process.env.PACKED_TARBALL === undefined)
    run(root, 'npm', 'pack', '--pack-destination', tarballs, root);
  else cpSync(process.env.PACKED_TARBALL, mainTarball);
}

/** Unpacks a tarball into a new folder, and returns that. */
function unpack(tarball) {
  const folder = mkdtempSync(path.join(scratch, 'unpacked-'));
  run(folder, 'tar', 'xzf', tarball, '--strip-components=1');
  return folder;
}

/**
 * Checks that the package in `folder` has exactly the modules in its modules.json, and that none
 * refers to a source map.
 */
function expectListedModules(folder) {
  const read = (name) => readFileSync(path.join(folder, name), 'utf8');
  const modules = readdirSync(folder, { recursive: true })
    .filter((name) => /^(packages\/\w+|sim)\/dist\/.*\.js$/.test(name))
    .sort();
  assert.deepEqual(modules, JSON.parse(read('packages/seedraft/dist/modules.json')));
  const withMap = modules.filter((name) => /\.js\.map\n$/.test(read(name)));
  assert.deepEqual(withMap, []);
}

async function checkContents() {
  await step('it has the licence and what its pages link to, and no sources or maps', () => {
    const files = run(root, 'tar', 'tzf', mainTarball);
    expectText(files, /^package\/LICENSE$/m);
    const needless = /^package\/(.*\.map|\.tsc\/.*|(packages\/\w+|sim)\/src\/.*\.ts)$/m.exec(files);
    if (needless !== null) throw new Error(`${needless[0]} is in the package`);
    const folder = unpack(mainTarball);
    expectListedModules(folder);
    for (const [, page] of files.matchAll(/^package\/(.*\.md)$/gm)) {
      const text = readFileSync(path.join(folder, page), 'utf8');
      for (const [, link] of text.matchAll(/\]\((?!\w+:)([\w./-]+)[#)]/g)) {
        if (!existsSync(path.join(folder, page, '..', link))) throw new Error(`${page}: ${link}`);
      }
    }
  });
  await step('manifests are right, types resolve (publint, attw)', async () => {
    // Inside a tarball, publint would scan all files for each path that it looks up.
    const { messages } = await publint({ pkgDir: unpack(mainTarball), pack: false, strict: true });
    const bytes = new Uint8Array(readFileSync(mainTarball));
    const problems = [...messages, ...(await typeProblems(bytes))];
    if (problems.length > 0) throw new Error(JSON.stringify(problems, null, 2));
  });
}

async function testTools(others) {
  await step('install into an empty project', () => {
    writeFileSync(
      path.join(project, 'package.json'),
      '{ "name": "empty", "private": true, "type": "module" }\n',
    );
    // The cache does not know which version is the newest.
    const quiet = [
      others === PINNED ? '--prefer-offline' : '--prefer-online',
      '--no-audit',
      '--no-fund',
    ];
    run(project, 'npm', 'install', ...quiet, mainTarball, ...others);
    const versionOf = (name) =>
      JSON.parse(readFileSync(path.join(project, 'node_modules', name, 'package.json'))).version;
    console.log(`     ${TOOLS.map((name) => `${name} ${versionOf(name)}`).join(', ')}`);
  });
  await step('init, the vitest tests, types', () => {
    expectText(run(project, 'seedraft', 'init'), /npx seedraft fuzz +finds the bug/);
    edit(path.join(project, 'machine.ts'), BUG, FIX);
    writeFileSync(path.join(project, 'matchers.test.ts'), MATCHERS);
    expectText(run(project, 'vitest', 'run'), /7 passed/);

    // In a CommonJS project too, with the settings that TypeScript itself writes.
    const plain = path.join(scratch, 'plain');
    mkdirSync(plain);
    writeFileSync(path.join(plain, 'package.json'), '{ "name": "plain", "private": true }\n');
    symlinkSync(path.join(project, 'node_modules'), path.join(plain, 'node_modules'));
    run(plain, 'seedraft', 'init');
    edit(path.join(plain, 'machine.mts'), BUG, FIX);
    for (const folder of [plain, project]) {
      run(folder, 'tsc', '--init');
      run(folder, 'tsc', '--noEmit');
    }
    expectText(run(plain, 'vitest', 'run', '-t', 'seed 1|any commands'), /2 passed/);

    // Checking libraries needs Node's types, which fail under exactOptionalPropertyTypes.
    const withLibraries = ['--skipLibCheck', 'false', '--exactOptionalPropertyTypes', 'false'];
    mkdirSync(path.join(project, 'node_modules/@types'), { recursive: true });
    const types = 'node_modules/@types/node';
    symlinkSync(path.join(root, types), path.join(project, types));
    run(project, 'tsc', '--noEmit', '--skipDefaultLibCheck', ...withLibraries);
  });
}

async function testUsage() {
  await step('fuzz, a shipped scenario', () => {
    expectText(
      run(project, 'seedraft', 'fuzz', 'scenarios', '--seeds', '2'),
      /PASS no rule was violated; 2 runs/,
    );
    const shipped = run(project, 'seedraft', 'run', 'paper/figure-8', '--seed', '1');
    expectText(shipped, /^PASS /);
    expectText(run(project, 'seedraft', '--help'), /fuzz/);
  });
  await step("the example's bug: planted, found, shrunk, explained and drawn", () => {
    const file = path.join(project, 'machine.ts');
    edit(file, FIX, BUG);
    const found = runFailing(
      10,
      project,
      'seedraft',
      'fuzz',
      'scenarios',
      '--seeds',
      '1',
      '--shrink',
    );
    expectText(found, /^FAIL .* broke the invariant "one seat a guest"/m);
    expectText(found, /Explain it: /);

    const folder = 'runs/leader-crashes-seed-1';
    const raw = readFileSync(path.join(project, folder, 'run.json'), 'utf8');
    const small = readFileSync(path.join(project, folder, 'shrunk/run.json'), 'utf8');
    const [before, after] = [raw, small].map((record) => JSON.parse(record).events);
    if (!(after < before)) throw new Error(`shrunk from ${before} events to ${after}`);
    console.log(`     ${before} events became ${after}`);
    runFailing(10, project, 'seedraft', 'explain', `${folder}/shrunk`);
    const page = readFileSync(path.join(project, folder, 'report.html'), 'utf8');
    if (page.length > 1_000_000) throw new Error(`report.html has ${page.length} characters`);

    expectText(runFailing(1, project, 'vitest', 'run', 'shrunk'), /No test files found/);
    const shrunk = path.join(project, folder, 'shrunk');
    const saved = readdirSync(shrunk).find((name) => name.endsWith('.test.ts.txt'));
    const kept = path.basename(saved, '.txt');
    cpSync(path.join(shrunk, saved), path.join(project, kept));
    const failing = runFailing(1, project, 'vitest', 'run', kept);
    expectText(failing, /leader-crashes-\w+\.test\.ts/);
    edit(file, BUG, FIX);
    expectText(run(project, 'vitest', 'run', kept), /Tests +2 passed/);
    rmSync(path.join(project, kept));
  });
  await step("the checkout replays the package's run folder, and the reverse", () => {
    const programs = [
      path.join(project, 'node_modules/.bin/seedraft'),
      path.join(root, manifest.bin.seedraft),
    ];
    for (const [at, recorder] of programs.entries()) {
      run(scratch, recorder, 'run', 'calm', '--seed', '1', '--save', '--out', `recorded-${at}`);
      expectText(run(scratch, programs[1 - at], 'replay', `recorded-${at}/calm-seed-1`), /^PASS /);
    }
  });
  await step('whole members run, from files that are loaded by their path', () => {
    const scenario = path.join(root, 'test/soak/smoke-scenario.yaml');
    expectText(run(project, 'seedraft', 'fuzz', 'members', scenario, '--seeds', '1'), /^PASS /m);
  });
  await step('a member and its client in a program', () => {
    writeFileSync(path.join(project, 'program.ts'), PROGRAM);
    const flags = ['--bundle', '--packages=external', '--platform=node', '--format=esm'];
    run(project, 'esbuild', 'program.ts', ...flags, '--outfile=program.mjs');
    expectText(run(project, 'node', 'program.mjs'), /^49\n$/);
  });
}

/** The main job, on Node and on Bun: find the example's bug, replay it, and serve the machine. */
async function testMainJob() {
  const tools = emptyProject('bun');
  run(
    tools,
    'npm',
    'install',
    '--prefer-offline',
    '--ignore-scripts',
    '--no-audit',
    `${BUN}@1.5.0`,
  );
  const bun = [path.join(tools, 'node_modules', BUN, 'bin/bun'), '--no-install'];
  const fromGit = path.join(scratch, 'npm-from-git');
  // `testUsage` has run the package's file on Node.
  const cases = [
    ['from its file, on Bun', project, bun],
    ['from git, on Bun', fromGit, bun],
    ['from git, on Node', fromGit, ['node']],
  ];
  for (const [at, [name, installed, runtime]] of cases.entries()) {
    await step(`the main job runs ${name}`, () => {
      const cwd = emptyProject(`main-job-${at}`);
      writeFileSync(path.join(cwd, 'package.json'), '{ "type": "module" }\n');
      symlinkSync(path.join(installed, 'node_modules'), path.join(cwd, 'node_modules'));
      const seedraft = [...runtime, path.join('node_modules/seedraft', manifest.bin.seedraft)];
      run(cwd, ...seedraft, 'init');
      for (const words of ['fuzz scenarios --seeds 1', 'replay runs/leader-crashes-seed-1'])
        expectText(runFailing(10, cwd, ...seedraft, ...words.split(' ')), /one seat a guest/);
      writeFileSync(path.join(cwd, 'program.ts'), PROGRAM);
      expectText(run(cwd, ...runtime, 'program.ts'), /^49\n$/);
    });
  }
}

/** The template needs a project that has nothing but seedraft, which the install from git leaves. */
async function testTemplate() {
  const cwd = path.join(scratch, 'npm-from-git');
  expectText(run(cwd, 'seedraft', 'init', '--template', 'web'), /npm run dev/);
  const dev = spawn('node', ['dev.mjs', '--port=0', '--page-port=7301', '--no-fuzz'], {
    cwd,
    env: { ...env, npm_config_prefer_offline: 'true', npm_config_audit: 'false' },
    timeout: 600_000,
  });
  let output = '';
  for (const stream of [dev.stdout, dev.stderr])
    stream.on('data', (text) => {
      output += text;
      if (/^Open http/m.test(output) && !dev.killed) dev.kill('SIGINT');
    });
  await once(dev, 'close');
  expectText(output, /and log in as ada/);
}

async function testOtherPackageManagers() {
  for (const program of [PNPM, YARN]) {
    await step(`${program} installs it`, () => {
      const folder = emptyProject(program.split('@')[0]);
      writeFileSync(path.join(folder, 'pnpm-workspace.yaml'), BUILDS_NOT_NEEDED);
      run(folder, 'npx', '--yes', program, 'add', mainTarball);
      expectText(run(folder, 'seedraft', 'run', 'calm', '--seed', '1'), /^PASS /);
    });
  }
  await step('the assertions hold in Jest', () => {
    // pnpm installs Jest's hundreds of packages several times faster than npm or Yarn.
    const folder = path.join(scratch, 'pnpm');
    run(folder, 'npx', '--yes', PNPM, 'add', '--ignore-scripts', JEST);
    cpSync(
      path.join(root, 'test/testbed/testing/any-runner.mjs'),
      path.join(folder, 'any-runner.mjs'),
    );
    writeFileSync(
      path.join(folder, 'assertions.test.mjs'),
      "import { tests } from './any-runner.mjs';\nfor (const { name, run } of tests) test(name, run);\n",
    );
    run(folder, 'node', '--experimental-vm-modules', 'node_modules/jest/bin/jest.js');
  });
}

/** Clones HEAD and commits the removal of test/, so that a build which needs that folder fails. */
function cloneWithoutTests() {
  const clone = path.join(scratch, 'without-tests');
  const git = (...args) => run(clone, 'git', '-c', 'user.name=test', '-c', 'user.email=', ...args);
  run(root, 'git', 'clone', '--depth=1', `file://${root}`, clone);
  git('checkout', '--orphan', 'without-tests');
  git('rm', '-rfq', 'test');
  git('commit', '--quiet', '--no-gpg-sign', '--message', 'Remove the tests');
  return clone;
}

const TYPED = `import { defineMachine } from 'seedraft';
import { Raft } from 'seedraft/core';
export const term: number = Raft.create({ id: 1, voters: [1] }).currentTerm;
// @ts-expect-error Without declarations, this would be accepted.
defineMachine(1);
`;

async function testFromGit(program, install) {
  await step(`${program} builds it from a repository without test/`, () => {
    const folder = emptyProject(`${program}-from-git`);
    install(folder, `git+file://${cloneWithoutTests()}`);
    expectText(run(folder, 'seedraft', 'fuzz', 'calm', '--seeds', '1'), /^PASS /m);
    // Use the first project's tsc, so that no other package has to be installed in this folder.
    const tsc = path.join(project, 'node_modules/.bin/tsc');
    writeFileSync(path.join(folder, 'program.mts'), TYPED);
    run(
      folder,
      tsc,
      '--strict',
      '--noEmit',
      '--skipLibCheck',
      '--module',
      'nodenext',
      'program.mts',
    );
    rmSync(path.join(folder, 'program.mts'));
  });
}

try {
  mkdirSync(tarballs);
  mkdirSync(project);
  await step('pack', pack);
  if (after('--with') !== null) {
    await testTools(after('--with'));
    // Yarn ignores our lock file, and so builds with the newest indirect dependencies.
    await testFromGit('yarn', (folder, url) => run(folder, 'npx', '--yes', YARN, 'add', url));
  } else {
    await checkContents();
    await testTools(PINNED);
    await testUsage();
    await testOtherPackageManagers();
    await testFromGit('npm', (folder, url) => {
      const flags = ['--prefer-offline', '--no-audit'];
      run(folder, 'npm', 'install', '--package-lock-only', ...flags, url);
      run(folder, 'npm', 'ci', ...flags);
      expectListedModules(path.join(folder, 'node_modules/seedraft'));
    });
    await testMainJob();
    await step('the template of a web application installs its packages, and starts', testTemplate);
  }
  if (after('--keep') !== null) cpSync(tarballs, after('--keep')[0], { recursive: true });
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
