/**
 * Proves that members of the previous release and of this version continue one archive, through an
 * upgrade and a rollback, and that each version restores what the other has written.
 */
import { symlinkSync } from 'node:fs';
import path from 'node:path';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { PATIENT } from '../seedraft/cli/commands/terminal.ts';
import { deployment, PREFIX } from '../server/archive/deployment.ts';
import { BIN, runProgram } from '../tools/command.ts';
import { MemberProcess } from '../tools/members/process.ts';
import { freeAddress, isReady, startMember } from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { releasedBuild } from './build.ts';

/**
 * The old release has no AWS SDK. Run through a symlink, it finds the one in the working folder.
 */
const OLD = [
  '--preserve-symlinks',
  '--preserve-symlinks-main',
  'release/packages/seedraft/bin/seedraft.js',
];
const NEW = [BIN];
const KEYS = [...'abcdefg'];

test('an archive outlasts an upgrade and a rollback', async ({ skip }) => {
  const build = await releasedBuild();
  if (build === null) skip();
  const cluster = await deployment(3);
  const { store, members, list, leader, archived, backupsOf, seedraft, json, file } = cluster;
  const [n1, n2, n3] = members;
  const place = { cwd: file('.'), env: store.environment };
  symlinkSync(build, file('release'));
  symlinkSync(path.join(ROOT, 'node_modules'), file('node_modules'));

  async function restart(member, program, flags = '') {
    await member.process?.end('SIGTERM');
    const { id, peerAddress, clientAddress, http } = member;
    const line = `serve --bootstrap --cluster shop --id ${id} --members ${list}
      --peer-listen ${peerAddress} --client-listen ${clientAddress} --http-listen ${http}
      --backup ${PREFIX} --archive 1h --archive-every 200ms ${flags}`;
    const args = [...program, ...line.trim().split(/\s+/), '--data', `${place.cwd}/n${id}`];
    const started = new MemberProcess({ file: process.execPath, args, ...place }).start();
    onTestFinished(() => started.end('SIGKILL'));
    member.process = started;
    await until('a ready member', () => {
      if (!started.isRunning) throw new Error(started.output);
      return isReady(http);
    });
  }

  await Promise.all(members.map((member) => restart(member, OLD)));
  const { history } = await archived();
  const client = await cluster.client();
  const model = {};
  let writes = 0;

  /** Writes until this member has both accepted and archived writes within one term as leader. */
  const writeUnder = (member) =>
    until(`writes under n${member.id}`, async () => {
      await seedraft(`leader transfer ${member.id}`);
      const { status: before } = await leader();
      if (before.id !== member.id) return null;
      for (let n = 0; n < 3; n += 1) {
        const key = KEYS[++writes % KEYS.length];
        await client.kv().put(key, writes);
        model[key] = writes;
      }
      const after = await archived();
      expect(after.history.id).toBe(history.id);
      return after.term === before.term && { index: after.appliedIndex, values: { ...model } };
    });

  const early = await writeUnder(n1);
  await restart(n1, NEW, '--backup-every 1s');
  const mixed = await writeUnder(n2);
  const backups = backupsOf(history.id).length;
  await until('a backup of this version', async () => {
    await writeUnder(n1);
    return backupsOf(history.id).length > backups;
  });
  await restart(n2, NEW);
  await restart(n3, NEW);
  await writeUnder(n2);
  await restart(n3, OLD);
  await writeUnder(n3);
  const last = await writeUnder(n2);
  await client.close();
  for (const member of members) await member.process.end('SIGKILL');

  const byOld = async (line) => {
    const args = [...OLD, ...line.split(' ')];
    const { code, stdout, stderr } = await runProgram(process.execPath, args, place);
    expect(code, stderr).toBe(0);
    return JSON.parse(stdout);
  };
  const restores = [
    [json, '--latest', last],
    [json, `--to ${early.index}`, early],
    [json, `--to ${mixed.index}`, mixed],
    [byOld, '--latest', last],
  ];
  for (const [at, [run, flags, { values }]] of restores.entries()) {
    const [address, clientAddress] = [await freeAddress(), await freeAddress()];
    const data = file(`restored-${at}`);
    const restored = await run(
      `restore ${PREFIX} ${flags} --data ${data} --members 1=${address}/${clientAddress} --json`,
    );
    expect(restored.history).toBe(history.id);
    const options = { data, address, clientAddress, cluster: restored.clusterId };
    expect(await valuesOf(options), `restore ${at}`).toEqual(values);
  }
});

async function valuesOf(options) {
  const node = await startMember({ ...options, config: PATIENT });
  const client = await connect({ endpoints: [node.clientAddress] });
  const values = {};
  for (const key of KEYS) values[key] = (await client.kv().get(key))?.value;
  await client.close();
  await node.stop();
  return values;
}
