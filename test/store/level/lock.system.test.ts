/** Proves that a second attempt within the holder's process is refused, and keeps the lock. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { renameSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { ClassicLevel } from 'classic-level';
import { expect, onTestFinished, test } from 'vitest';
import { forceConfiguration, openRecords } from '../../../packages/store/src/level/index.ts';
import { temporaryFolder } from '../../tools/members.ts';
import { createMember, openMember } from '../real-member.ts';

const LEVEL = new URL('../../../packages/store/dist/level/index.js', import.meta.url).href;
const opening = (directory) => `import(${JSON.stringify(LEVEL)})
  .then((level) => level.openRecords(${JSON.stringify(directory)}, true))
  .then(({ code, outcome }) => code ?? outcome)`;

const inProcess = (directory) =>
  execFileSync(process.execPath, ['-e', `${opening(directory)}.then(console.log)`])
    .toString()
    .trim();

/** The thread keeps what it has opened until it is ended. */
function inThread(directory) {
  const worker = new Worker(
    `const { parentPort } = require('node:worker_threads');
    parentPort.on('message', () => {});
    ${opening(directory)}.then((result) => parentPort.postMessage(result));`,
    { eval: true },
  );
  onTestFinished(() => worker.terminate());
  return { worker, result: once(worker, 'message').then(([result]) => result) };
}

test('from the same thread, from another, through a link, or after a move', async () => {
  const top = temporaryFolder();
  const [directory, link, moved] = ['data', 'link', 'moved'].map((name) => path.join(top, name));
  const { store } = await openRecords(directory, true);
  symlinkSync(directory, link);
  expect((await openRecords(directory, true)).sentence).toContain('in use in this process');
  expect((await openRecords(link, true)).code).toBe('DIRECTORY_LOCKED');
  expect(await inThread(directory).result).toBe('DIRECTORY_LOCKED');
  // Like a bind mount, this gives the folder a path that does not resolve to the holder's.
  renameSync(directory, moved);
  expect((await openRecords(moved, true)).code).toBe('DIRECTORY_LOCKED');
  expect(inProcess(moved)).toBe('DIRECTORY_LOCKED');
  await store.close();
  expect(inProcess(moved)).toBe('open');
});

test('of threads that start together one wins, and its end frees the directory', async () => {
  const directory = temporaryFolder();
  await (await openRecords(directory, true)).store.close();
  const threads = [1, 2, 3].map(() => inThread(directory));
  const results = await Promise.all(threads.map(({ result }) => result));
  expect(results.sort()).toEqual(['DIRECTORY_LOCKED', 'DIRECTORY_LOCKED', 'open']);
  expect(inProcess(directory)).toBe('DIRECTORY_LOCKED');
  await Promise.all(threads.map(({ worker }) => worker.terminate()));
  await (await openRecords(directory, true)).store.close();
});

test.runIf(process.platform === 'linux')('beside a holder of an earlier release', async () => {
  const directory = temporaryFolder();
  await (await openRecords(directory, true)).store.close();
  const earlier = new ClassicLevel(path.join(directory, 'lock'));
  await earlier.open();
  onTestFinished(() => earlier.close());
  expect((await openRecords(directory, true)).code).toBe('DIRECTORY_LOCKED');
  expect(inProcess(directory)).toBe('DIRECTORY_LOCKED');
});

test("a child that has inherited LevelDB's files does not keep the directory locked", async () => {
  const directory = temporaryFolder();
  await createMember(directory);
  const member = await openMember(directory);
  const script = `process.stdin.once('data', () => import(${JSON.stringify(LEVEL)})
    .then((level) => level.forceConfiguration(${JSON.stringify(directory)}, async () => null))
    .then(({ outcome }) => console.log(outcome)))`;
  const child = spawn(process.execPath, ['-e', script]);
  await member.close();
  expect((await forceConfiguration(directory, async () => null)).outcome).toBe('left');
  child.stdin.end('go');
  expect(String(await once(child.stdout, 'data')).trim()).toBe('left');
});
