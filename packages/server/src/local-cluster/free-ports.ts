/**
 * Finds free ports. Another process may take one before it is used; the member then reports that.
 * The ports are below the range that systems use for outgoing connections (from 32,768 on Linux,
 * 49,152 elsewhere), so that a member that is stopped for a while finds its port free later.
 */
import { randomInt } from 'node:crypto';
import { createServer, type Server } from 'node:net';

const MIN_PORT = 22_000;
const MAX_PORT = 31_999;
/** The number of random ports to try before letting the system choose one. */
const TRIES = 100;

/** Returns `count` free ports. Each is held until all are found, so none is returned twice. */
export async function freePorts(count: number, host = '127.0.0.1'): Promise<number[]> {
  const servers: Server[] = [];
  for (let n = 0; n < count; n += 1) servers.push(await listenSomewhere(host));
  const ports = servers.map((server) => (server.address() as { port: number }).port);
  await Promise.all(
    servers.map((server) => new Promise<void>((done) => server.close(() => done()))),
  );
  return ports;
}

async function listenSomewhere(host: string): Promise<Server> {
  for (let tries = 0; tries < TRIES; tries += 1) {
    try {
      return await listen(host, randomInt(MIN_PORT, MAX_PORT + 1));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
    }
  }
  return listen(host, 0);
}

function listen(host: string, port: number): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen({ host, port }, () => resolve(server));
  });
}
