/**
 * The guarantees of TCP over an unreliable network, and how long it takes to report a dead peer.
 */

import { describe, expect, test, vi } from 'vitest';
import { TcpStack } from '../../packages/programs/src/kernel/tcp-stack.ts';
import { type Load, simulated } from './simulated.ts';
import { netOf, sleepOf } from './tcp-fixtures.ts';

test.each([1_000, 3_000_000])('a reader that pauses for %i ms gets everything', async (ms) => {
  const slow = (load: Load) =>
    new Promise<number>((resolve) => {
      netOf(load)
        .createServer((socket) => {
          socket.on('end', () => resolve(socket.bytesRead));
          void sleepOf(load)(ms).then(() => socket.resume());
        })
        .listen(7000);
    });
  const sender = async (load: Load) => {
    await sleepOf(load)(1);
    netOf(load).connect(7000, 'm1').end(Buffer.alloc(2_000_000));
    return 0;
  };
  const network = { drop: 50_000, reorder: 300_000, reorderWindow: 50_000 };
  const { results } = await simulated([slow, sender], { network, within: 3600 });
  expect(results[0]).toBe(2_000_000);
});

test('no timer waits to retransmit once all bytes are acknowledged', async () => {
  const sender = async (load: Load) => {
    await sleepOf(load)(1);
    netOf(load).connect(7000, 'm1').write('x');
    // After the delayed acknowledgement, and before the timeout for a retransmission.
    await sleepOf(load)(180);
  };
  const { world } = await simulated([silentListener, sender]);
  expect(world.member(2).systemTimers.deadline).toBe(Infinity);
});

test('a recording learns once of each end that closes, and both forget the connection', async () => {
  const sender = async (load: Load) => {
    await sleepOf(load)(1);
    netOf(load).connect(7000, 'm1').end('x');
    await sleepOf(load)(500);
  };
  const closed: string[] = [];
  const { world } = await simulated([silentListener, sender], {
    during: ({ tcpObservers }) =>
      tcpObservers.push(({ name }, _, { type }) => type === 'closed' && closed.push(name)),
  });
  expect(closed).toEqual(['m2', 'm1']);
  expect(world.members.map(({ tcp }) => tcp.connections)).toEqual([0, 0]);
});

test('an end that is repeated after the connection has closed is acknowledged, not reset', () => {
  const sent = [];
  const host = {
    id: 1,
    timers: { set: () => {} },
    send: (to, segment) => sent.push([to, segment]),
  };
  const stack = new TcpStack(host, 1, null);
  stack.forget(5, 7);
  stack.receive(2, { connection: 5, kind: 'end', sequence: 6 });
  expect(sent).toMatchObject([[2, { kind: 'ack', connection: 4, expected: 7 }]]);
});

/** Writes every second, and reports how its connection ended. */
async function periodicWriter(load: Load): Promise<string> {
  await sleepOf(load)(1);
  const now = (load('perf_hooks') as { performance: { now(): number } }).performance;
  const socket = netOf(load).connect({ host: 'm1', port: 7000 });
  let end = '';
  socket.on('error', (error: NodeJS.ErrnoException) => {
    end = error.code!;
  });
  socket.on('close', () => {
    end ||= 'closed';
  });
  while (end === '') {
    socket.write('x');
    await sleepOf(load)(1000);
  }
  return `${end} after ${Math.round(now.now() / 1000)} s`;
}

const silentListener = (load: Load): Promise<string> => {
  netOf(load)
    .createServer((socket) => socket.on('error', () => {}).resume())
    .listen(7000);
  return Promise.resolve('listens');
};

const speaker = (load: Load): Promise<string> => {
  const { setInterval: every } = load('timers') as typeof globalThis;
  netOf(load)
    .createServer((socket) => every(() => socket.write('x'), 1000))
    .listen(7000);
  return Promise.resolve('speaks');
};

async function reader(load: Load): Promise<string> {
  await sleepOf(load)(1);
  const { performance: own } = load('perf_hooks') as { performance: { now(): number } };
  const socket = netOf(load).connect({ host: 'm1', port: 7000 }).resume();
  await new Promise((resolve) => socket.once('close', resolve));
  return `closed after ${Math.round(own.now() / 1000)} s`;
}

describe('a dead peer', () => {
  const ended = async (what: 'kept' | 'dropped', back: number) => {
    const { results } = await simulated([silentListener, periodicWriter], {
      within: 3600,
      during: (world) => {
        const host = world.member(1);
        world.defer(10_000_000, 15, 1, () => world.crash(host, what));
        if (back > 0) world.defer(back * 1_000_000, 15, 1, () => world.boot(host));
      },
    });
    return results[1];
  };

  test('is reported at once if only its program died', async () => {
    expect(await ended('kept', 0)).toBe('closed after 11 s');
  });
  test('is reported after a partition heals, if its program died with bytes in flight', async () => {
    const { results } = await simulated([speaker, reader], {
      during: (world) => {
        world.defer(9_500_000, 15, 1, () => {
          const unblock = world.network.block(1, 2, undefined);
          world.defer(1_000_000, 15, 1, () => world.crash(world.member(1), 'kept'));
          world.defer(5_000_000, 15, 1, unblock);
        });
      },
    });
    expect(results[1]).toMatch(/^closed after 1\d s$/);
  });
  test('is reported when its machine is back', async () => {
    expect(await ended('dropped', 40)).toMatch(/^ECONNRESET after (4|5|6)\d s$/);
  });
  test.each([
    [[true, 5000], 15],
    [[true, 5000, 2000, 3], 11],
    [[{ enable: true, initialDelay: 4000, interval: 3000, count: 1 }], 7],
    [[{ enable: true, initialDelay: 4000 }], 14],
  ])('is reported by the keepalive %j after %d s', async (keepAlive, seconds) => {
    const watcher = async (load: Load) => {
      await sleepOf(load)(1);
      const socket = netOf(load)
        .connect(7000, 'm1')
        .setKeepAlive(...keepAlive);
      const error = await new Promise((resolve) => socket.on('error', resolve));
      const { uptime } = load('process') as NodeJS.Process;
      return `${(error as NodeJS.ErrnoException).code} after ${Math.round(uptime())} s`;
    };
    const { results } = await simulated([silentListener, watcher], {
      during: (world) =>
        world.defer(1_000_000, 15, 1, () => world.crash(world.member(1), 'dropped')),
    });
    expect(results[1]).toBe(`ETIMEDOUT after ${seconds} s`);
  });
  test('is not reported by the keepalive while bytes are being retransmitted', async () => {
    const writer = async (load: Load) => {
      await sleepOf(load)(1);
      const socket = netOf(load).connect(7000, 'm1').setKeepAlive(true, 5000);
      void sleepOf(load)(2000).then(() => socket.write('x'));
      const error = await new Promise((resolve) => socket.on('error', resolve));
      return `${error.code} after ${Math.round(load('process').uptime())} s`;
    };
    const { results } = await simulated([silentListener, writer], {
      within: 3600,
      during: (world) =>
        world.defer(1_000_000, 15, 1, () => world.crash(world.member(1), 'dropped')),
    });
    expect(results[1]).toMatch(/^ETIMEDOUT after 9\d\d s$/);
  });
  test('times out after 15 minutes if its machine stays silent', async () => {
    expect(await ended('dropped', 0)).toMatch(/^ETIMEDOUT after 9\d\d s$/);
  });
});

test('a late copy of the opening segment does not revive a connection after a reboot', async () => {
  let copies = 0;
  const { results } = await simulated([silentListener, periodicWriter], {
    within: 3600,
    during: (world) => {
      const [server, client] = world.members;
      const send = vi.spyOn(client, 'send');
      world.defer(10_300_000, 15, 1, () => world.crash(server, 'dropped'));
      world.defer(10_400_000, 15, 1, () => world.boot(server));
      world.defer(10_500_000, 15, 1, () => {
        const [to, opening] = send.mock.calls[0];
        if (opening.kind === 'open' && server.tcp.listens(7000)) copies += 1;
        client.send(to, opening);
      });
    },
  });
  expect(copies).toBe(1);
  expect(results[1]).toBe('ECONNRESET after 12 s');
});
