/**
 * Proves that network faults and bandwidth limits apply to UDP, and that nothing else loses data.
 */
import type dgram from 'node:dgram';
import { expect, test } from 'vitest';
import type { ProgramWorld } from '../../packages/programs/src/index.ts';
import { type Load, simulated } from './simulated.ts';

const sleep = (load: Load, ms: number) =>
  (load('timers/promises') as typeof import('node:timers/promises')).setTimeout(ms);
const socketOf = (load: Load) => (load('dgram') as typeof dgram).createSocket('udp4');
const upTo = (count: number) => Array.from({ length: count }, (_, at) => at);

/**
 * m1 sends numbered datagrams at once, 50 ms after the start. Returns what m2 has got, and when.
 */
async function burst(count: number, size: number, options: Parameters<typeof simulated>[1] = {}) {
  const got: number[] = [];
  let lastAt = 0;
  await simulated(
    [
      async (load) => {
        const socket = socketOf(load);
        await sleep(load, 50);
        for (const at of upTo(count)) socket.send(String(at).padEnd(size), 5000, '10.0.0.2');
      },
      async (load) => {
        const { performance } = load('perf_hooks') as typeof import('node:perf_hooks');
        const socket = socketOf(load).bind(5000);
        socket.on('message', (bytes) => {
          got.push(Number(bytes));
          lastAt = performance.now();
        });
        await sleep(load, 3000);
      },
    ],
    options,
  );
  return { got, lastAt };
}

test('without faults, a burst above the capacity of a link arrives whole and in order', async () => {
  expect((await burst(1200, 1000)).got).toEqual(upTo(1200));
});

test.each([{ drop: 300_000 }, { corrupt: 300_000 }, { capacity: 8 }])(
  'some datagrams are lost with %o',
  async (network) => {
    const { got } = await burst(50, 10, { network });
    expect(got.length).toBeLessThan(50);
    expect(got.length).toBeGreaterThan(0);
    expect(got).toEqual(upTo(50).filter((at) => got.includes(at)));
  },
);

test('datagrams can be duplicated and reordered', async () => {
  expect((await burst(50, 10, { network: { duplicate: 1e6 } })).got).toHaveLength(100);
  const { got } = await burst(50, 10, { network: { reorder: 300_000, reorderWindow: 50_000 } });
  expect(got).not.toEqual(upTo(50));
  expect(got.sort((one, other) => one - other)).toEqual(upTo(50));
});

test('a one-way partition blocks datagrams in that direction only', async () => {
  const cut = (from: number, to: number) => ({
    during: ({ network }: ProgramWorld) => void network.block(from, to, undefined),
  });
  expect((await burst(3, 10, cut(1, 2))).got).toEqual([]);
  expect((await burst(3, 10, cut(2, 1))).got).toEqual([0, 1, 2]);
});

test('datagrams leave at the rate of the link, and a full queue drops them', async () => {
  const { got, lastAt } = await burst(20, 1000, { network: { bandwidth: 80_000 } });
  expect([got.length, Math.floor(lastAt / 100)]).toEqual([20, 20]);
  const network = { bandwidth: 80_000, queueBytes: 5000 };
  expect((await burst(20, 1000, { network })).got).toEqual(upTo(5));
});

test('after a hang, a program gets only the datagrams that fitted into its buffer', async () => {
  const during = (world: ProgramWorld): void => {
    const host = world.member(2);
    let end = (): void => {};
    let count = 0;
    world.udpObservers.push((_host, _datagram, { type }) => {
      if (type === 'sent' && count++ === 0) end = host.backlog.hang();
      if (type === 'overflowed') end();
    });
  };
  expect((await burst(5, 60_000, { during })).got).toEqual(upTo(4));
});

test('broadcasts reach all hosts, and multicasts obey membership, source and TTL', async () => {
  const GROUP = '232.1.1.1';
  const listener = (join: (socket: dgram.Socket) => void) => async (load: Load) => {
    const got: string[] = [];
    const socket = socketOf(load).bind(5000, () => join(socket));
    socket.on('message', (bytes, { address }) => got.push(`${bytes} ${address}`));
    await sleep(load, 500);
    return got;
  };
  const sender = async (load: Load) => {
    const socket = socketOf(load).bind(0);
    const send = (text: string, address: string) =>
      new Promise((resolve) => socket.send(text, 5000, address, resolve));
    await sleep(load, 50);
    socket.setBroadcast(true);
    await send('subnet', '10.0.0.255');
    await send('group', GROUP);
    socket.setMulticastTTL(0);
    await send('local', GROUP);
    await send('name', 'm2');

    socket.connect(9, 'm2', () => socket.send('closed'));
    const { code } = await new Promise<{ code?: string }>((resolve) => socket.on('error', resolve));
    return [code!, (load('os') as typeof import('node:os')).networkInterfaces().eth0![0]!.cidr!];
  };
  const { results } = await simulated([
    sender,
    listener(() => {}),
    listener((socket) => socket.addMembership(GROUP)),
    listener((socket) => socket.addSourceSpecificMembership('10.0.0.1', GROUP)),
    listener((socket) => socket.addSourceSpecificMembership('10.0.0.2', GROUP)),
  ]);
  const [subnet, group, name] = ['subnet', 'group', 'name'].map((text) => `${text} 10.0.0.1`);
  expect(results).toEqual([
    ['ECONNREFUSED', '10.0.0.1/24'],
    [subnet, name],
    [subnet, group],
    [subnet, group],
    [subnet],
  ]);
});

test('a datagram comes from the address to which its socket is bound', async () => {
  const sources: string[] = [];
  await simulated([
    async (load) => {
      const receiver = socketOf(load).bind(5000);
      receiver.on('message', (_, { address }) => sources.push(address));
      for (const address of ['127.0.0.2', '10.0.0.1', '0.0.0.0']) {
        socketOf(load).bind(0, address).send('a', 5000, '127.0.0.1');
        await sleep(load, 50);
      }
    },
  ]);
  expect(sources).toEqual(['127.0.0.2', '10.0.0.1', '127.0.0.1']);
});
