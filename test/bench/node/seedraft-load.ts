/**
 * The load generator for seedraft: closed-loop clients over seedraft/client, controlled by JSON
 * lines (load.ts). It must measure the same things in the same way as etcd-load/main.go.
 */
import { createInterface } from 'node:readline';
import type { Client, connect as Connect } from 'seedraft/client';
import { zipfian } from '../mixed-load.ts';
import { measure, respond } from './closed-loop.ts';
import type { Order, Outage, Throughput } from './load.ts';

/** The argument is the URL of the client library, which may be that of an earlier version. */
const { connect } = (await import(process.argv[2]!)) as { connect: typeof Connect };

/** A disk that is filled may pause for a while. */
const FILL_MS = 120_000;
const KEYS_PER_SCAN = 100;
const OUTAGE_PROBE_MS = 5;
const OUTAGE_WITHIN_MS = 30_000;

const keyOf = (n: number): string => `key${String(n).padStart(6, '0')}`;
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * Each loop draws other keys, also in a later measurement: otherwise a cache would have them all.
 */
let loopsBegun = 0;

for await (const line of createInterface({ input: process.stdin })) {
  const order = JSON.parse(line) as Order;
  respond(await carryOut(order));
}

async function carryOut(order: Order): Promise<object> {
  switch (order.do) {
    case 'leader':
      return withClient(order, async (client) => ({ leader: await leader(client, order) }));
    case 'fill':
      return withClient(order, (client) => fill(client, order));
    case 'failover':
      return withClient(order, (client) => failover(client, order));
    default:
      return throughput(order);
  }
}

async function withClient<T>(order: Order, use: (client: Client) => Promise<T>): Promise<T> {
  // On a busy machine, members take longer to start than a client waits by default.
  const timeouts = { call: FILL_MS, connect: FILL_MS };
  const client = await connect({ endpoints: order.endpoints, timeouts });
  try {
    return await use(client);
  } finally {
    await client.close({ within: 100 });
  }
}

/** Returns the leader's client address, or '' until all members answer and agree. */
async function leader(client: Client, { endpoints }: Order): Promise<string> {
  const asked = endpoints.map((address) =>
    client.status({ address, timeout: 1000 }).catch(() => null),
  );
  const all = await Promise.all(asked);
  const at = all.findIndex((one) => one?.role === 'leader');
  return all.every((one) => one?.leader === all[at]?.id) ? (endpoints[at] ?? '') : '';
}

/** Every key once, so that each get finds a value. Several batches are on their way. */
async function fill(
  client: Client,
  { keys, from, bytes }: Extract<Order, { do: 'fill' }>,
): Promise<object> {
  const kv = client.kv();
  const value = new Uint8Array(bytes);
  const chunk = 100;
  let next = from;
  const loop = async (): Promise<void> => {
    while (next < keys) {
      const first = next;
      const length = Math.min(chunk, keys - first);
      next += length;
      await kv.batch(Array.from({ length }, (_, n) => ['put', keyOf(first + n), value]));
    }
  };
  await Promise.all(Array.from({ length: 8 }, loop));
  return {};
}

async function throughput(order: Extract<Order, { clients: number }>): Promise<Throughput> {
  const dialling = Array.from({ length: order.connections }, () =>
    connect({ endpoints: order.endpoints, ...(order.do === 'lone puts' && { maxBatch: 1 }) }),
  );
  const clients = await Promise.all(dialling);
  const value = new Uint8Array(order.bytes);
  const { readShare } = order;
  const skewed = readShare === undefined ? null : zipfian(order.keys);
  const operations = Array.from({ length: order.clients }, (_, n) => {
    const kv = clients[n % clients.length]!.kv();
    let state = loopsBegun++;
    const nextKey = (): string => {
      if (skewed !== null) return keyOf(skewed());
      state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
      return keyOf(Math.floor((state / 2 ** 32) * order.keys));
    };
    const put = () => kv.put(nextKey(), value);
    const get = async () => {
      const key = nextKey();
      if ((await kv.get(key)) === null) throw new Error(`${key} is not there`);
    };
    if (readShare !== undefined) return () => (Math.random() < readShare ? get() : put());
    if (order.do === 'scans') return () => kv.scan('', { after: nextKey(), limit: KEYS_PER_SCAN });
    return order.do === 'gets' ? get : put;
  });
  const measured = await measure(order, operations);
  await Promise.all(clients.map((client) => client.close()));
  return measured;
}

/**
 * Signals the leader, then starts a write every few milliseconds. Returns the time until the first
 * of them succeeds.
 */
async function failover(
  client: Client,
  { keys, pid, signal, bytes }: Extract<Order, { do: 'failover' }>,
): Promise<Outage> {
  const kv = client.kv();
  const value = new Uint8Array(bytes);
  for (let n = 0; n < 20; n += 1) {
    await kv.put(keyOf(n), value);
    await pause(10);
  }
  process.kill(pid, signal);
  const began = performance.now();
  return new Promise((resolve, reject) => {
    let isOver = false;
    let n = 0;
    const end = (): void => {
      isOver = true;
      clearInterval(probe);
    };
    const probe = setInterval(() => {
      if (performance.now() - began > OUTAGE_WITHIN_MS) {
        end();
        reject(new Error(`no write succeeded within ${OUTAGE_WITHIN_MS} ms of ${signal}`));
        return;
      }
      const done = (): void => {
        if (isOver) return;
        const milliseconds = performance.now() - began;
        end();
        resolve({ milliseconds });
      };
      kv.put(keyOf(n++ % keys), value).then(done, () => {});
    }, OUTAGE_PROBE_MS);
  });
}
