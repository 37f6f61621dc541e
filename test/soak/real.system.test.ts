/** Runs those campaigns on real members that prove something of the product which no other test does. */
import { expect, test } from 'vitest';
import { temporaryFolder } from '../tools/members.ts';
import { smoke } from '../tools/smoke.ts';

test('an archive is written, pruned and restored through a faulty store with object lock', async () => {
  const { segments, restores, faults, refusedByLock } = (
    await smoke('faulty-store', '--json')
  ).json();
  expect(refusedByLock.overwrites).toBeGreaterThan(0);
  expect(segments).toBeGreaterThan(40);
  expect(restores).toHaveLength(1);
  expect(Math.min(faults.writing, faults.restoring)).toBeGreaterThan(0);
});

test('SIGHUP takes exactly the certificates with which a new member accepts a connection', async () => {
  const { taken, refused, thrown } = (await smoke('certificates', '--json')).json();
  expect(Math.min(taken, thrown, refused - thrown)).toBeGreaterThan(0);
});

test("the logs of real members name a leader's pause", async () => {
  const { answers } = (await smoke('incidents', '--json', '--out', temporaryFolder())).json();
  expect(Object.values(answers)).toMatchObject([{ incident: 'pause at the leader' }]);
});

test('the first steps work with CRLF files, and with spaces in all paths', async () => {
  const { passed } = (await smoke('platforms', '--json')).json();
  expect(passed).toEqual(expect.arrayContaining(['replay on host', 'cluster on host']));
});
