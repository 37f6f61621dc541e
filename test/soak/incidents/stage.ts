/** Three `serve` processes with default timeouts, whose links can be slowed in each direction. */
import path from 'node:path';
import { connect } from 'seedraft/client';
import { freePort } from '../../node/free-ports.ts';
import { SlowLink, slowProxy } from '../../node/slow-proxy.ts';
import { isReady, serve, statusAt } from '../../tools/members/process.ts';
import { until } from '../../tools/until.ts';

const HOST = '127.0.0.1';
const PRELOAD = new URL('./preload.js', import.meta.url).href;

export type Stage = Awaited<ReturnType<typeof startStage>>;
export type Actor = Stage['members'][number];

export async function startStage(data: string, incident: string) {
  const address = async (): Promise<string> => `${HOST}:${await freePort()}`;
  const port = (text: string): number => Number(text.split(':')[1]);
  const planned = [];
  for (const id of [1, 2, 3]) {
    const [listen, peer, client, http] = [
      await address(),
      await address(),
      await address(),
      await address(),
    ];
    planned.push({ id, name: `host-${'abc'[id - 1]}`, listen, peer, client, http });
  }

  const all = [...planned];
  const links = all.flatMap((from) =>
    all.map((to) => ({ from: from.id, to: to.id, link: new SlowLink(Infinity, 0) })),
  );
  const between = (from: number, to: number): SlowLink =>
    links.find((one) => one.from === from && one.to === to)!.link;
  const proxies = await Promise.all(
    all.map(({ id, listen, peer }) => {
      // A member's handshake names its own address.
      const route = (first: Buffer) => {
        const from = all.find((one) => one.id !== id && first.includes(one.peer))?.id ?? id;
        return [between(from, id), between(id, from)] as const;
      };
      return slowProxy(port(listen), route, port(peer));
    }),
  );

  const list = all.map(({ id, peer, client }) => `${id}=${peer}/${client}`).join();
  const env = { INCIDENT: incident, NODE_OPTIONS: `--import=${PRELOAD}`, NO_COLOR: '1' };
  const members = all.map((one) => {
    const { id, name, listen, peer, client, http } = one;
    const line = `--bootstrap --cluster shop --id ${id} --name ${name} --members ${list} --peer-listen ${listen} --peer-advertise ${peer} --client-listen ${client} --http-listen ${http}`;
    return {
      ...one,
      process: serve([...line.split(' '), '--data', path.join(data, name)], data, env),
    };
  });
  const logs = (): string => members.map(({ process }) => process.output).join('\n');
  for (const { http } of members) await until('a ready member', () => isReady(http), logs);
  const { leader } = await until(
    'the names of all members',
    async () => {
      const status = await statusAt(members[0]!.http);
      const isNamed = status?.configuration.members.every(({ name }) => name.startsWith('host-'));
      return isNamed && status?.leader !== 0 && status;
    },
    logs,
  );

  const client = await connect({ endpoints: members.map((one) => one.client) });
  const writes = { stored: 0, failed: 0 };
  const writer = setInterval(() => {
    client
      .kv()
      .put('key', 'value')
      .then(
        () => (writes.stored += 1),
        () => (writes.failed += 1),
      );
  }, 20);
  await until('a write', () => writes.stored > 0, logs);

  return {
    members,
    leader: members[leader - 1]!,
    follower: members[leader % members.length]!,
    writes,
    /** Delays the bytes that member `id` sends to the others, or that it gets from them. */
    delay(direction: 'from' | 'to', id: number, ms: number): void {
      for (const one of links) if (one[direction] === id) one.link.delay = ms;
    },
    async end(): Promise<void> {
      clearInterval(writer);
      void client.close().catch(() => {});
      await Promise.all(members.map(({ process }) => process.end('SIGKILL')));
      for (const proxy of proxies) proxy.close();
    },
  };
}
