/**
 * Proves that real members and their client give a custom protocol the same guarantees as the
 * simulator does.
 */
import { cpSync, rmSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { until } from '../tools/until.ts';
import { clusterOf } from './cluster.ts';

const stores = ({ id, input }) => ({ persist: { records: input, tag: id } });
const output = (request, output = null) => ({ replies: [{ request, output }] });
function setDate(date) {
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.parse(date));
  onTestFinished(() => now.mockRestore());
}

test('a write is in the files when Persisted comes, and the clock runs on through a restart', async () => {
  const { serve, connect, seen, folder } = await clusterOf(1, stores);
  const [node, client] = [await serve('n1'), await connect()];
  await client.call({ f: 'write', input: { z: [1], gone: 1 } });
  await Promise.all(
    [{ at: 2 }, {}, { gone: null }].map((input) => client.call({ f: 'write', input })),
  );
  const data = path.join(folder, 'copy');
  cpSync(path.join(folder, 'n1'), data, { recursive: true });
  await node.stop();
  expect(seen('Persisted').map(({ tag }) => tag)).toEqual(
    seen('Request').map(({ request }) => request.id),
  );

  setDate('2001-01-01');
  const records = (await serve('n1', { data })).state();
  expect([...records]).toEqual([
    ['z', [1]],
    ['at', 2],
  ]);
  expect(Object.isFrozen(records.get('z'))).toBe(true);
  expect(seen('Start')[1].at).toBeGreaterThan(seen('Request').at(-1).at);
});

test("numbers are unique across members, clients, restarts and a lost disk, and a client's rise", async () => {
  const { serve, connect, seen, folder } = await clusterOf(2, undefined, { mayLose: 1 });
  const first = await connect();
  setDate('2030-01-01');
  await serve('n2');
  for (const isWiped of [false, false, true]) {
    if (isWiped) setDate('2030-01-02');
    if (isWiped) rmSync(path.join(folder, 'n1'), { recursive: true });
    const [node, client] = [await serve('n1'), await connect()];
    await Promise.all(['n1', 'n1', 'n2'].map((to) => client.call({ f: 'other', to })));
    for (const to of ['n1', 'n2'])
      for (let n = 0; n < 256; n += 1) await first.call({ f: 'first', to });
    await node.stop();
  }
  const requests = seen('Request').map(({ request }) => request);
  const distinct = (key) => new Set(requests.map((one) => one[key])).size;
  expect(['id', 'operation', 'client'].map(distinct)).toEqual([1545, 1545, 10]);
  const own = requests.filter(({ f }) => f === 'first').map(({ operation }) => operation);
  expect(own).toEqual(own.toSorted((a, b) => a - b));
});

test('a client follows a refusal, and repeats a lost operation only if that allows it', async () => {
  const { serve, connect, seen } = await clusterOf(3, ({ id }, { name }) => {
    if (name === 'n2') return { replies: [{ request: id, refused: 'backup', ask: 'n1' }] };
    return name === 'n3' ? output(id, 'done') : undefined;
  });
  const [node] = await Promise.all(['n1', 'n2', 'n3'].map((name) => serve(name)));
  const client = await connect();
  expect(await client.call({ f: 'add', to: 'n2', retry: true })).toBe('done');
  expect(seen('Request').map(({ name }) => name)).toEqual(['n2', 'n1', 'n3']);
  expect(new Set(seen('Request').map(({ request }) => request.operation)).size).toBe(1);

  const once = client.call({ f: 'add', to: 'n1' }).catch((error) => error);
  await until('the request', () => seen('Request').length === 4);
  await node.stop();
  expect(await once).toMatchObject({ code: 'UNKNOWN_OUTCOME', outcome: 'unknown' });
  expect(seen('Request')).toHaveLength(4);
});

test('a call that reached nobody was not applied', async () => {
  const client = await (await clusterOf(1)).connect({ timeout: 50 });
  await expect(client.call({ f: 'add' })).rejects.toMatchObject({
    code: 'TIMEOUT',
    outcome: 'not applied',
  });
  client.close();
  await expect(client.call({ f: 'add' })).rejects.toMatchObject({ code: 'CLOSED' });
});

test('messages reach others but not the sender, and a Tick waits for a postponed deadline', async () => {
  const { serve, connect, seen, log } = await clusterOf(2, ({ id, input }, ports) => {
    ports.log('asked for', { input });
    const send = ports.members.map((to) => ({
      to,
      message: { type: 'Note', bytes: new Uint8Array(70_000) },
    }));
    return { ...output(id, ports.at + input), send, deadline: ports.at + input };
  });
  await serve('n2');
  await serve('n1');
  const client = await connect();
  await client.call({ f: 'wake', input: 50, to: 'n1' });
  const deadline = await client.call({ f: 'wake', input: 150 });
  await until('the Tick', () => seen('Tick').some(({ at }) => at >= deadline));
  await until('all messages', () => seen('Receive').length === 2);
  expect(
    seen('Receive')
      .map(({ from, name }) => from + name)
      .sort(),
  ).toEqual(['n1n2', 'n1n2']);
  expect(log()).toContain('n1 info asked for { input: 50 }');
});

test('a request that makes a member throw stops that member alone', async () => {
  const { serve, connect, seen } = await clusterOf(2, ({ input }) => input.key);
  const [node] = [await serve('n1'), await serve('n2')];
  await expect((await connect()).call({ f: 'get', to: 'n1', retry: true })).rejects.toThrow(
    /MACHINE_ERROR.*it threw TypeError/,
  );
  expect((await node.stopped).cause).toBeInstanceOf(TypeError);
  expect(seen('Request')).toHaveLength(1);
});

test('a write to a removed directory is never reported as durable', async () => {
  const { serve, connect, seen, folder } = await clusterOf(1, stores);
  const [node, client] = [await serve('n1'), await connect()];
  await client.call({ f: 'write', input: { a: 1 } });
  rmSync(path.join(folder, 'n1'), { recursive: true });
  await expect(client.call({ f: 'write', input: { a: 2 } })).rejects.toMatchObject({
    outcome: 'unknown',
  });
  // The store names the directory or one of its files, whichever it misses first.
  expect((await node.stopped).message).toMatch(/directory has been removed|program has removed/);
  expect(seen('Persisted')).toHaveLength(1);
});

test('after the reply `unknown`, only an operation with retry is repeated', async () => {
  const { serve, connect, seen } = await clusterOf(1, ({ id }) => ({
    replies: [
      { request: id, ...(seen('Request').length < 3 ? { unknown: 'deposed' } : { output: 1 }) },
    ],
  }));
  await serve('n1');
  const client = await connect();
  await expect(client.call({ f: 'add' })).rejects.toMatchObject({
    code: 'UNKNOWN_OUTCOME',
    outcome: 'unknown',
    message: expect.stringContaining('n1: deposed'),
  });
  expect(await client.call({ f: 'add', retry: true })).toBe(1);
});

test('`using` stops a member, and closes a client', async () => {
  const { serve, connect } = await clusterOf(1, stores);
  const [node, client] = [await serve('n1'), await connect()];
  {
    await using _node = node;
    using _client = client;
  }
  await expect(client.call({ f: 'write', input: {} })).rejects.toMatchObject({ code: 'CLOSED' });
  expect(await Promise.race([node.stopped, 'runs'])).toBe(null);
});
