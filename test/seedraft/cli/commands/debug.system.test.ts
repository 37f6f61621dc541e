/**
 * Proves what `debug` shows of a log and a directory, and that it forces a new cluster only with
 * consent.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { Client } from '../../../../packages/client/src/client.ts';
import { ADA, notesOf, worldOf } from '../../../server/machines/applications.ts';
import { spyOn, terminalWithMember } from './terminal.ts';

test('entries show the rows that they change, from a member and from its directory', async () => {
  const { node, data, text, json, refuses } = await terminalWithMember({
    machine: notesOf(worldOf()),
  });
  await text(`call write "a\u202eb" --caller-token ${ADA}`);
  await text(`call write "${'x'.repeat(200)}" --caller-token ${ADA}`);
  const all = (await text(`debug entries ${node.clientAddress} --json`))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const entry = all.find(({ rows }) => rows?.[0]?.table === 'notes');
  expect(entry.rows).toEqual([{ table: 'notes', key: 'ada', row: 'a\u202eb' }]);
  expect(entry.date).toBeGreaterThan(Date.UTC(2020));
  expect(all[0]).not.toHaveProperty('rows');

  const one = `--from ${entry.index} --to ${entry.index}`;
  expect(await json(`debug entries ${node.clientAddress} ${one} --json`)).toEqual(entry);
  expect(await json(`debug entries ${data} ${one} --json`)).toEqual(entry);
  const shown = await text(`debug entries ${data}`);
  expect(shown).toContain(' changes [{"table":"notes","key":"ada","row":"a\\u202eb"}]\n');
  expect(shown).toMatch(/ changes .{100}\.{3}$/m);
  expect(shown).not.toContain('changes []');
  expect(await text(`debug persisted ${data}`)).toMatch(
    /^belongs to .*notes.*\nhard state +term \d+, vote for 1$/m,
  );
  await refuses('debug entries .', '. holds no member');
});

test('force-configuration needs --yes or the name of the cluster, typed at a terminal', async () => {
  const { node, data, seedraft, json, refuses } = await terminalWithMember();
  await node.stop();
  const cluster = async () => (await json(`debug persisted ${data} --json`)).identity.clusterId;
  const typing = (name) => {
    const stdin = Object.assign(Readable.from([`${name}\n`]), { isTTY: true });
    return seedraft(`debug force-configuration ${data} --cluster second`, { stdin });
  };
  await refuses(
    `debug force-configuration ${data}`,
    /continues as the only voter:.*nothing was changed/s,
  );
  await refuses(`debug force-configuration ${data} --yes --also nowhere`, 'nowhere');
  expect([(await typing('yes')).code, await cluster()]).toEqual([64, 'seedraft']);
  expect([(await typing('seedraft')).code, await cluster()]).toEqual([0, 'second']);

  const forced = await json(
    `debug force-configuration ${data} --yes --peer a:1 --client a:2 --jump 1e13 --json`,
  );
  expect(forced).toMatchObject({ oldClusterId: 'second', clusterId: await cluster(), jump: 1e13 });
  expect(forced.start).toContain('--peer-listen a:1 --client-listen a:2');
});

test('force-configuration says where it has kept damaged files', async () => {
  const { node, data, text } = await terminalWithMember();
  for (const value of ['first', 'to-be-damaged', 'last']) await text(`kv put k ${value}`);
  await node.stop();
  const log = readdirSync(data, { recursive: true })
    .map((name) => path.join(data, name))
    .find((file) => file.endsWith('.log') && readFileSync(file).includes('to-be-damaged'));
  writeFileSync(
    log,
    readFileSync(log, 'latin1').replace('to-be-damaged', 'it-is-damaged'),
    'latin1',
  );
  const printed = await text(`debug force-configuration ${data} --yes`);
  const [, kept] = /^The damaged files are still in (.*): remove/m.exec(printed);
  expect(readdirSync(kept)).toContain(path.basename(log));
});

test('node shows the problems of a member, and a full disk', async () => {
  const { node, text } = await terminalWithMember();
  expect(await text(`debug node ${node.clientAddress}`)).toMatch(/^disk +sound$/m);
  const problems = [{ code: 'DISK_FULL', subject: '', sentence: 'Free some space.' }];
  spyOn(Client.prototype, 'status').mockResolvedValue({ ...node.status(), problems });
  expect(await text(`debug node ${node.clientAddress}`)).toMatch(
    /^disk +full\nproblem +Free some/m,
  );
});
