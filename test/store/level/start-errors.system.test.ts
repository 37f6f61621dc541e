/** Proves that an error which passes, or a crash during a start, costs a member nothing. */
import fs, { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { ClassicLevel } from 'classic-level';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import {
  DurableFiles,
  forceConfiguration,
  openRecords,
} from '../../../packages/store/src/level/index.ts';
import { openRows } from '../../../packages/store/src/level/level-rows.ts';
import { entries, write } from '../../sim/disk/fixtures.ts';
import { spyOnFs } from '../../tools/like-windows.ts';
import { temporaryFolder } from '../../tools/members.ts';
import { createMember, openMember } from '../real-member.ts';
import { loneMember, newestFile, put } from './lone-member.ts';

const LOG = /\.log$/;
const { read, readSync } = fs;
const { _open: open } = ClassicLevel.prototype;

/** Fails the next reads of a file with EIO. */
function failReads(file, times) {
  const { ino } = fs.statSync(file);
  const fault = { left: times, struck: 0 };
  const error = Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO' });
  const strikes = (descriptor) => {
    if (fault.left === 0 || fs.fstatSync(descriptor).ino !== ino) return false;
    fault.left -= 1;
    fault.struck += 1;
    return true;
  };
  spyOnFs('readSync').mockImplementation((...given) => {
    if (strikes(given[0])) throw error;
    return readSync(...given);
  });
  spyOnFs('read').mockImplementation((...given) =>
    strikes(given[0]) ? setImmediate(given.at(-1), error) : read(...given),
  );
  return fault;
}

const FILES = [
  ['store-000001', LOG],
  ['store-000001', /^IDENTITY/],
  ['rows-000001', LOG],
  ['rows-000001', /^CURRENT/],
  ['rows-000001', /\.ldb$/],
  ['rows-000001/contents', /./],
];

test('failed reads lose nothing: two are retried, and more refuse the start', async () => {
  const member = await loneMember('disk');
  const saved = temporaryFolder();
  cpSync(member.data, saved, { recursive: true });
  for (const [folder, pattern] of FILES) {
    for (const times of [2, Infinity]) {
      rmSync(member.data, { recursive: true });
      cpSync(saved, member.data, { recursive: true });
      const fault = failReads(member.file(folder, pattern), times);
      if (times === Infinity)
        await expect(member.start(), `${folder} ${pattern}`).rejects.toThrow(/EIO|unreadable/);
      if (times === Infinity) fault.left = 0;
      expect(await member.countKeys(), `${folder} ${pattern}`).toBe(10);
      expect(fault.struck).toBeGreaterThan(1);
      expect(fault.left).toBe(0);
    }
  }
});

test('a lone member whose log stays unreadable can be forced to continue', async () => {
  const member = await loneMember('memory');
  failReads(member.file('store-000001', LOG), Infinity);
  await expect(member.start()).rejects.toThrow(/cannot be read \(EIO\).*force-configuration/);
  expect((await forceConfiguration(member.data, async () => 'other')).outcome).toBe('forced');
  expect(await member.countKeys({ cluster: 'other' })).toBe(5);
});

test('a running member reads a content again after an error', async () => {
  const member = await loneMember('disk');
  const node = await member.start();
  const fault = failReads(member.file('rows-000001/contents', /./), 1);
  expect(JSON.stringify(await node.query(['get', 'default', 'a0']))).toContain('vvv');
  expect(fault.struck).toBe(1);
});

test('the verification in the background reads a table again after an error', async () => {
  const member = await loneMember('disk');
  const handle = await fs.promises.open(member.file('rows-000001', /\.ldb$/));
  await handle.close();
  const error = Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO' });
  const reads = vi.spyOn(Object.getPrototypeOf(handle), 'read').mockRejectedValueOnce(error);
  onTestFinished(() => reads.mockRestore());
  const onDamage = vi.fn();
  const verification = { bytesBefore: 0, pause: 0, interval: 1 };
  const rows = await openRows(new DurableFiles(), member.data, onDamage, { verification });
  await expect.poll(() => reads.mock.calls.length > 5 || onDamage.mock.calls.length > 0).toBe(true);
  await rows.close();
  expect(onDamage).not.toHaveBeenCalled();
});

/** Each puts something in the place of a file, on which one of LevelDB's calls fails. */
const cannotOpen = (file) => fs.symlinkSync(file, file);
const cannotRead = (file) => mkdirSync(file);
const notListed = () => {};

/** Hinders LevelDB's next openings of a folder. `after` runs where a kill would do most harm. */
function hinder(folder, pattern, replace, times, after = () => {}) {
  const fault = { left: times };
  const spy = vi.spyOn(ClassicLevel.prototype, '_open');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(async function (options) {
    if (this.location !== folder || fault.left === 0) return open.call(this, options);
    fault.left -= 1;
    const file = newestFile(folder, pattern);
    const aside = path.join(temporaryFolder(), 'aside');
    renameSync(file, aside);
    replace(file);
    try {
      return await open.call(this, options);
    } finally {
      // LevelDB deletes a log that it has skipped, but it cannot delete a folder.
      const isLeft = fs.lstatSync(file, { throwIfNoEntry: false })?.isSymbolicLink();
      if (isLeft || replace === cannotRead) rmSync(file, { recursive: true });
      if (isLeft || pattern !== LOG) renameSync(aside, file);
      after();
    }
  });
  return fault;
}

describe.each([
  ['memory', 'store-000001'],
  ['disk', 'rows-000001'],
])('with the state in %s, LevelDB skips the log of %s', (state, name) => {
  test.each([cannotOpen, cannotRead, notListed])('once: %o', async (replace) => {
    const member = await loneMember(state);
    const fault = hinder(path.join(member.data, name), LOG, replace, 1);
    expect(await member.countKeys()).toBe(10);
    expect(fault.left).toBe(0);
    // The first start took its keys from our own reader.
    expect(await member.countKeys()).toBe(10);
    expect(readdirSync(path.join(member.data, name)).join()).not.toContain('held');
  });

  test('each time, or the member is killed right after that', async () => {
    const member = await loneMember(state);
    const killed = temporaryFolder();
    const copy = () =>
      existsSync(`${killed}/lock`) || cpSync(member.data, killed, { recursive: true });
    const fault = hinder(path.join(member.data, name), LOG, cannotOpen, Infinity, copy);
    await expect(member.start()).rejects.toThrow(/could not read its log.*start the member again/);
    fault.left = 0;
    expect(await member.countKeys()).toBe(10);

    rmSync(member.data, { recursive: true });
    cpSync(killed, member.data, { recursive: true });
    expect(await member.countKeys()).toBe(10);
  });
});

test("LevelDB's skipping the log of a protocol loses no record", async () => {
  const directory = temporaryFolder();
  const first = await openRecords(directory, true);
  await first.store.write([['key', Uint8Array.of(1)]]);
  await first.store.close();
  const fault = hinder(path.join(directory, 'records'), LOG, cannotOpen, 1);
  await (await openRecords(directory, false)).store.close();
  const last = await openRecords(directory, false);
  expect([fault.left, last.records?.size]).toEqual([0, 1]);
  await last.store.close();
});

test('rows whose CURRENT LevelDB fails to look up are not created anew', async () => {
  const member = await loneMember('disk');
  hinder(path.join(member.data, 'rows-000001'), /^CURRENT/, notListed, 1);
  await expect(member.start()).rejects.toMatchObject({ code: 'DIRECTORY_UNUSABLE' });
  expect(await member.countKeys()).toBe(10);
});

test('a held log is dropped if an earlier release has written since', async () => {
  const member = await loneMember('disk');
  const log = member.file('rows-000001', LOG);
  const bytes = fs.readFileSync(log);
  const node = await member.start();
  await put(node, 'later');
  await node.snapshot();
  await node.stop();
  fs.writeFileSync(`${log}.held`, bytes);
  expect(await member.countKeys()).toBe(11);
  expect(existsSync(`${log}.held`)).toBe(false);
});

test('a start that fails after LevelDB has opened leaves no database locked', async () => {
  const member = await loneMember('disk');
  const error = Object.assign(new Error('IO error'), { code: 'LEVEL_IO_ERROR' });
  const spy = vi.spyOn(ClassicLevel.prototype, '_getSync').mockImplementation(() => {
    throw error;
  });
  onTestFinished(() => spy.mockRestore());
  await expect(member.start()).rejects.toMatchObject({ code: 'DIRECTORY_UNUSABLE' });
  spy.mockRestore();
  expect(await member.countKeys()).toBe(10);
});

test('the tail marker is written only when what a kill left of the log is durable', async () => {
  const directory = temporaryFolder();
  await createMember(directory);
  const first = await openMember(directory);
  first.store.persist(write(1, 1, entries(1, 3, 1)));
  await first.close();

  const folder = path.join(directory, 'store-000001');
  const log = newestFile(folder, LOG);
  const steps = [];
  // LevelDB deletes a log after it has synced a table with its contents.
  const files = new DurableFiles((step) => existsSync(log) || steps.push(step));
  await (await openMember(directory, 'default', { files })).close();
  const synced = `sync ${folder}`;
  const marked = `overwrite ${path.join(folder, 'WITNESS')}`;
  expect(steps).toEqual([synced, `remove ${log}.held`, synced, marked]);
});
