/**
 * Proves with real members that `status`, /readyz and /metrics tell when nothing can be restored,
 * and that a copy of a data directory deletes none of the original's backups.
 */
import { cpSync } from 'node:fs';
import { expect, test } from 'vitest';
import { until } from '../../tools/until.ts';
import { deployment, PREFIX } from './deployment.ts';

const NO_ARCHIVE = { SEEDRAFT_ARCHIVE: undefined, SEEDRAFT_ARCHIVE_EVERY: undefined };
const backupsIn = (store) => store.keys('bucket').filter((key) => key.endsWith('.backup'));

test('failed or lost backups are reported, and --bootstrap is refused even if only the archive is left', async () => {
  const cluster = await deployment(1, '--backup-every 1s --backup-keep 1 --archive-every 20ms');
  const { store, members, start, leader, text } = cluster;
  const [member] = members;
  const page = (path) => fetch(`http://${member.http}${path}`);
  const hasProblems = (...codes) =>
    until(`the problems ${codes}`, async () => {
      const { problems } = (await leader()).status;
      return (
        problems
          .map(({ code }) => code)
          .sort()
          .join() === codes.join()
      );
    });
  const refuseBackups = ({ method, path }) =>
    method === 'PUT' && path.endsWith('.backup') ? 'AccessDenied' : undefined;

  store.meanwhile = refuseBackups;
  await start(member, '--bootstrap --cluster shop --data old');
  await text('kv put orders 1');
  await hasProblems('BACKUP_FAILED', 'BACKUP_NEEDED');
  expect(await text('status')).toMatch(/archive: nothing can be restored.*S3_DENIED/s);
  const ready = await page('/readyz');
  expect([ready.status, await ready.text()]).toEqual([
    200,
    expect.stringMatching(/no usable backup/),
  ]);
  const metrics = await (await page('/metrics')).text();
  expect(metrics).toMatch(/^seedraft_problem\{code="BACKUP_FAILED".* 1$/m);
  expect(metrics).toMatch(/^seedraft_restorable 0$/m);

  store.meanwhile = ({ method }) => (method === 'DELETE' ? 'AccessDenied' : undefined);
  await cluster.archived();
  expect(await text('status')).toMatch(/archive: up to date.*\nrestorable: from entry/);
  expect(await (await page('/metrics')).text()).toMatch(/^seedraft_restorable 1$/m);

  await hasProblems('BACKUP_STORE');

  store.meanwhile = refuseBackups;
  for (const key of backupsIn(store)) store.objects.delete(`bucket/${key}`);
  await hasProblems('BACKUP_FAILED', 'BACKUP_NEEDED', 'BACKUP_STORE');
  await member.process.end('SIGKILL');
  await expect(start(member, '--bootstrap --cluster shop --data empty')).rejects.toThrow(
    /BACKUPS_EXIST.*has an archive of the log/s,
  );
});

test('without an archive, a copied cluster deletes no backup of the original, and only --check follows it, until both have run', async () => {
  const { store, members, list, start, file, seedraft, refuses } = await deployment(
    1,
    '--backup-every 1s --backup-keep 1',
  );
  const [member] = members;
  const founding = '--bootstrap --cluster shop --data original';
  await start(member, founding, NO_ARCHIVE);
  await member.process.said(/deleted 1 old backup/);
  await member.process.end('SIGTERM');
  const before = backupsIn(store);

  cpSync(file('original'), file('copy'), { recursive: true });
  await start(member, '--data copy', NO_ARCHIVE);
  await member.process.said(
    /before this data directory was copied or moved.*deleted 1 old backup/s,
  );
  await member.process.end('SIGTERM');
  expect(backupsIn(store)).toEqual(expect.arrayContaining(before));

  const restore = `restore ${PREFIX} --latest --members ${list} --data`;
  const check = `backup --check ${PREFIX} --latest`;
  await refuses(`${restore} moved`, /may be a rehearsal/);
  expect(await seedraft(check)).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/following.*copy for a test/s),
  });
  // Run the original again, and then the copy, which deletes its own earlier backup.
  for (const data of ['original', 'copy']) {
    await start(member, `--data ${data}`, NO_ARCHIVE);
    await member.process.said(/deleted \d old backup/);
    await member.process.end('SIGTERM');
  }
  await refuses(check, /--latest: several/);
});

test('status names a member with other settings for backups', async () => {
  const { members, list, start, text, archived } = await deployment(2);
  const flags = (id) => `--bootstrap --cluster shop --id ${id} --members ${list} --data n${id}`;
  await Promise.all([
    start(members[0], flags(1)),
    start(members[1], `${flags(2)} --backup ${PREFIX}other/ --archive 7m`),
  ]);
  await archived();
  const lines = (await text('status')).replaceAll(/\s+/g, ' ');
  expect(lines).toContain(`n1 has --backup ${PREFIX} --archive 1h`);
  expect(lines).toContain(`n2 has --backup ${PREFIX}other/ --archive 7m`);
});
