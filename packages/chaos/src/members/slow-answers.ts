/**
 * Checks that the holder of a lock counts the ttl from its request, not from the answer. The holder
 * reaches the leader through a proxy that delays answers, and then stops renewing. It must have
 * given up the lock by the time that another client gets it.
 */
import { once } from 'node:events';
import { type AddressInfo, connect as connectSocket, createServer, type Socket } from 'node:net';
import { setTimeout as wait } from 'node:timers/promises';
import { type Client, connect } from '../../../client/src/index.ts';
import { MEMBERS, PORTS } from './ports.ts';

const TTL = 1500;
/** Well above the part of the ttl that a holder gives up for slow clocks. */
const DELAY = 400;

export async function checkSlowHolders(rival: Client): Promise<void> {
  const { leader } = await rival.status();
  const host = MEMBERS[leader - 1] ?? MEMBERS[0]!;
  const proxy = createServer((socket) => relay(socket, host)).listen(0);
  await once(proxy, 'listening');
  const endpoint = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  try {
    // The second holder stops while its first renewal is under way.
    const works = [0, TTL / 2 - DELAY];
    await Promise.all(works.map((work) => holdAndStop(endpoint, work, rival)));
  } finally {
    proxy.close();
  }
}

async function holdAndStop(endpoint: string, work: number, rival: Client): Promise<void> {
  const name = `slow-${work}`;
  // With a shorter `silence` it would turn to other members.
  const holder = await connect({ endpoints: [endpoint], timeouts: { silence: 10 * DELAY } });
  const lock = await holder
    .lock(name, { ttl: TTL })
    .then((taken) => wait(work, taken))
    .finally(() => holder.close());

  const next = await rival.lock(name, { ttl: TTL, timeout: 3 * TTL });
  const { isHeld } = lock;
  await next.release();
  if (isHeld)
    throw new Error(
      `after answers that took ${DELAY} ms, two clients hold the lock ${name} at once`,
    );
}

function relay(client: Socket, host: string): void {
  const member = connectSocket(PORTS.native, host);
  const end = (): void => {
    client.destroy();
    member.destroy();
  };
  client.on('error', end).on('close', end).pipe(member);
  member.on('error', end).on('close', end);
  member.on('data', (bytes) => setTimeout(() => client.write(bytes), DELAY));
}
