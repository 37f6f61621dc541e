/** Proves what operators and callers see of `pause`, `resume` and `restore --pause`. */
import { Readable } from 'node:stream';
import { Redis } from 'ioredis';
import { defineMachine, table } from 'seedraft';
import { connect } from 'seedraft/browser';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { RaiseLevel } from '../../../../packages/replica/src/membership/raise-level.ts';
import { freeAddress, startMember } from '../../../tools/members.ts';
import { until } from '../../../tools/until.ts';
import { PATIENT, spyOn, terminalWithMember } from './terminal.ts';

const shop = (mail = () => {}, isDue = () => false) =>
  defineMachine({
    state: () => ({ orders: table() }),
    commands: {
      order({ orders }, _, { emit }) {
        orders.set(orders.size, 'open');
        emit.mail(orders.size);
      },
    },
    queries: { count: ({ orders }) => orders.size },
    effects: { mail: { input: z.number(), run: mail } },
    timers: {
      cancel: {
        at: ({ orders }) => (isDue() && orders.has(0) ? 0 : Infinity),
        run: ({ orders }) => void orders.delete(0),
      },
    },
  });

test('all three switches show, and leave queries, imports and backups alone', async () => {
  const mail = vi.fn();
  const [http, httpAddress] = [await freeAddress(), await freeAddress()];
  const options = { machine: shop(mail), apis: { http }, httpAddress };
  const { node, text, json, write, seedraft, refuses } = await terminalWithMember(options);
  expect(await text('effects list')).toBe('No effects are waiting.\n');
  await refuses('pause queries', 'there is no switch "queries"');
  expect(await text('pause effects')).toMatch(/^Paused: effects/);
  await text('call order');
  const paused = ['commands', 'timers', 'effects'];
  expect(await json('pause timers commands --json')).toEqual({ paused });
  expect(node.status().paused).toEqual(paused);
  expect((await seedraft('status')).stdout).toMatch(/Commands are paused.*Timers are paused/s);
  const get = (path) => fetch(`http://${httpAddress}${path}`);
  expect(await (await get('/metrics')).text()).toContain('seedraft_paused{switch="timers"} 1');
  expect((await get('/readyz')).status).toBe(200);

  const page = connect({ urls: [`http://${http}`] });
  onTestFinished(() => page.close());
  const requests = spyOn(globalThis, 'fetch');
  const refusal = { code: 'COMMANDS_PAUSED' };
  await expect(page.commands.order()).rejects.toMatchObject(refusal);
  // The first answer introduces the member.
  expect(requests.mock.settledResults.map(({ value }) => value.status)).toEqual([200, 423]);
  // An attempt that got no answer could still arrive after the pause.
  requests.mockRejectedValueOnce(new TypeError('lost'));
  await expect(page.commands.order()).rejects.toMatchObject({ ...refusal, outcome: 'unknown' });
  await expect(node.commands.order()).rejects.toMatchObject(refusal);

  write('rows', (await text('rows export orders')).replace('0', '1'));
  await text('rows import orders rows');
  expect(await page.queries.count()).toBe(2);
  await text('backup saved');
  expect(await text('restore saved --data new --members 1=127.0.0.1:1/127.0.0.1:2')).toContain(
    'starts with commands and timers paused',
  );

  expect(mail).not.toHaveBeenCalled();
  await text('effects resume');
  await until('the effect', () => mail.mock.calls.length === 1);
  expect((await json('resume commands timers effects --json')).paused).toEqual([]);
  await page.commands.order();
});

test.each(['memory', 'disk'])(
  'keys in %s neither change nor expire, also after a restart',
  async (state) => {
    const [address, clientAddress, redisAddress] = [
      await freeAddress(),
      await freeAddress(),
      await freeAddress(),
    ];
    const options = { state, address, clientAddress, apis: { redis: redisAddress } };
    const { node, data, text, seedraft } = await terminalWithMember(options);
    expect((await seedraft('pause commands effects')).stderr).toContain('leave out "effects"');
    await text('pause timers');
    await text('kv put k v --ttl 1ms');
    await text('pause commands');
    await text('snapshot');
    await node.stop();
    await startMember({ ...options, data, config: PATIENT });

    expect((await seedraft('kv put k w')).stderr).toMatch(/COMMANDS_PAUSED.* resume commands/);
    const redis = new Redis(redisAddress);
    onTestFinished(() => redis.disconnect());
    const replies = await redis.pipeline().set('k', 'w').get('k').del('k').pttl('k').exec();
    const shown = replies.map(([error, value]) => error?.message.split(' ')[0] ?? value);
    expect(shown).toEqual(['PAUSED', 'v', 'PAUSED', 0]);
    await expect(redis.eval("return redis.call('del', 'k')", 0)).rejects.toThrow('PAUSED');
    expect(await text('resume commands timers')).toBe(
      'Resumed: commands, timers.\nNothing is paused.\n',
    );
    await until('the expiry', async () => (await redis.get('k')) === null);
  },
);

test.each(['memory', 'disk'])(
  'a copy in %s of level 4 runs no timer until it is resumed',
  async (state) => {
    // The cluster is founded as by 0.9.0, which leaves tables at level 4.
    const neverRaises = vi.spyOn(RaiseLevel.prototype, 'dueAt', 'get').mockReturnValue(Infinity);
    const hasNoFloor = vi.spyOn(RaiseLevel.prototype, 'isBelowFloor').mockReturnValue(false);
    const old = await terminalWithMember({ machine: shop() });
    await old.text('call order');
    await old.text('backup saved');
    expect(old.node.status().level).toBe(4);
    neverRaises.mockRestore();
    hasNoFloor.mockRestore();
    await old.refuses('cluster up --pause timers', '--pause requires --restore');
    const [address, clientAddress] = [await freeAddress(), await freeAddress()];
    const members = `--members 1=${address}/${clientAddress} --json`;
    const restored = await old.json(`restore saved --data new --pause timers ${members}`);
    expect(restored.paused).toEqual(['timers']);
    const plain = await old.json(`restore saved --data plain ${members}`);
    expect(plain.clusterId).not.toBe(restored.clusterId);

    const { node, text } = await terminalWithMember({
      machine: shop(undefined, () => true),
      data: old.file('new'),
      cluster: restored.clusterId,
      state,
      address,
      clientAddress,
    });
    await node.commands.order();
    expect(await node.queries.count()).toBe(2);
    expect(node.status()).toMatchObject({ level: 6, paused: ['timers', 'effects'] });
    await text('resume timers');
    await until('the timer', async () => (await node.queries.count()) === 1);
  },
);

test('pause asks nothing on a terminal, and accepts --yes', async () => {
  const { seedraft } = await terminalWithMember();
  for (const line of ['pause commands', 'pause timers --yes']) {
    const stdin = Object.assign(Readable.from([]), { isTTY: true });
    expect(await seedraft(line, { stdin })).toMatchObject({ code: 0, stderr: '' });
  }
});
