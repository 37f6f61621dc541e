/**
 * Proves with `serve` and scheduled backups that a cluster which has lost all its disks does not
 * begin again unasked, and that the manual's steps bring its newest rows back, also a second time.
 */
import { rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { readName } from '../../packages/server/src/s3/location.ts';
import { startStore, terminal } from '../seedraft/cli/commands/terminal.ts';
import { BIN } from '../tools/command.ts';
import { planMembers } from '../tools/members/cluster.ts';
import { freeAddress, isReady, MemberProcess, startMember } from '../tools/members.ts';
import { until } from '../tools/until.ts';

/** The campaign `tests` sets this variable, and has the time for three members. */
const SIZE = process.env.SEEDRAFT_PROPERTIES === undefined ? 1 : 3;
const PREFIX = 's3://bucket/team/';
const MACHINE = `import { defineMachine, table } from 'seedraft';
  export default defineMachine({ state: () => ({ users: table() }), commands: { nothing() {} } });`;

async function deployment(size) {
  const { store } = await startStore();
  const members = await planMembers(size);
  for (const member of members) member.http = await freeAddress();
  const list = members.map((one) => `${one.id}=${one.peerAddress}/${one.clientAddress}`).join();
  const endpoints = members.map(({ clientAddress }) => clientAddress).join();
  const user = terminal({ env: { ...store.environment, SEEDRAFT_ENDPOINTS: endpoints } });

  function start(member, line) {
    const args = `${line} --bootstrap --id ${member.id} --members ${list}
      --data ${user.file(`n${member.id}`)}
      --peer-listen ${member.peerAddress} --client-listen ${member.clientAddress}
      --http-listen ${member.http} --backup ${PREFIX}`.split(/\s+/);
    const command = { file: process.execPath, args: [BIN, ...args], cwd: user.file('.') };
    const started = new MemberProcess({ ...command, env: store.environment }).start();
    onTestFinished(() => started.end('SIGKILL'));
    member.process = started;
    return started;
  }
  async function loseDisk(member) {
    await member.process.end('SIGKILL');
    rmSync(user.file(`n${member.id}`), { recursive: true, force: true });
  }
  return { ...user, store, members, list, endpoints, start, loseDisk };
}

const ready = (member) =>
  until(
    'a ready member',
    () => isReady(member.http),
    () => member.process.output,
  );

test('after each of two total losses, a restore has the newest rows', async () => {
  const { store, members, list, endpoints, start, loseDisk, text, json, write } =
    await deployment(SIZE);
  write('machine.mjs', MACHINE);
  let [cluster, rows] = ['shop', ''];
  const serve = (member) =>
    start(
      member,
      `serve --cluster ${cluster} --join ${endpoints} --machine machine.mjs --backup-every 1s --backup-keep 2`,
    );
  const ownBackups = () =>
    store.keys('bucket').filter((key) => readName(key).clusterId === cluster);

  members.forEach(serve);
  await Promise.all(members.map(ready));
  for (const key of [1, 2]) {
    await until('a backup without the next row', () => ownBackups().length > 0);
    rows += `${JSON.stringify({ key, row: 'user' })}\n`;
    write('rows', rows);
    await text('rows import users rows --timeout 60s');
    const { index } = await json(`backup after-${key} --json --timeout 60s`);
    await until('backup-keep has deleted the earlier backups', () =>
      ownBackups().every((one) => readName(one).index >= index),
    );

    await Promise.all(members.map(loseDisk));
    await Promise.all(
      members.map((member) => serve(member).said(/not created again. This member waits/)),
    );
    for (const { http, process } of members) {
      expect([await isReady(http), (await fetch(`http://${http}/healthz`)).ok]).toEqual([
        false,
        true,
      ]);
      await process.end('SIGTERM');
    }

    const { file } = await json(`backup --check ${PREFIX} --latest --json`);
    for (const { id } of members)
      cluster = (await json(`restore ${file} --data n${id} --id ${id} --members ${list} --json`))
        .clusterId;
    members.forEach(serve);
    await Promise.all(members.map(ready));
    expect(await text('rows export users --timeout 60s')).toBe(rows);
  }
});

test('a bootstrap waits for the store, is refused by backups, and can ignore both', async () => {
  const { store, members, start, loseDisk } = await deployment(1);
  const [member] = members;
  await store.stop();
  const first = start(member, 'serve --cluster shop');
  await first.said(/BACKUPS_UNCHECKED: .* is not created until .* --ignore-backups/);
  await store.start();
  await first.said(/made and verified/);

  await loseDisk(member);
  const second = start(member, 'serve --cluster shop');
  expect(await second.ended).toBe(64);
  expect(second.output).toMatch(/BACKUPS_EXIST: .*--join.*--latest.*--ignore-backups/s);

  await store.stop();
  await start(member, 'serve --cluster shop --ignore-backups').said(/Remove the setting/);
  await ready(member);
});

test('a member that waits joins once its cluster is back, even without the store', async () => {
  const { store, members, start } = await deployment(1);
  const backup = { bytes: Buffer.alloc(1), metadata: {}, modified: new Date() };
  store.objects.set('bucket/team/shop/20300101T000000.000Z-entry-5.backup', backup);
  const clientAddress = await freeAddress();
  await start(members[0], `serve --cluster shop --join ${clientAddress}`).said(/This member waits/);
  await store.stop();
  const other = await startMember({ cluster: 'shop', clientAddress });
  await ready(members[0]);
  expect(other.status().configuration.members).toHaveLength(2);
});
