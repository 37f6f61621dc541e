/** Proves live queries, effects and callers on real members, through the client's own protocol. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { defineMachine } from 'seedraft';
import { connect } from 'seedraft/client';
import { expect, test } from 'vitest';
import { encodeRequest, encodeState, resultOf } from '../../../packages/machine/src/index.ts';
import { startMembers } from '../../tools/members.ts';
import { ADA, BOB, notesOf, until, worldOf } from './applications.ts';

test("a live query includes the client's own commands, and outlives a leader that is cut off", async () => {
  const { nodes, client } = await startMembers(notesOf(worldOf()), 3);
  const follower = nodes.find((node) => !node.isLeader);
  const [remote, local] = [client.live.count(), follower.live.count()];
  expect((await remote.next()).value).toBe(0);

  for (let round = 0; round < 20; round += 1) {
    await follower.commands.add();
    const own = await client.commands.add();
    expect((await remote.next()).value).toBe(own);
  }
  const leader = nodes.find((node) => node.isLeader);
  const cutOff = leader.live.count();
  await until(cutOff, (count) => count === 40);
  leader.setIsolated(true);
  await follower.commands.add(undefined, { timeout: 60_000 });

  expect(follower.leaderId).not.toBe(leader.id);
  expect(await until(remote, (count) => count > 40)).toBe(41);
  expect(await until(local, (count) => count > 40)).toBe(41);
  leader.setIsolated(false);
  expect((await cutOff.next()).value).toBe(41);

  const seconds = follower.live.seconds();
  const first = (await seconds.next()).value;
  expect((await seconds.next()).value).toBeGreaterThan(first);
  const waiting = remote.next();
  await client.close();
  expect(await waiting).toEqual({ done: true, value: undefined });
  const open = local.next();
  void follower.stop();
  expect(await Promise.race([open, follower.stopped])).toEqual({ done: true, value: undefined });
});

test('an effect runs again under one key, and its result is taken once', async () => {
  const runs = [];
  let onRun;
  const nextRun = () => new Promise((resolve) => (onRun = resolve));
  const send = (_, { key }) =>
    new Promise((resolve, reject) => onRun(runs[runs.push({ key, resolve, reject }) - 1]));
  const { nodes, client } = await startMembers(notesOf(worldOf(send)), 3);

  let run = nextRun();
  await client.commands.notify({ to: 'ada' });
  const failed = await run;
  run = nextRun();
  failed.reject(new Error('the provider is down'));
  const slow = await run;
  run = nextRun();
  await client.transfer();
  (await run).resolve('first');
  expect(await until(client.live.receipts('ada'), (all) => all.length > 0)).toEqual(['first']);

  // The old leader passes its late result on, before the command that follows it.
  const old = nodes.find((node) => node.status().rows.handlers.some(({ failed }) => failed > 0));
  slow.resolve('second');
  await expect
    .poll(() => old.status().rows.handlers.find(({ kind }) => kind === 'effect').ok)
    .toBe(1);
  await old.commands.add();
  expect(await client.queries.receipts('ada')).toEqual(['first']);
  expect(runs.map(({ key }) => key)).toEqual([failed.key, failed.key, failed.key]);
  expect(old.status().rows.effects).toEqual({ waiting: 0, failing: 0, isPaused: false });
});

test("only a member sets the caller, and no token is stored or gives an operator's right", async () => {
  const world = worldOf();
  const { nodes, client, folder, endpoints } = await startMembers(notesOf(world), 1);
  const [ada, bob] = [ADA, BOB].map((token) => client.live.note(undefined, { token }));
  const nobody = client.live.note();
  await client.commands.write('secret of Ada', { token: ADA });
  await nodes[0].commands.write('secret of Bob', { token: BOB });
  expect(await until(ada, Boolean)).toBe('secret of Ada');
  expect(await until(bob, Boolean)).toBe('secret of Bob');
  expect((await nobody.next()).value).toBe(null);

  const unauthorized = { code: 'UNAUTHORIZED', outcome: 'not applied' };
  await expect(client.commands.write('x')).rejects.toMatchObject({ code: 'WHO' });
  await expect(client.commands.write('x', { token: 'forged' })).rejects.toMatchObject(unauthorized);
  const caller = encodeState({ id: 'ada' });
  const [write, note] = [encodeRequest('write', 'x'), encodeRequest('note')];
  await expect(client.command({ call: write, caller })).rejects.toMatchObject(unauthorized);
  await expect(client.batch([write, { call: write, caller }])).rejects.toMatchObject(unauthorized);
  await expect(client.query({ call: note, caller })).rejects.toMatchObject(unauthorized);
  await expect(client.watch({ call: note, caller, after: 0 }).next()).rejects.toMatchObject(
    unauthorized,
  );
  await expect(client.command({ call: write, key: [':ada', 'k'] })).rejects.toMatchObject(
    unauthorized,
  );

  const forged = encodeRequest('sent', { input: { to: 'ada' }, result: 'forged' });
  await expect(client.command({ call: forged, effect: 'key' })).rejects.toMatchObject(unauthorized);
  for (const command of [forged, { call: forged, token: ADA }]) {
    const answer = await client.command(command);
    expect(() => resultOf('sent', answer)).toThrow(
      'UNKNOWN_OPERATION: the machine has: add, take, whoAmI, write, notify',
    );
  }
  await expect(connect({ endpoints, token: ADA })).rejects.toMatchObject({ code: 'UNAUTHORIZED' });

  world.tokens.delete(ADA);
  await expect(ada.next()).rejects.toMatchObject(unauthorized);

  await nodes[0].stop();
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((one) =>
    one.isFile(),
  );
  const stored = files
    .map((one) => readFileSync(path.join(one.parentPath, one.name), 'latin1'))
    .join();
  expect(stored).toContain('secret of Ada');
  expect(stored).not.toContain('the-token-of');
});

test('a definition without tables says that live queries need them', async () => {
  const machine = defineMachine({
    state: () => ({ n: 0 }),
    commands: { add: (state) => ++state.n },
    queries: { count: ({ n }) => n },
  });
  const { client } = await startMembers(machine, 1);
  expect(() => client.live.count()).toThrow('live queries need a definition with tables');
  await expect(client.watch(['count']).next()).rejects.toThrow('does not support this watch');
});

test('commands that wait in a client share entries', async () => {
  const { nodes, client } = await startMembers(notesOf(worldOf()), 1);
  await client.commands.add();
  const before = nodes[0].status().appliedIndex;
  const counts = await Promise.all(Array.from({ length: 50 }, () => client.commands.add()));

  expect(counts).toEqual(counts.map((_, at) => at + 2));
  expect(nodes[0].status().appliedIndex - before).toBeLessThan(10);
});

test('leaving a loop over a live query ends the query', async () => {
  const { client } = await startMembers(notesOf(worldOf()), 1);
  const [counts, seen] = [client.live.count(), []];
  for await (const count of counts) {
    if (seen.push(count) === 2) break;
    await client.commands.add();
  }
  expect([seen, (await counts.next()).done]).toEqual([[0, 1], true]);
});
