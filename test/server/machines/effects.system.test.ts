/**
 * Proves on a real member: a stop finishes its effects, operators see, retry and drop effects, and a
 * restore pauses them.
 */
import path from 'node:path';
import { expect, test } from 'vitest';
import { runInProcess } from '../../tools/in-process.ts';
import { freeAddress, startMember, temporaryFolder } from '../../tools/members.ts';
import { waitFor } from '../../tools/until.ts';
import { ADA, notesOf, until, worldOf } from './applications.ts';

const eventually = (read) => expect.poll(read, { timeout: 60_000 });
const problemsOf = (node) => node.status().problems.map(({ code }) => code);

test('a stop finishes a running effect, while the HTTP API goes on taking commands', async () => {
  const [started, answered] = [Promise.withResolvers(), Promise.withResolvers()];
  let runs = 0;
  const send = () => {
    runs += 1;
    started.resolve();
    return answered.promise;
  };
  const options = {
    address: await freeAddress(),
    apis: { http: await freeAddress() },
    data: temporaryFolder(),
    machine: notesOf(worldOf(send)),
    effectGrace: '2m',
  };
  const node = await startMember(options);
  await node.commands.notify({ to: 'ada' });
  await waitFor('the effect', started.promise);
  const stopped = node.stop();
  const response = await fetch(`http://${options.apis.http}/commands/add`, {
    method: 'POST',
    headers: { authorization: `Bearer ${ADA}`, 'content-type': 'application/json' },
  });
  expect(response.status).toBe(200);
  answered.resolve('sent');
  await stopped;

  const restarted = await startMember(options);
  expect([await restarted.queries.receipts('ada'), runs]).toEqual([['sent'], 1]);
});

test('failing effects are reported, and wait for an operator after a restore', async () => {
  const sent = [];
  let isDown = true;
  const machine = notesOf(
    worldOf(async ({ to }, { key }) => {
      if (isDown) throw new Error('no \u001b[31mroute');
      return String(sent.push([to, key]));
    }),
  );
  const place = { address: await freeAddress(), clientAddress: await freeAddress() };
  const tokens = ['write', 'admin'].map((role) => ({ role, token: `the-long-${role}-token` }));
  const options = { ...place, machine, security: { clients: { tokens } } };
  const cwd = temporaryFolder();
  const env = { SEEDRAFT_ENDPOINTS: place.clientAddress, SEEDRAFT_TOKEN: 'the-long-admin-token' };
  const seedraft = (...words) => runInProcess({ cwd, env }, ...words);

  const old = await startMember(options);
  for (const to of ['kept', 'dropped']) await old.commands.notify({ to });
  await eventually(() => old.status().rows.effects.failing).toBe(2);
  await eventually(() => problemsOf(old)).toEqual(['EFFECT_FAILS']);
  const [listed, status, refused, called] = await Promise.all([
    seedraft('effects', 'list', '--failing'),
    seedraft('status'),
    seedraft('effects', 'list', '--token', 'the-long-write-token'),
    seedraft('call', 'whoAmI', '--caller-token', ADA),
    seedraft('backup', 'notes.backup'),
  ]);
  expect(listed.stdout).toMatch(
    /mail\({"to":"kept"}\)\n {2}failed \d+ times, next at .*: Error: no /,
  );
  expect(listed.stdout).not.toContain('\u001b');
  expect(status.stdout).toContain('effects: 2 waiting, 2 failing repeatedly');
  expect(status.stdout).toMatch(/effect mail: 2 waiting, .*the last \d+ runs failed/);
  expect([refused.stderr, called.stdout]).toEqual([
    expect.stringContaining('UNAUTHORIZED'),
    '"ada"\n',
  ]);
  await old.stop();

  isDown = false;
  const data = path.join(cwd, 'restored');
  const members = [
    '--cluster',
    'new',
    '--id',
    '1',
    '--members',
    `1=${place.address}/${place.clientAddress}`,
  ];
  expect(await seedraft('restore', 'notes.backup', '--data', data, ...members)).toMatchObject({
    code: 0,
  });
  const restored = await startMember({ ...options, data, cluster: 'new' });
  await restored.commands.notify({ to: 'new' }, { timeout: 60_000 });
  const keyOf = (to) => new RegExp(`^(\\S+) .*"${to}"`, 'm').exec(listed.stdout)[1];
  const [retried, dropped, unselected] = await Promise.all([
    seedraft('effects', 'retry', keyOf('kept'), 'no-key'),
    seedraft('effects', 'drop', keyOf('dropped')),
    seedraft('effects', 'drop'),
  ]);
  expect([retried, dropped, unselected]).toMatchObject([
    { code: 1, stdout: 'Retrying 1 effect.\n' },
    { code: 0, stdout: 'Dropped 1 effect.\n' },
    { code: 64 },
  ]);
  await eventually(() => problemsOf(restored)).toEqual(['EFFECTS_PAUSED']);
  expect(sent).toEqual([]);

  await seedraft('effects', 'resume');
  for (const to of ['kept', 'new'])
    await until(restored.live.receipts(to), (all) => all.length > 0);
  expect(sent.sort()).toEqual([
    ['kept', keyOf('kept')],
    ['new', expect.any(String)],
  ]);
  await eventually(() => problemsOf(restored)).toEqual([]);
});
