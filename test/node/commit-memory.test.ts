/**
 * Proves that the saved commit index survives a restart, is never taken from another member, and
 * reports dropped entries exactly once.
 */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { CommitMemory } from '../../packages/node/src/storage/commit-memory.ts';

const root = mkdtempSync(path.join(tmpdir(), 'seedraft-commits-'));
const file = path.join(root, 'last-commit.json');
afterAll(() => rmSync(root, { recursive: true }));

test('committed entries that are dropped after a restart are reported once', () => {
  new CommitMemory(root, 'a', 9).note(9);
  expect(new CommitMemory(root, 'b', 9).drop(1)).toBe(0);
  new CommitMemory(root, 'a', 9).note(9);
  const again = new CommitMemory(root, 'a', 9);
  again.note(4);
  expect(again.drop(10)).toBe(0);
  expect(again.drop(7)).toBe(9);
  expect(again.drop(7)).toBe(0);
  expect(new CommitMemory(root, 'a', 9).drop(6)).toBe(6);
});

test('a log truncated on purpose, as by force-configuration, causes no false report', () => {
  new CommitMemory(root, 'cut', 9).note(9);
  expect(new CommitMemory(root, 'cut', 5).drop(6)).toBe(0);
});

test('a truncated file or a missing directory is ignored', () => {
  writeFileSync(file, '{"incarn');
  expect(new CommitMemory(root, 'a', 9).drop(1)).toBe(0);
  const nowhere = new CommitMemory(path.join(root, 'nowhere'), 'a', 9);
  nowhere.note(3);
  expect(nowhere.drop(2)).toBe(3);
});

test('the file is overwritten in place, and replaced only if its length changes', () => {
  const memory = new CommitMemory(root, 'busy', 999);
  memory.note(100);
  const { ino } = statSync(file);
  memory.note(101);
  expect(statSync(file).ino).toBe(ino);
  expect(JSON.parse(readFileSync(file, 'utf8')).index).toBe(101);
  memory.drop(5);
  expect(new CommitMemory(root, 'busy', 999).drop(1)).toBe(4);
});

test('a deleted file is created again', () => {
  const memory = new CommitMemory(root, 'deleted', 9);
  memory.note(1);
  rmSync(file);
  memory.note(3);
  expect(new CommitMemory(root, 'deleted', 9).drop(1)).toBe(3);
});
