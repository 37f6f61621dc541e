/**
 * Finds free TCP ports, and keeps them from every other search while this process lives. A port is
 * not in use before its member listens, or while that is stopped. So the process claims it by
 * binding the UDP port of the same number, which hinders no member and ends with the process. A
 * program other than seedraft may still take the port; the member then reports that.
 *
 * The ports are below the range that systems use for outgoing connections (from 32,768 on Linux,
 * 49,152 elsewhere).
 */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { type AddressInfo, createServer } from 'node:net';

const HOST = '127.0.0.1';
const MIN_PORT = 22_000;
const MAX_PORT = 31_999;
/** The number of random ports to try before letting the system choose one. */
const TRIES = 100;

/** The ports that this process has tried to claim. */
const tried = new Set<number>();

/** Returns `count` free ports, which no other search returns. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) ports.push(await freePort());
  return ports;
}

/** Keeps ports that a user or a saved cluster has chosen from later searches. */
export async function claimPorts(ports: readonly number[]): Promise<void> {
  await Promise.all(ports.filter((port) => port >= MIN_PORT && port <= MAX_PORT).map(claim));
}

async function freePort(): Promise<number> {
  for (let tries = 0; tries < TRIES; tries += 1) {
    const port = randomInt(MIN_PORT, MAX_PORT + 1);
    try {
      // The claim comes first, since even a brief listener could fail the start of a member.
      if (await claim(port)) return await listenBriefly(port);
    } catch (error) {
      if (!isTaken(error)) throw error;
    }
  }
  return listenBriefly(0);
}

/**
 * Returns false if the port is claimed already. Without UDP, only this process knows its claims.
 */
async function claim(port: number): Promise<boolean> {
  if (tried.has(port)) return false;
  tried.add(port);
  return new Promise((resolve) => {
    const socket = createSocket('udp4').unref();
    socket.once('error', (error) => {
      socket.close();
      resolve(!isTaken(error));
    });
    socket.bind({ address: HOST, port, exclusive: true }, () => resolve(true));
  });
}

function listenBriefly(port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen({ host: HOST, port }, () => {
      const address = server.address() as AddressInfo;
      server.close(() => resolve(address.port));
    });
  });
}

const isTaken = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
