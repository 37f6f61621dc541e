/**
 * Proves that the simulated network modules have the same addresses, options and errors as Node's,
 * and use the simulated machine's clock. Each function in `STORIES` runs both on real Node and in
 * the simulator, and must give the same result.
 */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { AddressInfo, Server } from 'node:net';
import { tmpdir } from 'node:os';
import { PassThrough } from 'node:stream';
import realTimers from 'node:timers';
import { describe, expect, test } from 'vitest';
import { runningThread } from '../../packages/programs/src/shims/thread-host.ts';
import { type Load, simulated } from './simulated.ts';

function modulesOf(load: Load) {
  return {
    net: load('net') as typeof import('node:net'),
    http: load('http') as typeof import('node:http'),
    https: load('https') as typeof import('node:https'),
    http2: load('http2') as typeof import('node:http2'),
    tls: load('tls') as typeof import('node:tls'),
    dns: load('dns') as typeof import('node:dns'),
    fs: load('fs') as typeof import('node:fs'),
    util: load('util') as typeof import('node:util'),
    hooks: load('async_hooks') as typeof import('node:async_hooks'),
    sleep: (load('timers/promises') as typeof import('node:timers/promises')).setTimeout,
  };
}
type Story = (modules: ReturnType<typeof modulesOf>, folder: string) => Promise<unknown>;

const pem = (name: string) => readFileSync(new URL(`certificates/${name}`, import.meta.url));
const secrets = { key: pem('member.key'), cert: pem('renewed.pem') };
const host = '127.0.0.1';

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, host).unref(), 'listening');
  return (server.address() as AddressInfo).port;
}

async function failureOf(emitter: NodeJS.EventEmitter, port = 0) {
  const [error] = await once(emitter, 'error');
  const message = error.message.replace(`:${port}`, ':PORT');
  return { ...error, message, port: error.port === port };
}

function codeOf(call: () => unknown): unknown {
  try {
    return call();
  } catch (error) {
    return (error as NodeJS.ErrnoException).code;
  }
}

const STORIES: Record<string, Story> = {
  'bad arguments throw at once': async ({ net, dns }) =>
    [
      () => net.connect({ port: Number.NaN }),
      () => net.connect({} as never),
      () => net.connect({ port: 1, localAddress: 'name' }),
      () => net.createServer().listen(70_000),
      () => new net.Socket().setTimeout(-1),
      () => dns.lookup('localhost', { family: 5 }, () => {}),
    ].map(codeOf),

  'a server is reached only by the address that it is bound to': async ({ net }) => {
    const port = await portOf(net.createServer((socket) => socket.end()));
    await once(net.connect(port, '0.0.0.0').resume(), 'close');
    return [
      await failureOf(net.connect(port, '127.0.0.2'), port),
      await failureOf(net.createServer().listen(port, host), port),
    ];
  },

  'both ends agree on their addresses': async ({ net }) => {
    const server = net.createServer();
    const client = net.connect({ port: await portOf(server), host, localAddress: '127.0.0.3' });
    const [[far]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
    const seen = [far.remoteAddress, far.localAddress, far.remotePort === client.localPort];
    client.destroy();
    return seen;
  },

  'classes can be called, and inherit from each other': async ({ net, http, https, tls }) => {
    function Agent(this: object) {
      Reflect.apply(http.Agent, this, [{ maxSockets: 3 }]);
    }
    Object.setPrototypeOf(Agent.prototype, http.Agent.prototype);
    return [
      Reflect.construct(Agent, []).maxSockets,
      Reflect.apply(http.Server, undefined, []) instanceof net.Server,
      new https.Server() instanceof tls.Server,
      new https.Agent() instanceof http.Agent,
      new tls.TLSSocket(new net.Socket()) instanceof net.Socket,
      new net.Socket() instanceof tls.TLSSocket,
    ];
  },

  'lookup decides, and each of its addresses is tried': async ({ net }) => {
    const port = await portOf(net.createServer((socket) => socket.end()));
    const found = ['127.0.0.2', host].map((address) => ({ address, family: 4 }));
    const socket = net.connect({ port, host: 'name', lookup: (_, __, done) => done(null, found) });
    await once(socket, 'connect');
    const seen = [socket.remoteAddress, socket.autoSelectFamilyAttemptedAddresses.length];
    socket.destroy();
    return seen;
  },

  'a signal ends a socket and a server': async ({ net }) => {
    const controller = new AbortController();
    const { signal } = controller;
    const server = net.createServer().listen({ port: 0, host, signal });
    await once(server, 'listening');
    const socket = net.connect({ port: (server.address() as AddressInfo).port, host, signal });
    await once(socket, 'connect');
    controller.abort();
    return [(await failureOf(socket)).code, server.listening];
  },

  'a socket connects again, keeps its async context, and fails to write after the end': async ({
    net,
    hooks,
  }) => {
    const port = await portOf(net.createServer((socket) => socket.end('hello')));
    const storage = new hooks.AsyncLocalStorage();
    const seen: unknown[] = [];
    const socket = new net.Socket().on('data', (text) => seen.push(`${text}`, storage.getStore()));
    for (const round of [1, 2]) {
      await once(
        storage.run(round, () => socket.connect(port, host)),
        'close',
      );
    }
    return [seen, await new Promise((resolve) => socket.write('late', resolve))];
  },

  'onread fills a small buffer': async ({ net }) => {
    const port = await portOf(net.createServer((socket) => socket.end('abcdefg')));
    const pieces: string[] = [];
    const buffer = Buffer.alloc(3);
    const callback = (length: number) => pieces.push(buffer.toString('utf8', 0, length)) > 0;
    await once(net.connect({ port, host, onread: { buffer, callback } }), 'close');
    return pieces;
  },

  'a Unix socket has a file while it listens': async ({ net, fs }, folder) => {
    const path = `${folder}/s`;
    fs.mkdirSync(folder, { recursive: true });
    const server = net.createServer((socket) => socket.end('hello')).listen(path);
    const text = `${await net.connect(path).toArray()}`;
    const { code: taken } = await failureOf(net.createServer().listen(path));
    await once(server.close(), 'close');
    return [text, taken, fs.existsSync(path), (await failureOf(net.connect(path))).code];
  },

  'an HTTP server drops connections beyond its limit': async ({ net, http }) => {
    const server = Object.assign(http.createServer(), { maxConnections: 1 });
    const port = await portOf(server);
    const sockets = [1, 2].map(() => net.connect(port, host));
    const [{ remoteAddress }] = await once(server, 'drop');
    for (const socket of sockets) socket.destroy();
    return remoteAddress;
  },

  'HTTP answers have their headers in order, and slow requests get 408': async ({ net, http }) => {
    const limits = { requestTimeout: 200, connectionsCheckingInterval: 20 };
    const port = await portOf(http.createServer(limits, (_, response) => response.end('x')));
    const socket = net.connect(port, host);
    socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\nGET / HTT');
    return (await socket.toArray()).join('').replace(/(?<=Date:).*/, '');
  },

  'TLS negotiates, and tells the server of a client that distrusts it': async ({ tls }) => {
    const server = tls.createServer({ ...secrets, maxVersion: 'TLSv1.2', ALPNProtocols: ['b'] });
    const port = await portOf(server);
    const lax = tls.connect({ port, host, rejectUnauthorized: false, ALPNProtocols: ['a', 'b'] });
    await once(lax, 'secureConnect');
    const seen = [lax.getProtocol(), lax.alpnProtocol, lax.authorizationError];
    lax.destroy();
    const modern = tls.connect({ port, host, minVersion: 'TLSv1.3' });
    const [{ code }, [onServer]] = await Promise.all([
      failureOf(modern),
      once(server, 'tlsClientError'),
    ]);
    return [seen, code, onServer.code];
  },

  'HTTP/2 knows its peer, and sends files': async ({ http2, fs }, folder) => {
    fs.mkdirSync(folder, { recursive: true });
    fs.writeFileSync(`${folder}/page`, 'a page');
    const server = http2.createSecureServer(secrets, ({ socket, stream }) =>
      stream.respondWithFile(`${folder}/page`, { peer: socket.remoteAddress }, { offset: 2 }),
    );
    const url = `https://${host}:${await portOf(server)}`;
    const session = http2.connect(url, { rejectUnauthorized: false });
    const stream = session.request();
    const [{ peer, 'content-length': length }] = await once(stream, 'response');
    const seen = [peer, length, `${await stream.toArray()}`, session.alpnProtocol];
    session.close();
    return seen;
  },

  "TLS wraps any stream, and shows Node's class for it": async ({ tls }) => {
    const socket = new tls.TLSSocket(new PassThrough() as never);
    return Reflect.get(socket, '_handle')._parentWrap.constructor.name;
  },

  'a promisified lookup gives an object': ({ dns, util }) => util.promisify(dns.lookup)(host),
};

const inSimulator = async (story: Story, folder = '/tmp') =>
  (await simulated([(load) => story(modulesOf(load), folder)])).results[0];

test.each(Object.entries(STORIES))('%s', async (_name, story) => {
  const folder = mkdtempSync(`${tmpdir()}/seedraft-`);
  try {
    const real = await story(modulesOf(createRequire(import.meta.url)), folder);
    expect(await inSimulator(story)).toEqual(real);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

describe('in the simulator', () => {
  test('a server without an address accepts both families', async () => {
    const peers = await inSimulator(async ({ net }) => {
      const server = net.createServer().listen(80);
      const seen = [];
      for (const name of ['localhost', '::1', 'm1']) {
        net.connect(80, name);
        seen.push((await once(server, 'connection'))[0].remoteAddress);
      }
      return seen;
    });
    expect(peers).toEqual(['::ffff:127.0.0.1', '::1', '::ffff:10.0.0.1']);
  });

  test('HTTP/2 takes its date, pings and timeouts from the machine', async () => {
    const seen = await inSimulator(async ({ http2 }) => {
      const server = http2.createServer().setTimeout(3_000);
      server.on('stream', (stream) => stream.end('x'));
      const session = http2.connect(`http://${host}:${await portOf(server)}`);
      const [{ date }] = await once(session.request().resume(), 'response');
      const ping = await new Promise((resolve) =>
        session.ping((_, ms, payload) => resolve([ms, payload.readBigUInt64LE() < 10n ** 10n])),
      );
      await once(session, 'close');
      return [date, ping, Math.round(process.uptime())];
    });
    expect(seen).toEqual([
      expect.stringMatching(/^Fri, 01 Jan 2027/),
      [expect.any(Number), true],
      3,
    ]);
  });

  test('only sockets that read or write keep a program running', async () => {
    const { results } = await simulated([
      async (load) => {
        const { net, http, sleep } = modulesOf(load);
        const server = http.createServer((_, response) => response.end());
        server.on('connection', (socket) => socket.unref());
        http.get({ host, port: await portOf(server) }, (response) => response.resume());
        net.connect(await portOf(net.createServer((socket) => socket.end('unread'))), host).end();
        await sleep(100);
        return runningThread()!.handles.size;
      },
    ]);
    expect(results).toEqual([0]);
  });

  test('an endless exchange within a machine lets timers fire', async () => {
    await inSimulator(async ({ net, sleep }) => {
      const socket = net.connect(await portOf(net.createServer((far) => far.pipe(far))), host);
      socket.pipe(socket).write('x');
      await sleep(10);
      socket.unpipe();
    });
  });

  test('a change to an HTTP parser does not reach the next run', async () => {
    const story: Story = async ({ net, http, sleep }) => {
      const server = http.createServer();
      net.connect(await portOf(server), host).end();
      const [{ parser }] = await once(server, 'connection');
      parser.uses = (parser.uses ?? 0) + 1;
      await sleep(10);
      return parser.uses;
    };
    expect([await inSimulator(story), await inSimulator(story)]).toEqual([1, 1]);
  });

  test('real work is reported even if only Node is on the stack', async () => {
    const story = async () => {
      queueMicrotask(realTimers.setTimeout.bind(null, () => {}, 1));
      await new Promise(() => {});
    };
    await expect(inSimulator(story)).rejects.toThrow(/starts real work.*Timeout/);
  });
});
