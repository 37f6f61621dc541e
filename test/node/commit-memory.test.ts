/**
 * What a member remembers of commits outlives it, is never another's, and names what is dropped
 * exactly once.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { CommitMemory } from '../../packages/node/src/storage/commit-memory.ts';

const root = mkdtempSync(path.join(tmpdir(), 'seedraft-commits-'));
afterAll(() => rmSync(root, { recursive: true }));

test('committed entries that are dropped after a restart are named, once', () => {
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

test('of a log that was cut, by force-configuration for example, nothing is missed that is not there', () => {
  new CommitMemory(root, 'cut', 9).note(9);
  expect(new CommitMemory(root, 'cut', 5).drop(6)).toBe(0);
});

test('a file cut short, or no directory at all, is no knowledge and no trouble', () => {
  writeFileSync(path.join(root, 'last-commit.json'), '{"incarn');
  expect(new CommitMemory(root, 'a', 9).drop(1)).toBe(0);
  const nowhere = new CommitMemory(path.join(root, 'nowhere'), 'a', 9);
  nowhere.note(3);
  expect(nowhere.drop(2)).toBe(3);
});
