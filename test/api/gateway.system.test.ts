/**
 * Proves that the gateway applies a request to any member at most once across leader changes, and
 * that every request ends in time.
 */

import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { MemberGateway } from '../../packages/api/src/index.ts';
import { get, increment, type KvResult, put } from '../../packages/kv/src/index.ts';
import type { ClientReply } from '../../packages/replica/src/index.ts';
import { NodeCluster } from '../tools/members.ts';

let cluster: NodeCluster;

beforeAll(async () => {
  const raft = { electionTimeoutMin: 200, electionTimeoutMax: 400, heartbeatInterval: 40 };
  cluster = await NodeCluster.start(3, { raft: { ...raft, forwardProposals: true } });
});
afterAll(() => cluster.stop());

test('every Ok write is applied exactly once, and none twice, across leader transfers and stops', async () => {
  const first = await cluster.leader();
  const bystander = cluster.running().find(({ id }) => id !== first.id)!;
  const gateways = [new MemberGateway(bystander), new MemberGateway(bystander)];
  const replies: ClientReply[] = [];
  let isOver = false;
  onTestFinished(() => {
    isOver = true;
  });
  const writers = gateways.flatMap((gateway, writer) =>
    Array.from({ length: 8 }, async (_, lane) => {
      for (let n = 0; !isOver; n += 1) {
        const key = `${writer}/${lane}/${n}`;
        // A second application would find the key already set.
        const command = put('once', key, n, { ifAbsent: true });
        replies.push(await gateway.ask({ type: 'Command', command }));
      }
    }),
  );
  for (let n = 0; n < 4; n += 1) {
    const leader = await cluster.leader();
    if (leader.id !== bystander.id) {
      await leader.request({ type: 'TransferLeadership', target: 0 });
    }
    await cluster.until('progress', () => replies.length > 40 * (n + 1));
  }
  const last = await cluster.until('another leader', async () => {
    const leader = await cluster.leader();
    if (leader !== bystander) return leader;
    await leader.request({ type: 'TransferLeadership', target: 0 });
    return null;
  });
  await last.stop();
  const before = replies.length;
  await cluster.until('writes under the next leader', () => replies.length > before + 40);
  isOver = true;
  await Promise.all(writers);
  const statuses = replies.map((one) => (one.type === 'Ok' ? (one.value as KvResult).status : one));
  expect(new Set(statuses)).toEqual(new Set(['stored']));
});

test('a write through a follower is readable there at once', async () => {
  const leader = await cluster.leader();
  const follower = cluster.running().find(({ id }) => id !== leader.id)!;
  const gateway = new MemberGateway(follower);
  for (let n = 0; n < 20; n += 1) {
    await gateway.ask({ type: 'Command', command: put('', 'own', n) });
    const reply = await gateway.ask({ type: 'Query', mode: 'stale', query: get('', 'own') });
    expect(reply).toMatchObject({ type: 'Ok', value: { item: { value: n } } });
  }
});

test('a batch is one entry with a result each; too many at once are refused at once', async () => {
  const gateway = new MemberGateway(await cluster.leader(), { maxOpen: 1 });
  const commands = [put('', 'a', 1), get('', 'a')];
  const open = gateway.ask({ type: 'Batch', commands });
  expect(await gateway.ask({ type: 'Command', command: put('', 'b', 1) })).toMatchObject({
    type: 'Refused',
    code: 'OVERLOADED',
  });
  expect(await open).toMatchObject({
    type: 'Ok',
    value: [{ status: 'stored' }, { status: 'found' }],
  });
});

test('writes of one turn share an entry, and each gets its own independent result', async () => {
  const leader = await cluster.leader();
  const gateway = new MemberGateway(cluster.running().find(({ id }) => id !== leader.id)!);
  await gateway.ask({ type: 'Command', command: put('shared', 'text', 'no number') });
  const commands = [
    { type: 'Command', command: put('shared', 'a', 1) },
    { type: 'Command', command: increment('shared', 'n', '2') },
    { type: 'Batch', commands: [increment('shared', 'n', '3'), put('shared', 'b', 'x')] },
    { type: 'Command', command: increment('shared', 'text', '1') },
    { type: 'Command', command: increment('shared', 'n', '5') },
  ] as const;
  const replies = await Promise.all(commands.map((one) => gateway.ask(one)));
  expect(replies).toMatchObject([
    { value: { status: 'stored' } },
    { value: { status: 'incremented', value: '2' } },
    { value: [{ status: 'incremented', value: '5' }, { status: 'stored' }] },
    { value: { status: 'refused', code: 'NOT_AN_INTEGER' } },
    { value: { status: 'incremented', value: '10' } },
  ]);
  const indexes = replies.map((reply) => (reply.type === 'Ok' ? reply.index : 0));
  expect(new Set(indexes).size).toBe(1);
  // The state machine refuses an invalid command.
  const strange = { type: 'Command', command: ['put', 'shared', 'd', 1, null] } as const;
  expect(await gateway.ask(strange)).toMatchObject({ type: 'Ok', value: { status: 'refused' } });
  // A command that no entry can carry is refused alone.
  const wrong = { type: 'Command', command: put('shared', 'c', Number.NaN) } as const;
  const [right, refused] = await Promise.all([commands[0], wrong].map((one) => gateway.ask(one)));
  expect(right).toMatchObject({ type: 'Ok', value: { status: 'stored' } });
  expect(refused).toMatchObject({ type: 'Refused', code: 'BAD_REQUEST' });
});

test('a write to an isolated leader ends as unknown or refused', async () => {
  const leader = await cluster.leader();
  const gateway = new MemberGateway(leader, { within: 1500, leaderless: 300 });
  await gateway.ask({ type: 'Command', command: put('', 'k', 1) });
  const others = cluster.running().filter(({ id }) => id !== leader.id);
  await Promise.all(others.map((node) => node.stop()));

  const reply = await gateway.ask({ type: 'Command', command: put('', 'k', 2) });
  const read = await gateway.ask({ type: 'Query', mode: 'linearizable', query: get('', 'k') });

  expect(reply.type).not.toBe('Ok');
  expect(read).toMatchObject({ type: 'Refused', code: 'NO_LEADER' });
});
