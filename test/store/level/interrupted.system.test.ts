/**
 * Proves that each database starts from the states in which a power cut has interrupted a change of
 * LevelDB's files, and that damage to a completed change stays damage. The campaign `power-cuts`
 * draws such states from the system calls of real members.
 */
import fs from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { readLog, Version } from '../../../packages/store/src/index.ts';
import { openRecords } from '../../../packages/store/src/level/index.ts';
import { encodeVersionEdit, frameRecord } from '../../../sim/src/disk/level-format.ts';
import { temporaryFolder } from '../../tools/members.ts';
import { loneMember, newestFile } from './lone-member.ts';

async function memberWith(state, folder) {
  const member = await loneMember(state);
  return { folder: path.join(member.data, folder), countKeys: () => member.countKeys() };
}

async function records() {
  const data = temporaryFolder();
  for (const round of ['a', 'b']) {
    const { store } = await openRecords(data, true);
    for (let n = 0; n < 5; n += 1) await store.write([[round + n, new Uint8Array(9)]]);
    await store.close();
  }
  async function countKeys() {
    const opened = await openRecords(data, false);
    if (opened.outcome !== 'open') throw new Error(opened.sentence);
    await opened.store.close();
    return opened.records.size;
  }
  return { folder: path.join(data, 'records'), countKeys };
}

const manifestIn = (folder) => newestFile(folder, /^MANIFEST/);

/** Appends the edit of a flush whose table and new log have no names. Returns its offset. */
function appendFlush(folder) {
  const bytes = fs.readFileSync(manifestIn(folder));
  const version = new Version();
  for (const record of readLog(bytes).records) version.apply(record.bytes);
  const key = new Uint8Array(600).fill(1);
  const added = [{ level: 0, number: 91, size: 5000, smallest: key, largest: key }];
  const edit = { ...version, deleted: [], added, logNumber: 90, nextFileNumber: 92 };
  fs.appendFileSync(manifestIn(folder), frameRecord(encodeVersionEdit(edit), bytes.length));
  return bytes.length;
}

function change(file, edit) {
  const bytes = fs.readFileSync(file);
  edit(bytes);
  fs.writeFileSync(file, bytes);
}

describe.each([
  ['the log', () => memberWith('memory', 'store-000001')],
  ['the rows', () => memberWith('disk', 'rows-000001')],
  ["a protocol's records", records],
])('%s', (_, create) => {
  test.each([
    ['an edit without its files', appendFlush],
    [
      'an edit without its last sector',
      (folder) => {
        appendFlush(folder);
        change(manifestIn(folder), (bytes) => bytes.fill(0, 1024));
      },
    ],
    [
      'an edit without its first sector',
      (folder) => {
        const offset = appendFlush(folder);
        change(manifestIn(folder), (bytes) => bytes.fill(0, offset, 512));
      },
    ],
    [
      'a CURRENT that names the deleted MANIFEST',
      (folder) => fs.writeFileSync(path.join(folder, 'CURRENT'), 'MANIFEST-000002\n'),
    ],
  ])('opens twice after %s', async (_, interrupt) => {
    const { folder, countKeys } = await create();
    interrupt(folder);
    expect([await countKeys(), await countKeys()]).toEqual([10, 10]);
  });
});

test.each([
  [
    'a flipped bit in the last edit',
    (folder) => {
      change(manifestIn(folder), (bytes) => {
        bytes[bytes.length - 3] ^= 1;
      });
    },
  ],
  [
    'an edit without its files, after the old log was deleted',
    (folder) => {
      appendFlush(folder);
      fs.rmSync(newestFile(folder, /\.log$/));
    },
  ],
  ['two edits without their files', (folder) => [appendFlush(folder), appendFlush(folder)]],
  [
    'a CURRENT that names a later MANIFEST',
    (folder) => fs.writeFileSync(path.join(folder, 'CURRENT'), 'MANIFEST-000099\n'),
  ],
])('%s is damage, and no file is changed', async (_, damage) => {
  const { folder, countKeys } = await records();
  damage(folder);
  const contents = () =>
    fs.readdirSync(folder).map((name) => fs.readFileSync(path.join(folder, name)));
  const before = contents();
  await expect(countKeys()).rejects.toThrow('is damaged');
  expect(contents()).toEqual(before);
});
