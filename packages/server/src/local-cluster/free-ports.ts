/**
 * Finds free TCP ports, and reserves them against other seedraft processes until this one exits.
 *
 * A member's TCP port looks free before the member listens and while it is stopped. So this process
 * reserves it by binding the UDP port of the same number. Other programs may still take the TCP
 * port, which the member then reports.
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

/** Finds and reserves `count` free ports. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) ports.push(await freePort());
  return ports;
}

/** Reserves ports that a user or a saved cluster has chosen, so that `freePorts` skips them. */
export async function claimPorts(ports: readonly number[]): Promise<void> {
  await Promise.all(ports.filter((port) => port >= MIN_PORT && port <= MAX_PORT).map(claim));
}

async function freePort(): Promise<number> {
  for (let tries = 0; tries < TRIES; tries += 1) {
    const port = randomInt(MIN_PORT, MAX_PORT + 1);
    try {
      // Reserve the port before probing it, or the probe could block another process's member.
      if (await claim(port)) return await listenBriefly(port);
    } catch (error) {
      if (!isTaken(error)) throw error;
    }
  }
  return listenBriefly(0);
}

/**
 * Reserves a port, or returns false if it is reserved already. If UDP is unavailable, the
 * reservation holds only within this process.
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
