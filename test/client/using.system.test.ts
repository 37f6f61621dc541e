/** Proves what `await using` does with a member, a client and a lock. */
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { startMember } from '../tools/members.ts';

async function started() {
  const node = await startMember({ id: 1 });
  const timeouts = { call: 60_000, connect: 60_000 };
  const client = await connect({ endpoints: [node.clientAddress], timeouts });
  onTestFinished(() => client.close({ within: 0 }));
  return { node, client };
}

const failure = new Error('the work has failed');

async function failWith(resource, work = async () => {}) {
  await using held = resource;
  await work(held);
  throw failure;
}

test('a block that throws releases its lock, closes its client and stops its member', async () => {
  const { node, client } = await started();
  await expect(failWith(await client.lock('job', { ttl: 600_000 }))).rejects.toBe(failure);
  expect(await client.kv('locks').get('job')).toBe(null);

  await expect(failWith(client)).rejects.toBe(failure);
  await expect(client.status()).rejects.toMatchObject({ code: 'CLOSED' });

  await expect(failWith(node)).rejects.toBe(failure);
  expect(await Promise.race([node.stopped, 'runs'])).toMatchObject({ code: 'STOPPED' });
});

test.each([true, false])('a lost lock stays with its next holder; noticed: %s', async (notices) => {
  const { client } = await started();
  let next;
  {
    await using lock = await client.lock('job', { ttl: 600_000 });
    await client.kv('locks').delete('job');
    next = await client.lock('job', { ttl: 600_000 });
    if (notices)
      await expect(lock.write([['put', 'a', 1]])).rejects.toMatchObject({ code: 'LOCK_LOST' });
  }
  await expect(next.write([['put', 'a', 2]])).resolves.toHaveLength(1);
});

test('a release that fails does not hide the error of the block', async () => {
  const { client } = await started();
  const [lock, other] = [await client.lock('job'), await client.lock('other')];
  await expect(failWith(lock, () => client.close())).rejects.toBe(failure);
  await expect(other.release()).rejects.toMatchObject({ code: 'CLOSED' });
});
