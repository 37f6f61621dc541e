/**
 * Proves when a join counts as ended, also in a directory of 0.8.0, which has no record of that.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { firstConfiguration, newMember } from 'seedraft/core';
import { expect, onTestFinished, test } from 'vitest';
import { JoinRecord } from '../../packages/node/src/join/join-record.ts';

const INCARNATION = 'a'.repeat(32);

function emptyDirectory() {
  const directory = mkdtempSync(path.join(tmpdir(), 'join-record-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Member 4, with its roles by the index of their entries. Earlier entries are compacted. */
function raftWith(roles, commitIndex) {
  const all = Object.entries(roles).map(([index, role]) => {
    const own =
      role === 'demoted' ? { ...newMember(4, 'learner'), demoted: true } : newMember(4, role);
    return {
      index: Number(index),
      configuration: firstConfiguration([newMember(1, 'voter'), own]),
    };
  });
  const configurationAt = (upTo) => all.findLast(({ index }) => index <= upTo) ?? all[0];
  return { id: 4, commitIndex, configurationIndex: all.at(-1).index, configurationAt };
}

test.each([
  ['in the middle of a join', { 5: 'learner' }, 9, false],
  ['with a promotion that may be overwritten', { 5: 'learner', 7: 'voter' }, 6, false],
  ['with a committed promotion', { 5: 'learner', 7: 'voter' }, 7, true],
  ['with a demotion in its log, at its start', { 5: 'learner', 7: 'voter', 9: 'learner' }, 5, true],
  ['that was a first member, and is demoted', { 0: 'voter', 9: 'learner' }, 0, true],
  ['with a demotion of level 2 in its snapshot', { 9: 'demoted' }, 20, true],
  ['of a cluster that has not begun', { 0: 'voter' }, 0, false],
])('a member %s', (_, roles, commitIndex, hasEnded) => {
  const directory = emptyDirectory();
  const start = (raft) => new JoinRecord(directory, INCARNATION, true).update(raft);
  expect(start(raftWith(roles, commitIndex))).toBe(hasEnded);
  // At level 1, a compacted log shows only a learner.
  expect(start(raftWith({ 30: 'learner' }, 40))).toBe(hasEnded);
});

test('a member without the option join writes the record only when it is demoted', () => {
  const directory = emptyDirectory();
  const record = new JoinRecord(directory, INCARNATION, false);
  record.update(raftWith({ 0: 'voter' }, 5));
  expect(readdirSync(directory)).toEqual([]);
  record.update(raftWith({ 30: 'learner' }, 40));
  expect(readdirSync(directory)).toEqual([`joined-${INCARNATION}`]);
});

test('the record of a discarded member does not count for the next one in its directory', () => {
  const directory = emptyDirectory();
  expect(new JoinRecord(directory, INCARNATION, true).update(raftWith({ 0: 'voter' }, 5))).toBe(
    true,
  );
  expect(
    new JoinRecord(directory, 'b'.repeat(32), true).update(raftWith({ 7: 'learner' }, 9)),
  ).toBe(false);
});

test('a replacement is unfinished until its joint change is left, also after a restart', () => {
  const learner = firstConfiguration([newMember(1, 'voter'), newMember(4, 'learner')]);
  const left = firstConfiguration([newMember(1, 'voter'), newMember(4, 'voter')]);
  const all = [learner, { ...left, outgoing: [1, 3], autoLeave: true }, left];
  const directory = emptyDirectory();
  const whyAt = (commitIndex, configurationIndex) => {
    const configurationAt = (upTo) => ({
      index: Math.max(1, upTo),
      configuration: all[Math.max(1, upTo) - 1],
    });
    const raft = { id: 4, commitIndex, configurationIndex, configurationAt };
    const record = new JoinRecord(directory, INCARNATION, true);
    record.update(raft);
    return record.whyUnfinished(raft);
  };
  expect([whyAt(1, 1), whyAt(1, 2)]).toEqual(Array(2).fill(expect.stringContaining('not a voter')));
  expect([whyAt(2, 2), whyAt(2, 3)]).toEqual(Array(2).fill(expect.stringContaining('not removed')));
  expect(whyAt(3, 3)).toBeNull();
});

test('a joint configuration that only an operator leaves does not keep a new voter waiting', () => {
  const voters = firstConfiguration([newMember(1, 'voter'), newMember(4, 'voter')]);
  const configuration = { ...voters, outgoing: [1], autoLeave: false };
  const configurationAt = () => ({ index: 2, configuration });
  const raft = { id: 4, commitIndex: 2, configurationIndex: 2, configurationAt };
  expect(new JoinRecord(emptyDirectory(), INCARNATION, true).whyUnfinished(raft)).toBeNull();
});
