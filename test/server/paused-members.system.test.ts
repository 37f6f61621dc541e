/**
 * Real members under SIGSTOP, with lease reads. Proves that a paused leader's lease has ended when
 * it runs again, that it logs the pause and blames nobody else, and that all members keep their
 * `--name`.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { get } from '../../packages/kv/src/index.ts';
import { freePorts } from '../node/free-ports.ts';
import { TcpProxy } from '../node/proxy.ts';
import { RawClient } from '../node/raw.ts';
import { NodeCluster, serve, statusAt, temporaryFolder } from '../tools/members.ts';
import { until } from '../tools/until.ts';

test('a lease read that waited during a pause is never stale', async () => {
  const [port, folder] = [await freePorts(9), temporaryFolder()];
  const at = (id, offset) => `127.0.0.1:${port + 3 * (id - 1) + offset}`;
  const proxies = [1, 2, 3].map((id) => new TcpProxy(() => port + 3 * (id - 1)));
  onTestFinished(() => proxies.forEach((one) => void one.close()));
  await Promise.all(proxies.map((one) => one.listen()));
  const list = [1, 2, 3].map((id) => `${id}=127.0.0.1:${proxies[id - 1].port}/${at(id, 1)}`).join();
  const members = [1, 2, 3].map((id) => {
    const line = `--data ${id} --name host-${id} --lease-reads --bootstrap --cluster c --id ${id} --members ${list} --peer-listen ${at(id, 0)} --client-listen ${at(id, 1)} --http-listen ${at(id, 2)}`;
    return { id, process: serve(line.split(' '), folder) };
  });
  onTestFinished(() => Promise.all(members.map(({ process }) => process.end('SIGKILL'))));
  const leaderAmong = (some) =>
    until('a leader', async () => {
      for (const one of some) if ((await statusAt(at(one.id, 2)))?.role === 'leader') return one;
    });
  async function put({ id }, value) {
    const timeouts = { connect: 100_000, call: 100_000 };
    const client = await connect({ endpoints: [at(id, 1)], timeouts });
    await client.kv().put('key', value);
    await client.close();
  }

  for (const { id } of members)
    await until('the names', async () => {
      const names = (await statusAt(at(id, 2)))?.configuration.members.map(({ name }) => name);
      return names?.join() === 'host-1,host-2,host-3';
    });

  await put(await leaderAmong(members), 0);
  for (const round of [1, 2]) {
    const old = await leaderAmong(members);
    const reader = new RawClient(at(old.id, 1));
    await reader.hello();
    let asked = 0;
    const ask = () =>
      reader.ask(++asked, { type: 'Query', mode: 'lease', query: get('default', 'key') });
    async function reply() {
      for (;;) {
        const message = await reader.message();
        if (message.reply) return message.reply;
      }
    }
    const read = async () => {
      ask();
      return reply();
    };
    await until('a lease read', async () => (await read()).value?.item?.value === round - 1);

    old.process.signal('SIGSTOP');
    // Only its clock may tell it that it no longer leads.
    proxies[old.id - 1].hold();
    await put(await leaderAmong(members.filter((one) => one !== old)), round);
    ask();
    old.process.output = '';
    old.process.signal('SIGCONT');
    const answer = await reply();
    if (answer.type === 'Ok') expect(answer.value.item.value).toBe(round);
    else expect(answer.type).toBe('Refused');
    await old.process.said(/did not run for .*paused/);
    proxies[old.id - 1].pass();
    reader.socket.destroy();
  }
}, 300_000);

test('a blocked leader steps down for its own stall, and does not drop its peers for it', async () => {
  const cluster = await NodeCluster.start(2);
  onTestFinished(() => cluster.stop());
  // A busy host may end the leadership for another reason first.
  await until('a stall as the reason', async () => {
    const leader = await cluster.leader();
    const follower = cluster.running().find((one) => one !== leader);
    follower.setIsolated(true);
    void leader.request({ type: 'Query', mode: 'linearizable', query: get('default', 'key') });
    for (let turns = 0; turns < 5; turns += 1) await nextTurn();
    cluster.events.length = 0;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2100);
    await until('its end', () => leader.status().role !== 'leader');
    follower.setIsolated(false);
    expect(cluster.events.filter(({ type }) => type === 'PeerDisconnected')).toEqual([]);
    return cluster.events.some(({ event }) => event?.reason?.startsWith('it did not run'));
  });
});
