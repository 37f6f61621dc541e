/**
 * Proves that programs see Linux on any host. The soak `platforms` replays a service on Windows.
 */
import fs from 'node:fs';
import os from 'node:os';
import { expect, test } from 'vitest';
import { Project } from '../../packages/programs/src/index.ts';
import { FS_CONSTANTS, OS_CONSTANTS } from '../../packages/programs/src/kernel/constants.ts';
import { inSimulator, writeProject } from './project.ts';

test.runIf(`${process.platform} ${process.arch}` === 'linux x64')(
  'the constants are those of Linux',
  () => {
    // Ignore SIGUNUSED, an alias of SIGSYS that exists if Node was built for glibc before 2.26.
    const { SIGUNUSED: _, ...signals } = os.constants.signals;
    expect([FS_CONSTANTS, OS_CONSTANTS]).toEqual([fs.constants, { ...os.constants, signals }]);
  },
);

test("no shim takes the host's constants, or converts a file URL by the host's rules", () => {
  const folder = new URL('../../packages/programs/src/', import.meta.url);
  const ofHost = /\bconstants\b.* from 'node:(fs|os)'|fileURLToPath\(\w+\)/;
  const files = fs
    .readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => /^(kernel|shims|run).*\.ts$/.test(file));
  expect(files.length).toBeGreaterThan(50);
  expect(
    files.filter((file) => ofHost.test(fs.readFileSync(new URL(file, folder), 'utf8'))),
  ).toEqual([]);
});

test.each([
  ['a.txt', 'a\nb\n', 'a\r\nb\r\n', false],
  ['a.txt', 'a\r\nb\r\n', 'a\nb\n', false],
  ['a.txt', 'a\nb\n', 'a\nb', true],
  ['a.txt', 'a\n', '\ufeffa\r\n', false],
  ['a.bin', '\0\n', '\0\r\n', true],
  ['node_modules/@lib/core-linux-x64-gnu/package.json', '{}', null, false],
  ['node_modules/lib/package.json', '{}', null, true],
])('%s was %j and is %j; it has changed: %s', (name, before, now, hasChanged) => {
  const file = `/project/${name}`;
  const recorded = new Project({ root: writeProject({ [name]: before }) });
  recorded.read(file);
  const here = new Project({ root: writeProject(now === null ? {} : { [name]: now }) });
  expect(here.changedSince(recorded.save())).toBe(hasChanged ? file : null);
});

test("the error of a file names the program's line", async () => {
  const text =
    "try { require('fs').readdirSync('none'); } catch (error) { console.log(error.stack); }";
  expect(JSON.stringify(await inSimulator({ 'main.cjs': text }))).toContain('main.cjs:1:');
});

test.each([
  ['main.mjs', "import 'express';"],
  ['main.cjs', "require('express');"],
])("a package under Plug'n'Play is refused with a remedy in %s", async (name, text) => {
  await expect(inSimulator({ [name]: text, '.pnp.cjs': '' })).rejects.toThrow(
    /loads express with Yarn's Plug'n'Play.*nodeLinker node-modules/,
  );
});
