/** Proves which backup `--latest` takes, and which backups prevent a bootstrap. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { selectBackup } from '../../packages/seedraft/src/cli/shared/s3-flags.ts';
import { S3Backups } from '../../packages/server/src/s3/backups.ts';
import { nameOf, readName } from '../../packages/server/src/s3/location.ts';
import { wholeNumber } from '../../packages/support/src/whole-number.ts';

const [RESTORED, FORCED] = ['shop-restored-0123abcd', 'shop-forced-4567cdef'];
const START = Date.UTC(2026, 0);
const restoredAt = (time) => `${RESTORED} ${1000 * (START + time) + 1e9}`;

/**
 * Builds a store from a comma-separated list of backups, oldest first. Each is written as
 * `folder index member term first`, where the last three are optional values for its metadata.
 */
function storeOf(written) {
  const objects = written.split(', ').map((text, takenAt) => {
    const [folder, index, member = folder, term, first] = text.split(' ');
    const key = `team/${folder}/${nameOf({ takenAt: START + takenAt, index: Number(index) })}`;
    const origin = { 'seedraft-members': member, 'seedraft-term': term, 'seedraft-first': first };
    return { key, modified: takenAt + 1, 'seedraft-entry': index, ...origin };
  });
  const bucket = {
    list: (prefix) => objects.filter(({ key }) => key.startsWith(prefix)),
    metadata: (wanted) => objects.find(({ key }) => key === wanted),
  };
  return new S3Backups(bucket, 'team/');
}

const latest = (written, mayAssumeSuccessor = true) =>
  selectBackup({ backups: storeOf(written) }, { latest: true, mayAssumeSuccessor });

test('backup names and --from accept any safe integer as a log index', async () => {
  await fc.assert(
    fc.property(fc.maxSafeNat(), (index) => {
      expect(readName(`shop/${nameOf({ takenAt: 0, index })}`).index).toBe(index);
      expect(wholeNumber('--from', `${index}`)).toBe(index);
    }),
  );
  expect(() => wholeNumber('--from', '9007199254740993')).toThrow('give a whole number');
});

test.each([
  ['two recoveries', `shop 9, ${RESTORED} 2e15, ${FORCED} 3e15`, 2],
  ['a recovery just after a backup', `shop 9, ${restoredAt(0.5)}`, 1],
  ['an idle cluster', 'shop 9, shop 9', 1],
  ['a wrong clock or a stale backup', 'shop 9, shop 5', 0],
  ['replaced members', 'shop 5 a, shop 9 b', 1],
  ['moved directories', 'shop 5 a 1 this, shop 6 a+1 2 this, shop 9 a+1 2 2-2', 2],
  ['another leader after a move', 'shop 6 a+1 2 this, shop 7 b+2 3 this', 1],
  ['a manual backup after a move', 'shop 6 a+1 2 this, shop 7 a 2, shop 9 a+1 2 1-2', 2],
  ['a leader that has not moved', 'shop 6 a+1 2 this, shop 7 a 3 this, shop 9 a+1 4 1-2', 2],
])('--latest finds the newest data despite %s', async (_, written, at) => {
  expect(readName(await latest(written)).takenAt).toBe(START + at);
});

test.each([
  ['a restored cluster', `shop 9, ${restoredAt(0.5)}`],
  ['a forced one', `shop 9, ${FORCED} 3e15`],
  ['copied directories', 'shop 5 a 1 this, shop 6 a+1 2 this, shop 9 a+1 2 2-2'],
])('a restore does not choose between an original and %s', async (_, written) => {
  await expect(latest(written, false)).rejects.toThrow(/may be a rehearsal.*(\n.*\.backup .*){2}$/);
});

test.each([
  ['another cluster', 'shop 5, blog 9'],
  ['another prefix', `shop 5, staging/${RESTORED} 2e15`],
  ['a cluster that outlived its copy', `${RESTORED} 2e15, shop 9`],
  ['a copy that runs beside its cluster', `${RESTORED} 2e15, shop 9, ${RESTORED} 3e15`],
  ['such a copy with backup-keep 1', `shop 9, ${restoredAt(-1)}`],
  ['a quiet original beside its copy', 'shop 6 a+1 2 this, shop 5 a 1 this, shop 9 a+1 2 1-2'],
  ['a busy one, and the copy has deleted its first backup', 'shop 7 a 1 this, shop 9 a+1 2 0-2'],
  ['one that had an election', 'shop 8 a+1 2 this, shop 7 a 3 this, shop 9 a+1 4 1-2'],
  ['a second copy of the same directory', 'shop 8 a+1 2 this, shop 9 a+2 2 this'],
  ['an empty cluster of the same name', 'shop 50 a, shop 2 b'],
])('--latest lists the candidates if there is %s', async (_, written) => {
  await expect(latest(written)).rejects.toThrow(/several clusters.*(\n.*\.backup .*){2}$/);
});

test.each([
  ['shop', 'shop 1', true],
  ['shop', `${RESTORED} 2e15`, true],
  [FORCED, 'shop 1', true],
  ['a/b', 'a%2Fb 1', true],
  ['shop', 'shop-2 1, blog 1, shop/shop 1, staging/shop 1', false],
])('the cluster %s has a backup among "%s": %s', async (name, written, expected) => {
  expect(await storeOf(written).traceOf(name)).toBe(expected ? 'backup' : null);
});
