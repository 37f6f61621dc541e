/**
 * Proves: simulated sockets behave like the operating system's. Each case runs on both, and must
 * produce the same events.
 */
import realNet from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { simulated } from './simulated.ts';

type Net = typeof realNet;
type Sleep = typeof sleep;
type Story = (net: Net, sleep: Sleep) => Promise<string[]>;

/** Records a socket's events in a form that does not depend on ports or on chunk boundaries. */
function watch(lines: string[], name: string, socket: realNet.Socket): Promise<void> {
  let bytes = 0;
  socket.on('connect', () => lines.push(`${name} connect`));
  socket.on('data', (chunk) => {
    bytes += chunk.length;
  });
  socket.on('end', () => lines.push(`${name} end after ${bytes}`));
  socket.on('timeout', () => lines.push(`${name} timeout`));
  socket.on('error', (error: NodeJS.ErrnoException) => lines.push(`${name} error ${error.code}`));
  return new Promise((resolve) => {
    socket.on('close', (hadError) => {
      lines.push(`${name} close ${hadError} ${socket.destroyed} ${socket.readyState}`);
      resolve();
    });
  });
}

async function listening(net: Net, options: object, onSocket: (socket: realNet.Socket) => void) {
  const server = net.createServer(options, onSocket);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as realNet.AddressInfo;
  return { server, port };
}

/** Runs a client and a server, each with its own handler, and returns the events of each. */
const between =
  (
    client: (socket: realNet.Socket, sleep: Sleep) => void,
    server: (socket: realNet.Socket, sleep: Sleep) => void,
    options: object = {},
  ): Story =>
  async (net, pause) => {
    const near: string[] = [];
    const far: string[] = [];
    let accepted: Promise<void> = Promise.resolve();
    const { server: port, port: number } = await listening(net, options, (socket) => {
      accepted = watch(far, 'server', socket);
      server(socket, pause);
    });
    const socket = net.connect({ port: number, host: '127.0.0.1' });
    const closed = watch(near, 'client', socket);
    client(socket, pause);
    await closed;
    await accepted;
    port.close();
    return [...near, ...far];
  };

const STORIES: Record<string, Story> = {
  'both say something and end': between(
    (socket) => socket.end('hello'),
    (socket) => socket.end('welcome'),
  ),
  'an echo': between(
    (socket) => {
      socket.write('hello');
      socket.once('data', () => socket.end());
    },
    (socket) => socket.pipe(socket),
  ),
  'the server hangs up at once': between(
    () => {},
    (socket) => socket.destroy(),
  ),
  'the client hangs up once connected': between(
    (socket) => socket.on('connect', () => socket.destroy()),
    () => {},
  ),
  'a reset': between(
    (socket) => socket.once('data', () => socket.write('y')),
    (socket) => {
      socket.write('x');
      socket.once('data', () => socket.resetAndDestroy());
    },
  ),
  'half-open: the server speaks on after the client has ended': between(
    (socket) => socket.end('question'),
    (socket, pause) => {
      socket.on('end', () => void pause(20).then(() => socket.end('a late answer')));
    },
    { allowHalfOpen: true },
  ),
  'a write after the end': between(
    (socket) => {
      socket.on('connect', () => {
        socket.end();
        socket.write('too late');
      });
    },
    () => {},
  ),
  'silence is told, and changes nothing': between(
    (socket) => {
      socket.setTimeout(30);
      socket.once('timeout', () => {
        socket.setTimeout(0);
        socket.end('still there');
      });
    },
    () => {},
  ),
  'destroySoon sends what was written': between(
    (socket) => {
      socket.write(Buffer.alloc(300_000));
      socket.destroySoon();
    },
    () => {},
  ),
  'a million bytes while the reader pauses': between(
    (socket) => {
      socket.end(Buffer.alloc(1_000_000));
    },
    (socket, pause) => {
      socket.pause();
      void pause(30).then(() => socket.resume());
    },
  ),
  'nobody listens': async (net) => {
    const { server, port } = await listening(net, {}, () => {});
    await new Promise<void>((resolve) => server.close(() => resolve()));
    const lines: string[] = [];
    await watch(lines, 'client', net.connect({ port, host: '127.0.0.1' }));
    return lines;
  },
  'a port that is taken': async (net) => {
    const { server, port } = await listening(net, {}, () => {});
    const second = net.createServer();
    const code = await new Promise((resolve) => {
      second.on('error', (error: NodeJS.ErrnoException) => resolve(error.code));
      second.listen(port, '127.0.0.1');
    });
    server.close();
    return [`second ${String(code)} ${second.listening}`];
  },
  'a server closes when its last connection has': async (net, pause) => {
    const lines: string[] = [];
    const { server, port } = await listening(net, {}, (socket) => {
      void pause(20).then(() => {
        lines.push('ends');
        socket.end();
      });
      server.close(() => lines.push('closed'));
    });
    const socket = net.connect({ port, host: '127.0.0.1' });
    socket.resume();
    await new Promise((resolve) => server.on('close', resolve));
    return lines;
  },
};

describe.each(Object.entries(STORIES))('%s', (_name, story) => {
  test('matches real sockets', async () => {
    const real = await story(realNet, sleep);
    const { results } = await simulated([
      (load) =>
        story(load('net') as Net, (load('timers/promises') as { setTimeout: Sleep }).setTimeout),
    ]);
    expect(results[0]).toEqual(real);
  });
});
