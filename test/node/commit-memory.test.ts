/**
 * Proves that the saved commit index survives a restart, is never taken from another member, and
 * reports dropped entries exactly once.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { CommitMemory } from '../../packages/node/src/storage/commit-memory.ts';

const root = mkdtempSync(path.join(tmpdir(), 'seedraft-commits-'));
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
  writeFileSync(path.join(root, 'last-commit.json'), '{"incarn');
  expect(new CommitMemory(root, 'a', 9).drop(1)).toBe(0);
  const nowhere = new CommitMemory(path.join(root, 'nowhere'), 'a', 9);
  nowhere.note(3);
  expect(nowhere.drop(2)).toBe(3);
});
