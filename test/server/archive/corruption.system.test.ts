/** Proves that a backup of corrupt rows neither enters a bucket by itself, nor spoils a restore. */
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  decodeSegment,
  encodeSegment,
  parseSegmentName,
} from '../../../packages/replica/src/index.ts';
import { openDatabase } from '../../../packages/store/src/level/database.ts';
import { encodeBackup, readBackup } from '../../../packages/store/src/level/index.ts';
import { locationOf, newestIn } from '../../../packages/store/src/level/row-folders.ts';
import { statusAt } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';
import { deployment, PREFIX } from './deployment.ts';

test('a replay goes around a backup with a wrong digest, and a member schedules none', async () => {
  const cluster = await deployment(1, '--archive-every 20ms --state disk');
  const { store, archived, text, seedraft, file } = cluster;
  const [member] = cluster.members;
  const { history } = await cluster.bootstrap();
  const client = await cluster.client();
  await client.kv().put('key', 'right');
  await text(`backup ${PREFIX}`);
  await client.kv().put('later', 1);
  const { stateDigest } = await archived();
  await member.process.end('SIGKILL');

  const backups = () => [...store.objects.keys()].filter((key) => key.endsWith('.backup')).sort();
  const newest = backups().at(-1);
  writeFileSync(file('sound'), store.objects.get(newest).bytes);
  const sound = readBackup(file('sound'));
  const state = Buffer.from(sound.readChunk(0));
  state.write('wrong', state.indexOf('right'));
  const parts = [];
  for await (const part of encodeBackup(sound.about, [state])) parts.push(part);
  store.objects.set(newest, { ...store.objects.get(newest), bytes: Buffer.concat(parts) });

  const env = { COLUMNS: '10000' };
  const warns = expect.stringContaining('does not match its digest');
  async function restore(data, ...flags) {
    const line = `restore ${[PREFIX, ...flags].join(' ')} --latest --data ${data} --members 1=a:1/a:2 --json`;
    const { code, stdout, stderr } = await seedraft(line, { env });
    return { code, stderr, isRight: JSON.parse(stdout).stateDigest === stateDigest };
  }
  const check = await seedraft(`backup --check ${PREFIX} --latest`, { env });
  expect(check).toMatchObject({ code: 1, stderr: warns });
  expect(await restore('around')).toEqual({ code: 0, stderr: warns, isRight: true });

  // A write to a key that is back spoils the digests that its member records.
  const last = cluster.segments().at(-1);
  const object = store.objects.get(last);
  const segment = decodeSegment(history.id, parseSegmentName(last.split('/log/')[1]), object.bytes);
  const bytes = Buffer.from(encodeSegment({ ...segment, digest: 'f'.repeat(16) }));
  store.objects.set(last, { ...object, bytes });
  expect((await restore('refused')).stderr).toMatch(/REPLAY_DIFFERS.*--ignore-digests/);
  expect(await restore('ignored', '--ignore-digests')).toMatchObject({ code: 0, isRight: true });

  for (const key of backups().slice(0, -1)) store.objects.delete(key);
  expect(await restore('unasked')).toMatchObject({ code: 64, stderr: warns });
  expect(await restore('as-it-is', '--ignore-digests')).toEqual({
    code: 0,
    stderr: warns,
    isRight: false,
  });

  const database = await openDatabase(locationOf(file('n1'), newestIn(file('n1'))), 'existing');
  const { rows } = await database.read('m', 'n', 100);
  await database.write({ deletes: [rows.find(({ key }) => key.endsWith('kkey')).key], puts: [] });
  await database.close();
  store.objects.delete(newest);
  // A member with corrupt rows does not become ready.
  await cluster.start(member, member.line, {}, statusAt);
  const failure = await until('a failed backup', async () =>
    (await statusAt(member.http)).problems.find(({ code }) => code === 'BACKUP_FAILED'),
  );
  expect([failure.sentence, backups()]).toEqual([expect.stringContaining('STATE_CORRUPT'), []]);
});
