/**
 * Uses `node:dgram` and prints what happens, so that simulated and real UDP can be compared. The
 * argument selects the cases: `loopback` uses only 127.0.0.1, and `subnet` needs the interfaces of
 * a simulated host, so on Node it runs in a network namespace.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import dgram from 'node:dgram';
import { once } from 'node:events';
import { BlockList } from 'node:net';
import { setImmediate as turn } from 'node:timers/promises';

const LOCAL = '127.0.0.1';
const GROUP = '239.1.2.3';
const log = (...values) => console.log(values.join(' ').replace(/\b[3-6]\d{4}\b/g, 'N'));
const failure = ({ name, code, syscall, message }) => `${name} ${code} ${syscall} ${message}`;
const open = new Set();

function create(options = {}) {
  const socket = dgram.createSocket({ type: 'udp4', ...options });
  open.add(socket.on('close', () => open.delete(socket)));
  return socket;
}

async function bound(port = 0, address = LOCAL, options = {}) {
  const socket = create(options);
  await once(socket.bind(port, address), 'listening');
  return socket;
}

async function attempt(run) {
  try {
    log(run, '->', JSON.stringify((await run()) ?? null));
  } catch (error) {
    log(run, '->', failure(error));
  }
}

const send = (socket, ...args) =>
  new Promise((resolve, reject) => {
    socket.send(...args, (error, bytes) => (error ? reject(error) : resolve(bytes)));
  });
const portOf = (socket) => socket.address().port;

async function next(socket) {
  const [bytes, sender] = await once(socket, 'message');
  return [bytes.length > 20 ? bytes.length : String(bytes), sender];
}

/** Returns the names of the sockets that receive a datagram. A marker datagram ends the wait. */
async function receivers(sender, address, sockets) {
  const got = [];
  const entries = Object.entries(sockets);
  for (const [name, socket] of entries)
    socket.on('message', (_, from) => got.push(`${name} from ${from.address}`));
  await send(sender, 'x', portOf(entries[0][1]), address);
  const marker = await bound();
  for (const _ of entries) await Promise.all([next(marker), send(marker, '', portOf(marker))]);
  for (const [, socket] of entries) socket.removeAllListeners('message');
  return got.sort();
}

const loopback = {
  async 'every form of send'() {
    const [from, to] = [await bound(), await bound()];
    const port = portOf(to);
    const bytes = new TextEncoder().encode('abcdef');
    const forms = [
      ['text', port, LOCAL],
      ['', port],
      [bytes.subarray(1), String(port), 'localhost'],
      [new DataView(bytes.buffer, 2), port, null],
      [['a', bytes, new Uint16Array([0x6362])], port, LOCAL],
      [[], port, LOCAL],
      [bytes, 1, 3, port, LOCAL],
      [bytes, 2, 2, port],
      [Buffer.alloc(65_507), port, LOCAL],
    ];
    for (const form of forms) await attempt(() => Promise.all([next(to), send(from, ...form)]));
    await attempt(() => send(from, Buffer.alloc(65_508), port, LOCAL));
    await attempt(() => send(from, 'x', port, '::1'));
    await attempt(() => send(from, 7, port));
    await attempt(() => send(from, 'x', 0));
    await attempt(() => send(from, bytes, 5, 5, port));
    from.sendto(bytes, 0, 1, port, LOCAL);
    await attempt(() => next(to));
  },

  async 'binding and closing'() {
    const first = await bound();
    await attempt(() => first.address());
    await attempt(() => first.bind(0));
    await attempt(() => bound(portOf(first)));
    await attempt(() => bound(portOf(first), LOCAL, { reuseAddr: true }));
    await attempt(() => bound(0, '::1'));
    const old = await bound(0, LOCAL, { reuseAddr: true });
    const young = await bound(portOf(old), LOCAL, { reuseAddr: true });
    await attempt(() => receivers(first, LOCAL, { old, young }));

    const port = portOf(first);
    await new Promise((resolve) => first.close(resolve));
    await attempt(() => first.close());
    await attempt(() => first.address());
    await attempt(() => send(first, 'x', port));
    const again = create();
    await new Promise((resolve) =>
      again.bind({ port: String(port), address: 'localhost' }, resolve),
    );
    await attempt(() => portOf(again) === port);
    await attempt(() => dgram.createSocket('tcp'));
    await attempt(() => create({ lookup: 1 }));
    await attempt(() => create({ recvBufferSize: -1 }));
    await attempt(() => create({ signal: 1 }));
    await attempt(() => create().close().connect(9));
    const shared = await bound(0, LOCAL, { reusePort: true });
    await attempt(async () => (await bound(portOf(shared), LOCAL, { reusePort: true })).type);
  },

  async 'connected sockets'() {
    const [near, far, stranger] = [await bound(), await bound(), await bound()];
    await attempt(() => near.remoteAddress());
    near.connect(portOf(far));
    await once(near, 'connect');
    await attempt(() => [near.address(), near.remoteAddress()]);
    await attempt(() => near.connect(1));
    await attempt(() => near.send('x', 0, 1, 1, LOCAL));
    await attempt(() => Promise.all([next(far), send(near, 'abc', 1, 1)]));
    await attempt(() => receivers(stranger, LOCAL, { near }));
    await attempt(() => receivers(far, LOCAL, { near }));
    far.close();
    near.send('nobody listens');
    await attempt(() => next(near));
    near.disconnect();
    await attempt(() => near.disconnect());
  },

  async options() {
    for (const socket of [create(), await bound(0, LOCAL, { recvBufferSize: 3000 })]) {
      await attempt(() => socket.address());
      await attempt(() => socket.setBroadcast(false));
      await attempt(() => socket.setTTL(5));
      await attempt(() => socket.setTTL(0));
      await attempt(() => socket.setMulticastTTL(256));
      await attempt(() => socket.setMulticastLoopback(true));
      await attempt(() => socket.setMulticastInterface('x'));
      await attempt(() => socket.getRecvBufferSize());
      await attempt(() => [socket.setSendBufferSize(1), socket.getSendBufferSize()]);
      await attempt(() => socket.setRecvBufferSize(2 ** 31));
      await attempt(() => [socket.getSendQueueSize(), socket.getSendQueueCount()]);
    }
  },

  async 'signals, block lists, lookups and contexts'() {
    const controller = new AbortController();
    const aborted = await bound(0, LOCAL, { signal: controller.signal });
    controller.abort();
    await once(aborted, 'close');
    await once(create({ signal: controller.signal }), 'close');

    const list = new BlockList();
    list.addAddress(LOCAL);
    const blocked = await bound(0, LOCAL, { receiveBlockList: list, sendBlockList: list });
    await attempt(async () => receivers(await bound(), LOCAL, { blocked }));
    await attempt(() => send(blocked, 'x', portOf(blocked)));

    const lookup = (name, family, done) => {
      log('looks up', name, family);
      done(name === 'unknown' ? new Error('not found') : null, LOCAL);
    };
    const storage = new AsyncLocalStorage();
    const socket = storage.run('creator', () => create({ lookup })).bind(0, 'own');
    await attempt(() => send(socket, 'x', 1, 'unknown'));
    socket.on('message', () => log('message in', storage.getStore()));
    storage.run('sender', () =>
      socket.send('x', portOf(socket), 'own', () => log('sent in', storage.getStore())),
    );
    await next(socket);
  },
};

const subnet = {
  async addresses() {
    const [any, local] = [await bound(0, ''), await bound()];
    await attempt(() => any.address());
    await attempt(() => bound(0, '10.0.0.9'));
    await attempt(() => bound(portOf(any)));
    await attempt(() => receivers(any, '10.0.0.1', { any }));
    await attempt(() => receivers(any, '0.0.0.0', { any }));
    await attempt(() => receivers(any, '10.0.0.1', { local }));
    await attempt(() => send(local, 'x', 9, '10.0.0.9'));
    await attempt(() => receivers(create(), LOCAL, { any }));
    const connected = create();
    connected.connect(9, '10.0.0.9');
    await once(connected, 'connect');
    await attempt(() => connected.address());
  },

  async IPv6() {
    const both = await bound(0, '', { type: 'udp6' });
    const only = await bound(0, '', { type: 'udp6', ipv6Only: true });
    const four = await bound();
    await attempt(() => both.address());
    await attempt(() => Promise.all([next(both), send(only, 'x', portOf(both))]));
    await attempt(() => Promise.all([next(both), send(four, 'x', portOf(both))]));
    await attempt(() => receivers(four, LOCAL, { only }));
    await attempt(() => receivers(both, `::ffff:${LOCAL}`, { four }));
    await attempt(() => send(both, 'x', 9, LOCAL));
    await attempt(() => send(both, 'x', 9, 'fd00::1'));
    await attempt(() => send(only, 'x', 9, `::ffff:${LOCAL}`));
    await attempt(() => bound(portOf(both)));
    await attempt(async () => (await bound(portOf(only))).address());
  },

  async broadcast() {
    const one = await bound(0, '', { reuseAddr: true });
    const other = await bound(portOf(one), '', { reuseAddr: true });
    const own = await bound(portOf(one), '10.0.0.1', { reuseAddr: true });
    const wide = await bound(portOf(one), '10.0.0.255', { reuseAddr: true });
    for (const isAllowed of [false, true]) {
      one.setBroadcast(isAllowed);
      for (const address of ['255.255.255.255', '10.0.0.255', '127.255.255.255'])
        await attempt(() => receivers(one, address, { one, other, own, wide }));
    }
  },

  async multicast() {
    const member = await bound(0, '', { reuseAddr: true });
    const other = await bound(portOf(member), GROUP, { reuseAddr: true });
    const sender = await bound(0, '');
    const who = () => receivers(sender, GROUP, { member, other });
    const steps = [
      () => {},
      () => member.dropMembership(GROUP),
      () => member.addMembership('10.0.0.1'),
      () => member.addMembership('x'),
      () => member.addMembership(GROUP, '10.0.0.9'),
      () => member.addMembership(GROUP),
      () => member.addMembership(GROUP, '10.0.0.1'),
      () => sender.setMulticastTTL(0),
      () => sender.setMulticastLoopback(false),
      () => sender.setMulticastLoopback(true),
      () => other.addSourceSpecificMembership('10.0.0.9', GROUP),
      () => other.addSourceSpecificMembership('10.0.0.9', GROUP),
      () => member.dropMembership(GROUP),
      () => other.addSourceSpecificMembership('10.0.0.1', GROUP),
      () => other.dropSourceSpecificMembership('10.0.0.1', GROUP),
      () => other.dropSourceSpecificMembership('10.0.0.1', GROUP),
      () => member.dropSourceSpecificMembership('10.0.0.1', GROUP),
      () => sender.setMulticastInterface('10.0.0.9'),
      () => member.addMembership(GROUP, LOCAL),
      () => sender.setMulticastInterface(LOCAL),
      () => sender.setMulticastInterface('0.0.0.0'),
    ];
    for (const step of steps) {
      await attempt(step);
      await attempt(who);
    }
    await attempt(() => receivers(sender, '224.0.0.1', { member }));

    const early = create().bind(0);
    early.addMembership(GROUP);
    await attempt(() => once(early, 'listening'));
  },
};

for (const [name, story] of Object.entries({ loopback, subnet }[process.argv[2]])) {
  log(name);
  await story();
  await turn();
  for (const socket of open) socket.close();
  await turn();
}
// An unref'd socket must not keep the program running.
(await bound()).unref();
log('done');
