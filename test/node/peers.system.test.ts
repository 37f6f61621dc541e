/**
 * Proves for the peer port: members authenticate, unknown or wrong peers are rejected with a reason
 * and ignored, and a slow or lost peer does not affect the others.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { afterEach, describe, expect, test } from 'vitest';
import {
  type RunningNode,
  startNode,
  type TlsMaterial,
  VERSION,
} from '../../packages/node/src/index.ts';
import {
  encodeAddressUpdate,
  encodeHandshake,
  encodePeer,
  encodeProof,
  encodeRefusal,
  FRAME_KIND,
  FrameDecoder,
  type Handshake,
  PEER_VERSION,
  readHandshakeFrame,
  readRefusalFrame,
} from '../../packages/wire/src/index.ts';
import { NodeCluster, type Overrides, untilBound } from '../tools/members.ts';
import { MemoryStorage } from './memory-storage.ts';
import { TcpProxy } from './proxy.ts';
import { Raw } from './raw.ts';

let cluster: NodeCluster;
const open: Raw[] = [];
const proxies: TcpProxy[] = [];
afterEach(async () => {
  for (const raw of open.splice(0)) raw.socket.destroy();
  await cluster.stop();
  for (const proxy of proxies.splice(0)) proxy.close();
});

const SECRET = 'a secret that is long enough';
const secret: Overrides = { security: { peers: { kind: 'secret', secret: SECRET } } };

function pem(name: string): string {
  return readFileSync(new URL(`./certificates/${name}`, import.meta.url), 'utf8');
}
const certificate = (name: string, ca = 'ca'): TlsMaterial => ({
  cert: pem(`${name}.pem`),
  key: pem(`${name}.key`),
  ca: pem(`${ca}.pem`),
});
const tls = (name: string, ca = 'ca'): Overrides => ({
  security: { peers: { kind: 'tls', ...certificate(name, ca) } },
});

function dial(node: RunningNode): Raw {
  const raw = new Raw(node.peerAddress);
  open.push(raw);
  return raw;
}

const handshake: Handshake = {
  version: PEER_VERSION,
  clusterId: 'test',
  id: 9,
  incarnation: 'ab'.repeat(16),
  address: '127.0.0.1:1',
  authentication: 'open',
  nonce: new Uint8Array(0),
};
const vote = encodePeer({
  type: 'RequestVote',
  from: 9,
  to: 1,
  term: 1000,
  lastLogIndex: 1000,
  lastLogTerm: 999,
  transfer: true,
});

async function refusal(raw: Raw): Promise<string> {
  for (let frame = await raw.next(); frame !== null; frame = await raw.next()) {
    if (frame.kind !== FRAME_KIND.refusal) continue;
    const read = readRefusalFrame(frame);
    if (read.ok) return read.message.code;
  }
  return 'closed without a word';
}

describe('authentication', () => {
  test('with a shared secret, and with certificates, members reach each other', async () => {
    cluster = await NodeCluster.start(3, secret);
    await cluster.put('a', '1');
    await cluster.converged();
    await cluster.stop();
    cluster = await NodeCluster.start(3, tls('member'));
    await cluster.put('a', '1');
    await cluster.converged();
  });

  test('a member with a wrong or missing secret is excluded and gets the reason', async () => {
    const others: Overrides[] = [
      { security: { peers: { kind: 'secret', secret: 'another one of 24 characters' } } },
      { security: { peers: { kind: 'open' } } },
    ];
    for (const other of others) {
      cluster = await NodeCluster.start(3, secret);
      await cluster.put('a', '1');
      const leader = await cluster.leader();
      const id = cluster.running().find((node) => node.id !== leader.id)!.id;
      await cluster.node(id).stop();
      const before = cluster.events.length;
      const odd = await cluster.boot(id, other);
      await cluster.until('told', () =>
        cluster.events
          .slice(before)
          .find(
            (event) =>
              event.type === 'PeerRefused' && event.node === id && event.code === 'UNAUTHENTICATED',
          ),
      );
      await cluster.put('b', '2');
      expect(odd.status()).toMatchObject({ leader: 0, commitIndex: 0 });
      await cluster.stop();
    }
  });

  test('a certificate of another authority is rejected; a reloaded one works', async () => {
    cluster = await NodeCluster.start(3, tls('member'));
    await cluster.put('a', '1');
    const leader = await cluster.leader();
    const id = cluster.running().find((node) => node.id !== leader.id)!.id;
    await cluster.node(id).stop();
    const odd = await cluster.boot(id, tls('stranger', 'other-ca'));
    for (const node of cluster.running()) {
      if (node !== odd) node.reloadTls({ peers: certificate('renewed') });
    }
    await cluster.put('b', '2');
    expect(odd.status()).toMatchObject({ leader: 0, commitIndex: 0 });
    await odd.stop();
    await cluster.boot(id, tls('renewed'));
    await cluster.converged();
  });

  test('an unauthenticated peer can neither vote nor append: none of its frames is processed', async () => {
    cluster = await NodeCluster.start(1, { ...secret, limits: { handshake: 500 } });
    const node = await cluster.leader();
    const nonce = new Uint8Array(32);
    const first = encodeHandshake({ ...handshake, authentication: 'secret', nonce });
    const attempts: Uint8Array[][] = [
      [vote],
      [first, vote],
      [first, encodeProof(new Uint8Array(32)), vote],
    ];
    for (const frames of attempts) {
      const raw = dial(node);
      raw.send(...frames);
      await raw.closed();
    }
    // The member's own proof, sent back to it, proves nothing.
    const mirror = dial(node);
    mirror.send(first);
    const answer = (await mirror.next())!;
    const theirs = readHandshakeFrame(answer);
    expect(theirs).toMatchObject({ ok: true, message: { id: 1 } });
    const echo = dial(node);
    echo.send(encodeHandshake((theirs as { message: Handshake }).message));
    expect(await refusal(echo)).toBe('closed without a word');
    expect(node.status()).toMatchObject({ role: 'leader', term: 1 });
    const { transport } = await node.metrics();
    expect(transport.peerMessages.messagesReceived).toBe(0);
  });
});

describe('admission', () => {
  test('a mismatch of cluster, version or authentication is refused with its error code', async () => {
    cluster = await NodeCluster.start(1);
    const node = await cluster.leader();
    const cases: [Partial<Handshake>, string][] = [
      [{ clusterId: 'other' }, 'WRONG_CLUSTER'],
      [{ version: 7 }, 'VERSION'],
      [{ authentication: 'secret', nonce: new Uint8Array(32) }, 'UNAUTHENTICATED'],
      [{ id: 1 }, 'MEMBER_WIPED'],
    ];
    for (const [change, code] of cases) {
      const raw = dial(node);
      raw.send(encodeHandshake({ ...handshake, ...change }), vote);
      expect(await refusal(raw)).toBe(code);
    }
    expect(node.status().term).toBe(1);
    const liar = dial(node);
    // Authenticated as member 9, it sends as member 2.
    liar.send(
      encodeHandshake(handshake),
      encodePeer({ type: 'TimeoutNow', from: 2, to: 1, term: 1 }),
    );
    await liar.closed();
    expect(node.status()).toMatchObject({ role: 'leader', term: 1 });
  });

  test('a wiped member, started with its old flags, is refused, stops, and says how to rejoin', async () => {
    cluster = await NodeCluster.start(3);
    await cluster.put('a', '1');
    await cluster.bound();
    const leader = await cluster.leader();
    const id = cluster.running().find((node) => node.id !== leader.id)!.id;
    await cluster.node(id).stop();
    cluster.nodes.find((node) => node.id === id)!.storage.wipe();
    const wiped = await cluster.boot(id);
    const { code, sentence } = await wiped.stopped;
    expect(code).toBe('MEMBER_WIPED');
    expect(sentence).toMatch(/an empty directory and --join/);
    await cluster.put('b', '2');
  });

  test('a removed member is notified and stops; the others ignore it', async () => {
    cluster = await NodeCluster.start(3);
    await cluster.put('a', '1');
    const leader = await cluster.leader();
    const id = cluster.running().find((node) => node.id !== leader.id)!.id;
    const removed = cluster.node(id);
    const change = { type: 'remove', id } as const;
    await cluster.until('removed', async () => {
      const reply = await (await cluster.leader()).request({
        type: 'ChangeMembership',
        changes: [change],
        mode: 'single',
      });
      return reply.type === 'Ok';
    });
    expect(await removed.stopped).toMatchObject({ code: 'MEMBER_REMOVED' });
    await cluster.put('b', '2');
  });

  test('another member at the address is not mistaken for the intended one', async () => {
    const target = { port: 0 };
    const proxy = await proxied(() => target.port);
    cluster = await NodeCluster.start(2);
    target.port = Number(cluster.first[1]!.peerAddress.split(':')[1]);
    const members = [
      { id: 1, name: 'n1', peerAddress: '127.0.0.1:1', clientAddress: '' },
      { id: 3, name: 'n3', peerAddress: `127.0.0.1:${proxy.port}`, clientAddress: '' },
    ];
    const started = await startNode({
      ...cluster.options(1),
      storage: new MemoryStorage(),
      peerListen: { host: '127.0.0.1', port: 0 },
      clientListen: null,
      start: { how: 'bootstrap', clusterId: 'test', id: 1, members },
    });
    if (!started.ok) throw new Error(started.sentence);
    await cluster.event('PeerRefused', ({ code, id }) => code === 'WRONG_MEMBER' && id === 3);
    await started.node.stop();
  });
});

/** A scripted peer port, which records the version of each handshake. */
class ListeningPeer {
  version = PEER_VERSION;
  /** Handshakes are answered once this has happened. */
  answers: Promise<void> = Promise.resolve();
  /** Ends each connection as soon as it is open. */
  hangsUp = false;
  readonly dialled: number[] = [];
  readonly #server = createServer((socket) => this.#accept(socket));

  async listen(): Promise<string> {
    this.#server.listen(0, '127.0.0.1');
    await once(this.#server, 'listening');
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close();
  }

  #accept(socket: Socket): void {
    const decoder = new FrameDecoder();
    let isIntroduced = false;
    socket.on('error', () => {});
    socket.on('data', (chunk: Uint8Array) => {
      for (const frame of decoder.push(chunk).frames) {
        if (isIntroduced) continue;
        const read = readHandshakeFrame(frame);
        if (!read.ok) throw new Error(read.reason);
        this.dialled.push(read.message.version);
        if (read.message.version === this.version) {
          isIntroduced = true;
          const answer = encodeHandshake(handshake);
          void this.answers.then(() => (this.hangsUp ? socket.end(answer) : socket.write(answer)));
        } else
          socket.end(encodeRefusal({ code: 'VERSION', sentence: 'run versions that overlap' }));
      }
    });
  }
}

test('a member of an older protocol is refused with the remedy, whichever of the two dials', async () => {
  cluster = await NodeCluster.start(1);
  const node = await cluster.leader();
  const remedy = expect.stringMatching(/before 0\.10\.0.*Run 0\.10\.0 on every member/);
  const old = dial(node);
  old.send(encodeHandshake({ ...handshake, version: 3 }));
  expect(readRefusalFrame((await old.next())!)).toEqual({
    ok: true,
    message: { code: 'VERSION', sentence: remedy },
  });

  const peer = new ListeningPeer();
  peer.version = 3;
  await record(node, await peer.listen());
  await cluster.until('it was dialled again', () => peer.dialled.length >= 2);
  expect(new Set(peer.dialled)).toEqual(new Set([PEER_VERSION]));
  expect(node.status().problems).toContainEqual(
    expect.objectContaining({ code: 'PEER_REFUSED', sentence: remedy }),
  );
  peer.close();
});

/** The member that `handshake` introduces, as a learner at this address. */
async function record(node: RunningNode, peerAddress: string): Promise<void> {
  await untilBound(node);
  const { id, incarnation } = handshake;
  const there = { id, incarnation, name: 'n9', peerAddress, clientAddress: '' };
  const changes = [{ type: 'add', member: { ...there, role: 'learner', priority: 0 } }] as const;
  const reply = await node.request({ type: 'ChangeMembership', changes, mode: 'single' });
  expect(reply).toMatchObject({ type: 'Ok' });
}

test('a peer that closes each connection at once is redialled with increasing backoff', async () => {
  cluster = await NodeCluster.start(1);
  const node = await cluster.leader();
  const peer = new ListeningPeer();
  peer.hangsUp = true;
  const began = performance.now();
  await record(node, await peer.listen());
  await cluster.until('it was dialled eight times', () => peer.dialled.length >= 8);
  expect(performance.now() - began).toBeGreaterThan(1000);
  peer.close();
});

test('a member that reconnects while its new address is being dialled still has that address recorded', async () => {
  cluster = await NodeCluster.start(1);
  const node = await cluster.leader();
  await record(node, '127.0.0.1:1');
  const peer = new ListeningPeer();
  const address = await peer.listen();
  let answer = (): void => {};
  peer.answers = new Promise((resolve) => {
    answer = resolve;
  });
  const facts = { level: 5, version: VERSION, name: '', peerAddress: address, clientAddress: '' };
  const introduction = [
    encodeHandshake({ ...handshake, address }),
    encodePeer({ type: 'About', from: 9, to: 1, term: 0, process: '01'.repeat(16), ...facts }),
  ];
  const first = dial(node);
  first.send(...introduction);
  await cluster.until('it is dialled there', () => peer.dialled.length === 1);
  dial(node).send(...introduction);
  // Its second connection has taken the place of the first.
  await first.closed();
  answer();
  await cluster.event('PeerConnected', ({ id }) => id === 9);
  // Found again, after another failure at the address in the log: only that proves that it has
  // moved.
  expect(peer.dialled).toHaveLength(2);
  await cluster.until('the log has its new address', () =>
    node.status().configuration.members.some(({ peerAddress }) => peerAddress === address),
  );
  peer.close();
});

async function proxied(target: () => number): Promise<TcpProxy> {
  const proxy = new TcpProxy(target);
  await proxy.listen();
  proxies.push(proxy);
  return proxy;
}

describe('bad connections', () => {
  test('unauthenticated connections are limited in number and duration', async () => {
    cluster = await NodeCluster.start(1, { limits: { maxHandshakes: 8, handshake: 300 } });
    const node = await cluster.leader();
    const silent = Array.from({ length: 20 }, () => dial(node));
    await Promise.all(silent.map((raw) => raw.closed()));
    const reasons = cluster.events.flatMap((event) =>
      event.type === 'ConnectionRefused' ? [event.reason] : [],
    );
    expect(reasons.filter((reason) => reason.startsWith('too many')).length).toBeGreaterThan(0);
    expect(reasons.filter((reason) => reason.startsWith('no handshake')).length).toBe(8);
  });

  test('a peer outside every configuration is dialled while its connection lasts, then forgotten', async () => {
    cluster = await NodeCluster.start(1);
    const node = await cluster.leader();
    const links = async (): Promise<number> => (await node.metrics()).transport.peers.length;
    const strangers = Array.from({ length: 20 }, (_, at) => {
      const raw = dial(node);
      raw.send(encodeHandshake({ ...handshake, id: 100 + at }));
      return raw;
    });
    await cluster.until('a way back to each', async () => (await links()) === 20);
    for (const raw of strangers) raw.socket.destroy();
    await cluster.until('none is left', async () => (await links()) === 0);
  });

  test('a member of a release that is too old is refused, and has no say', async () => {
    cluster = await NodeCluster.start(1);
    const node = await cluster.leader();
    await record(node, '127.0.0.1:1');
    const { term } = node.status();
    const facts = { level: 5, version: '0.9.0', name: '', peerAddress: '', clientAddress: '' };
    const log = { lastLogIndex: 99, lastLogTerm: 99, transfer: true };
    const about = { type: 'About', from: 9, to: 1, term: 0, process: '01'.repeat(16), ...facts };
    const refusals = () => node.status().problems.filter(({ code }) => code === 'PEER_REFUSED');
    const raw = dial(node);
    raw.send(
      encodeHandshake(handshake),
      encodePeer(about),
      encodePeer({ type: 'RequestVote', from: 9, to: 1, term: 99, ...log }),
    );
    await raw.next();
    expect(await refusal(raw)).toBe('VERSION');
    await raw.closed();
    expect(refusals()[0].sentence).toMatch(/runs seedraft 0\.9\.0.*Run 0\.10\.0 on every/);
    const { transport } = await node.metrics();
    expect([transport.peerMessages.messagesReceived, node.status().term]).toEqual([0, term]);

    dial(node).send(encodeHandshake(handshake), encodePeer({ ...about, version: VERSION }));
    await cluster.until('the end of the problem', () => refusals().length === 0);
  });

  test('a second process of the same member is refused while the first is alive', async () => {
    cluster = await NodeCluster.start(1);
    const node = await cluster.leader();
    const facts = { level: 2, version: VERSION, name: '', peerAddress: '', clientAddress: '' };
    const connected = async (process: string): Promise<Raw> => {
      const raw = dial(node);
      raw.send(
        encodeHandshake(handshake),
        encodePeer({ type: 'About', from: 9, to: 1, term: 0, process, ...facts }),
      );
      await raw.next();
      return raw;
    };
    const sign = encodeAddressUpdate({ asks: false, moved: [] });
    const first = await connected('01'.repeat(16));
    const second = await connected('02'.repeat(16));
    first.send(sign);
    expect(await refusal(second)).toBe('TWO_PROCESSES');

    // The first is killed: its host flushes the pending data and closes the connection.
    const third = await connected('03'.repeat(16));
    first.send(sign);
    first.socket.end();
    const lost = { lastLogIndex: 0, lastLogTerm: 0, transfer: false };
    await cluster.until('the third is heard', async () => {
      third.send(encodePeer({ type: 'RequestVote', from: 9, to: 1, term: 1, ...lost }));
      const { transport } = await node.metrics();
      return third.isClosed || transport.peerMessages.messagesReceived > 0;
    });
    expect(third.isClosed).toBe(false);
  });

  test('an unauthenticated peer can send no more than a handshake', async () => {
    cluster = await NodeCluster.start(1);
    const node = await cluster.leader();
    const raw = dial(node);
    raw.send(encodeHandshake({ ...handshake, address: 'x'.repeat(100_000) }));
    await raw.closed();
    await cluster.event('BadFrame', ({ code }) => code === 'TOO_LARGE');
  });

  test('garbage and mutated frames close only the connection that sent them', async () => {
    cluster = await NodeCluster.start(1);
    const node = await cluster.leader();
    const good = Buffer.concat([encodeHandshake({ ...handshake, id: 4 }), vote]);
    let seed = 4711;
    const draw = (below: number) => {
      seed = (Math.imul(seed, 1103515245) + 12345) >>> 0;
      return Math.floor((seed / 2 ** 32) * below);
    };
    for (let round = 0; round < 20; round += 1) {
      const batch = Array.from({ length: 16 }, () => {
        const raw = dial(node);
        const bytes = Buffer.from(good);
        if (round % 2 === 0) bytes[draw(bytes.length)]! ^= 1 << draw(8);
        else bytes.fill(draw(256), draw(bytes.length));
        raw.socket.end(bytes);
        raw.socket.resume();
        return raw.closed();
      });
      await Promise.all(batch);
    }
    await cluster.put('a', '1');
    expect(node.status()).toMatchObject({ role: 'leader', term: 1 });
    const { transport } = await node.metrics();
    expect(transport.peerMessages.badFrames).toBeGreaterThan(100);
  });

  test('a peer that does not read is disconnected and later reconnects, while the others continue', async () => {
    const real = new Map<number, number>();
    const proxy = await proxied(() => real.get(3)!);
    cluster = await NodeCluster.start(3, {
      limits: { peerQueueBytes: 512 * 1024 },
      raft: {
        electionTimeoutMin: 400,
        electionTimeoutMax: 800,
        heartbeatInterval: 60,
      },
    });
    await cluster.put('a', '1');
    // Members 1 and 2 reach member 3 through the proxy from now on.
    const member = cluster
      .node(1)
      .status()
      .configuration.members.find(({ id }) => id === 3)!;
    real.set(3, Number(member.peerAddress.split(':')[1]));
    const moved = { ...member, peerAddress: `127.0.0.1:${proxy.port}` };
    await cluster.until('moved', async () => {
      const leader = await cluster.leader();
      if (leader.id === 3) {
        await leader.request({ type: 'TransferLeadership', target: 1 });
        return false;
      }
      const current = leader.status().configuration.members.find(({ id }) => id === 3)!;
      const change = {
        type: 'update',
        member: { ...moved, incarnation: current.incarnation },
      } as const;
      const reply = await leader.request({
        type: 'ChangeMembership',
        changes: [change],
        mode: 'single',
      });
      return reply.type === 'Ok';
    });
    const three = cluster.node(3);
    await three.stop();
    await cluster.boot(3);
    await cluster.converged();
    proxy.hold();
    const slow = cluster.event('PeerSlow', ({ id }) => id === 3);
    const value = 'x'.repeat(500_000);
    let isCutOff = false;
    void slow.then(() => {
      isCutOff = true;
    });
    for (let i = 0; i < 400 && !isCutOff; i += 1) await cluster.put(`k${i}`, value);
    await slow;
    proxy.pass();
    await cluster.put('after', '1');
    await cluster.converged();
  });
});
