/** Proves that every client honours an idempotency key, and that they agree on its scope. */
import { defineMachine, table } from 'seedraft';
import { connect as connectPage } from 'seedraft/browser';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { freeAddress, startMember, temporaryFolder } from '../../tools/members.ts';

const KEY = 'the-payment-of-order-17';
const machine = defineMachine({
  state: () => ({ payments: table() }),
  caller: { schema: z.object({ id: z.string() }), fromToken: (token) => ({ id: token[0] }) },
  commands: {
    pay: {
      access: 'public',
      input: z.int(),
      run: ({ payments }, cents) => payments.set(payments.size, cents).size,
    },
    fail() {
      throw new Error('a secret');
    },
  },
});

const apis = { http: '127.0.0.1:0' };
const place = async () => ({
  id: 1,
  address: await freeAddress(),
  clientAddress: await freeAddress(),
  data: temporaryFolder(),
});

async function start(options) {
  const node = await startMember({ ...(await place()), machine, apis, ...options });
  const token = options?.tokens[0].token ?? '';
  const client = await connect({ endpoints: [node.clientAddress], machine, token });
  onTestFinished(() => client.close());
  const page = connectPage({ urls: [`http://${node.apis.http}`] });
  onTestFinished(() => page.close());
  return { node, client, page };
}

test('a key pays once for each caller, for visitors and for the server, in any client', async () => {
  const { node, client, page } = await start();
  const pay = async (clients, options) => {
    const results = [];
    for (const { commands } of clients)
      results.push(await commands.pay(5, { idempotencyKey: KEY, ...options }));
    return results;
  };
  expect(await pay([client, node, page], { token: 'ada' })).toEqual([1, 1, 1]);
  expect(await pay([node], { token: 'another token of ada' })).toEqual([1]);
  expect(await pay([page, client, node], { token: 'bob' })).toEqual([2, 2, 2]);
  expect(await pay([page, client, node], { token: undefined })).toEqual([3, 3, 3]);
  expect(await pay([node, client, client])).toEqual([4, 4, 4]);
  expect(await pay([client, client], { idempotencyKey: undefined })).toEqual([5, 6]);
  await expect(client.commands.pay(6, { idempotencyKey: KEY })).rejects.toMatchObject({
    code: 'KEY_REUSED',
  });
});

test("the key of an operator's token is the same over HTTP, and for another token of its role", async () => {
  const token = 'the-token-of-an-operator';
  const { node, client, page } = await start({
    tokens: [
      { token, role: 'admin' },
      { token: `${token}-2`, role: 'admin' },
      { token: `${token}-3`, role: 'write' },
    ],
  });
  const options = { idempotencyKey: 'order-17' };
  expect([
    await client.commands.pay(5, options),
    await page.commands.pay(5, { ...options, token }),
    await node.commands.pay(5, options),
    await page.commands.pay(5, { ...options, token: `${token}-2` }),
    await page.commands.pay(5, { ...options, token: `${token}-3` }),
  ]).toEqual([1, 1, 2, 1, 3]);
});

test('a key does not get around the rules for callers and visitors', async () => {
  const { client } = await start();
  const failed = client.commands.fail(undefined, { token: 'ada', idempotencyKey: KEY });
  expect((await failed.catch((error) => error)).details).toMatch(/^the application has failed/);

  for (const idempotencyKey of ['', 17, 'é', 'k'.repeat(256)])
    await expect(client.commands.pay(5, { idempotencyKey })).rejects.toThrow('1 to 255 ASCII');
  const guessable = { token: null, idempotencyKey: 'order-17' };
  await expect(client.commands.pay(5, guessable)).rejects.toThrow('at least 22 characters');
  const ofVisitor = (name, idempotencyKey) =>
    client.command({ keyedCall: [name], isVisitor: true, idempotencyKey });
  await expect(ofVisitor('pay', 'order-17')).rejects.toMatchObject({ code: 'BAD_REQUEST' });
  expect((await ofVisitor('fail', KEY))[1]).toBe('UNAUTHORIZED');
  expect(await client.commands.pay(5, { idempotencyKey: 'order-17' })).toBe(1);
});
