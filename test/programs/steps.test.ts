/**
 * Proves what the hash of a run covers, and that promises settle between callbacks after a stop.
 */
import { expect, test } from 'vitest';
import type { ProgramWorld } from '../../packages/programs/src/index.ts';
import { Backlog } from '../../packages/programs/src/kernel/backlog.ts';
import { type Load, simulated } from './simulated.ts';

test('the hash covers the bytes that are sent and the lines that are printed', async () => {
  const hashOf = async (sent: string, printed: string) => {
    const program = (load: Load) =>
      new Promise((resolve) => {
        const net = load('net');
        net.createServer((socket) => socket.on('data', resolve)).listen(7);
        net.connect(7, 'localhost').write(sent);
        load('process').stdout.write(`${printed}\n`);
      });
    return (await simulated([program])).world.choices.hash;
  };
  const hashes = [await hashOf('a', 'a'), await hashOf('b', 'a'), await hashOf('a', 'b')];
  expect(new Set(hashes).size).toBe(3);
  expect(await hashOf('a', 'a')).toBe(hashes[0]);
});

test('a ping of HTTP/2 sends no real time', async () => {
  const program = (load: Load) =>
    new Promise((resolve) => {
      const http2 = load('http2');
      http2.createServer().listen(80);
      const session = http2.connect('http://localhost');
      session.on('connect', () => session.ping((...pong) => resolve(pong)));
    });
  const [first, second] = [await simulated([program]), await simulated([program])];
  expect(first.results).toEqual(second.results);
  expect(first.world.choices.hash).toBe(second.world.choices.hash);
});

test('a call that comes just after a hang waits behind those that were held', () => {
  const due = [];
  const later = (action) => due.push(action);
  const backlog = new Backlog({ systemTimers: { set: later, setImmediate: later } }, () => {});
  const order = [];
  const call = (name) => backlog.call(() => order.push(name));

  const end = backlog.hang();
  call('first');
  call('second');
  end();
  call('third');
  due.shift()();
  call('fourth');
  while (due.length > 0) due.shift()();
  expect(order).toEqual(['first', 'second', 'third', 'fourth']);
});

const STOPS = {
  pause: (host) => {
    host.pauses += 1;
    return () => {
      host.pauses -= 1;
      host.resume();
    };
  },
  hang: (host) => host.backlog.hang(),
};

test.each(Object.keys(STOPS))(
  'promises settle between the callbacks that waited in a %s',
  async (name) => {
    const program = (load: Load) =>
      new Promise<string[]>((resolve) => {
        const [{ setTimeout }, fs] = [load('timers'), load('fs')];
        const order: string[] = [];
        const note = (what: string) => () => {
          order.push(what);
          queueMicrotask(() => order.push('promise'));
        };
        setTimeout(note('callback'), 5);
        fs.stat('/', note('callback'));
        fs.stat('/tmp', note('callback'));
        setTimeout(() => resolve(order), 200);
        stopped = order;
      });
    let stopped: string[] = [];
    let during: string[] = [];
    const stop = (world: ProgramWorld) =>
      world.defer(1, 15, 0, () => {
        const host = world.member(1);
        const end = STOPS[name](host);
        world.defer(100_000, 15, 0, () => {
          during = [...stopped];
          end();
          host.arm();
        });
      });
    const { results } = await simulated([program], { during: stop });
    expect(during).toEqual([]);
    expect(results[0]!.join(' ')).toBe('callback promise callback promise callback promise');
  },
);
