/**
 * Finds free ports. Another process may take one before it is used; the member then reports that.
 * The ports are below the range that systems use for outgoing connections (from 32,768 on Linux,
 * 49,152 elsewhere), so that a member that is stopped for a while finds its port free later.
 */
import { randomInt } from 'node:crypto';
import { createServer, type Server } from 'node:net';

const FIRST = 22_000;
const AFTER = 32_000;
/** After this many ports in use in a row, any free port is taken. */
const TRIES = 100;

/** All ports are held until all are found, so that none is returned twice. */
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
      return await listen(host, randomInt(FIRST, AFTER));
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
