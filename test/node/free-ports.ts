/**
 * Free ports for servers that must know their port before they listen. They lie below the ephemeral
 * range, whose ports could be taken before use or while a member is stopped. Each test process and
 * child has its own range, which it claims by listening on the first port.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

const HOST = '127.0.0.1';
const FIRST = 10_000;
const COUNT = 1500;
/** Browsers and `fetch` refuse to connect to this port. */
const BLOCKED = 10_080;
/**
 * Above them the product looks for ports of its own
 * (packages/server/src/local-cluster/free-ports.ts).
 */
const RANGES = 8;

let range: Promise<number> | undefined;
/** Sequential, so that a port is reused only after all the others. */
let next = 1 + Math.floor(Math.random() * (COUNT - 1));

/** A port of this machine's loopback that nobody listens on. */
export function freePort(): Promise<number> {
  return freePorts(1);
}

/** Returns the first of `count` consecutive free ports. */
export async function freePorts(count: number): Promise<number> {
  range ??= ownRange();
  const first = await range;
  for (;;) {
    if (next + count > COUNT) next = 1;
    const row = Array.from({ length: count }, (_, at) => first + next + at);
    next += count;
    if (row.includes(BLOCKED)) continue;
    const areFree = await Promise.all(row.map(isFree));
    if (areFree.every((one) => one)) return row[0]!;
  }
}

/** For `ports` of a LocalCluster: three for each of so many members. */
export async function memberPorts(members: number): Promise<number[]> {
  const first = await freePorts(3 * members);
  return Array.from({ length: 3 * members }, (_, at) => first + at);
}

async function ownRange(): Promise<number> {
  const begin = Math.floor(Math.random() * RANGES);
  for (let n = 0; n < RANGES; n += 1) {
    const first = FIRST + COUNT * ((begin + n) % RANGES);
    const server = await listens(first);
    server?.unref();
    if (server !== null) return first;
  }
  throw new Error(`all ${RANGES} ranges of ports from ${FIRST} on are taken`);
}

async function isFree(port: number): Promise<boolean> {
  const server = await listens(port);
  if (server === null) return false;
  server.close();
  await once(server, 'close');
  return true;
}

/** Listens on the port. Returns null if it is taken. */
function listens(port: number): Promise<Server | null> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(null));
    server.listen(port, HOST, () => resolve(server));
  });
}
