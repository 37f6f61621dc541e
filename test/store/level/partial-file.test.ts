/** Proves that writers of one file do not disturb each other, and clean up after killed ones. */
import fs, { readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { writeBackup } from '../../../packages/store/src/level/index.ts';
import { replaceFile } from '../../../packages/support/src/replace-file.ts';
import { spyOnFs } from '../../tools/like-windows.ts';
import { temporaryFolder } from '../../tools/members.ts';

/** A backup job that has written `text`, and ends with its stream. */
function job(file, text, overwrite = true) {
  const stream = new PassThrough();
  stream.write(text);
  return { stream, result: writeBackup(file, stream, { overwrite }) };
}

test('a backup job that fails does not spoil one that overlaps it', async () => {
  const folder = temporaryFolder();
  const file = path.join(folder, 'nightly');
  const [earlier, later] = [job(file, 'whole'), job(file, 'half')];
  earlier.stream.end();
  expect((await earlier.result).outcome).toBe('ok');
  later.stream.destroy(new Error('the connection was lost'));
  await expect(later.result).rejects.toThrow('the connection was lost');
  expect([readFileSync(file, 'utf8'), readdirSync(folder)]).toEqual(['whole', ['nightly']]);
});

test('a backup never replaces a file that appears at the last moment', async () => {
  const folder = temporaryFolder();
  const file = path.join(folder, 'nightly');
  for (const name of ['renameSync', 'linkSync']) {
    const call = fs[name];
    spyOnFs(name).mockImplementation((from, to) => {
      writeFileSync(file, 'other');
      call(from, to);
    });
  }
  const { stream, result } = job(file, 'own', false);
  stream.end();
  expect((await result).code).toBe('FILE_EXISTS');
  expect([readFileSync(file, 'utf8'), readdirSync(folder)]).toEqual(['other', ['nightly']]);
});

test('a backup is written where there are no hard links', async () => {
  const file = path.join(temporaryFolder(), 'nightly');
  const link = spyOnFs('linkSync').mockImplementation(() => {
    throw Object.assign(new Error('not permitted'), { code: 'EPERM' });
  });
  const { stream, result } = job(file, 'own', false);
  stream.end();
  await result;
  expect([link.mock.calls.length, readFileSync(file, 'utf8')]).toEqual([1, 'own']);
});

test('a job deletes the partial files of ended processes, and old ones of other hosts', async () => {
  const folder = temporaryFolder();
  const file = path.join(folder, 'nightly');
  const running = job(file, 'running');
  const [own] = readdirSync(folder);
  const elsewhere = (random) => `nightly.000000-1-${random}.partial`;
  const old = [elsewhere('0000000a'), 'nightly.partial', 'nightly.2.partial', 'other.partial'];
  const recent = [elsewhere('0000000b'), own.replace(`-${process.pid}-`, '-99999999-')];
  for (const name of [...old, ...recent]) writeFileSync(path.join(folder, name), '');
  for (const name of old) utimesSync(path.join(folder, name), 0, 0);

  const next = job(file, 'next');
  for (const { stream, result } of [next, running]) {
    stream.end();
    expect((await result).outcome).toBe('ok');
  }
  expect(readdirSync(folder).sort()).toEqual(
    ['nightly', recent[0], 'nightly.2.partial', 'other.partial'].sort(),
  );
});

test('two writers with one process id, as in containers, each replace a file whole', () => {
  const file = path.join(temporaryFolder(), 'report.html');
  const { renameSync } = fs;
  spyOnFs('renameSync').mockImplementationOnce((from, to) => {
    replaceFile(file, 'other');
    renameSync(from, to);
  });
  replaceFile(file, 'own');
  expect(readFileSync(file, 'utf8')).toBe('own');
});
