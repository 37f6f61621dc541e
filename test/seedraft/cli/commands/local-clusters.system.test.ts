/** Proves that `cluster up` and `chaos` pass their flags on to the members that they start. */
import { readdirSync } from 'node:fs';
import { connect } from 'seedraft/client';
import { expect, test } from 'vitest';
import { encodeBackup, readBackup } from '../../../../packages/store/src/level/index.ts';
import { freePorts } from '../../../node/free-ports.ts';
import { startStore, terminal, terminalWithMember } from './terminal.ts';

test('cluster up restores the newest backup of a store', async () => {
  const { store, env } = await startStore();
  const { seedraft, text, read } = await terminalWithMember({}, env);
  await text('kv put k v');
  await text(`backup s3://bucket/old/ --s3-endpoint ${store.endpoint}`);

  const port = await freePorts(4);
  const passed = `--log-level error --api-origin http://a --state disk --backup s3://bucket/new/
    --backup-every 1h --backup-keep 3 --s3-endpoint ${store.endpoint} --api-testing`;
  const inspect = async () => {
    const [member] = JSON.parse(read('.seedraft/cluster.json')).members;
    const client = await connect({ endpoints: [member.client], timeouts: { call: 60_000 } });
    const { value } = await client
      .kv()
      .get('k')
      .finally(() => client.close());
    return { value, start: member.start.join(' ') };
  };
  let seen;
  const onOutput = (printed, interrupt) => {
    if (printed.includes('A cluster of 1 runs')) seen = inspect().finally(interrupt);
  };
  const { code, stderr } = await seedraft(
    `cluster up -n 1 --port ${port} --api distraft=${port + 3} --restore s3://bucket/old/ --latest ${passed}`,
    { onOutput },
  );
  expect([code, stderr]).toEqual([0, expect.not.stringContaining(' info ')]);
  expect(await seen).toEqual({
    value: 'v',
    start: expect.stringContaining(passed.replaceAll(/\s+/g, ' ')),
  });
});

test('cluster up takes a backup with a wrong digest only when it is told to', async () => {
  const { seedraft, text, file, write, refuses } = await terminalWithMember();
  await text('kv put k right');
  await text('backup sound');
  const sound = readBackup(file('sound'));
  const state = Buffer.from(sound.readChunk(0));
  state.write('wrong', state.indexOf('right'));
  const parts = [];
  for await (const part of encodeBackup(sound.about, [state])) parts.push(part);
  write('corrupt', Buffer.concat(parts));

  const port = await freePorts(3);
  await refuses(`cluster up -n 1 --port ${port} --restore corrupt`, '--ignore-digests');
  const onOutput = (printed, interrupt) => printed.includes('A cluster of 1 runs') && interrupt();
  const started = await seedraft(
    `cluster up -n 1 --port ${port} --restore corrupt --ignore-digests`,
    { onOutput },
  );
  expect(started).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('A cluster of 1 runs'),
  });
});

test('chaos keeps the logs and the data of a run that passes, if it is asked to', async () => {
  const { json, read, file, refuses } = terminal();
  const { folder } = await json(
    'chaos -n 1 --faults none --for 1s --seed mine --clients 2 --rate 37 --state disk --data kept --save --json',
  );
  expect(JSON.parse(read(`${folder}/plan.json`))).toMatchObject({
    seed: 'mine',
    state: 'disk',
    workload: { clients: 2, rate: 37 },
  });
  expect([readdirSync(file('kept')).length, readdirSync(file(`${folder}/logs`)).length]).toEqual([
    1, 1,
  ]);
  await refuses('chaos --api redis,uring --clients 1', 'too few for 2 protocols');
  await refuses('chaos --data kept', 'the directory is not empty');
});

test('cluster up ends with a usage error if a member refuses a flag', async () => {
  const line = `cluster up -n 1 --port ${await freePorts(3)} --log-level loud`;
  await terminal().refuses(line, /loud.*The others are stopped too/s);
});
