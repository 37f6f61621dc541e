/** A process that takes one lock again and again, and writes under it. Faults crash and pause it. */
import { setTimeout as wait } from 'node:timers/promises';
import { type Client, connect, type Lock, SeedraftError } from 'seedraft/client';
import { operation } from 'seedraft/programs';
import { type Request, TTL, type Wait } from './rules.ts';

const ENDPOINTS = ['store-1:7001', 'store-2:7001', 'store-3:7001'];
/** How often a holder records that it believes it holds the lock, in ms. */
const SAMPLE_INTERVAL = 25;

const pick = <T>(all: readonly T[]): T => all[Math.floor(Math.random() * all.length)]!;

async function take(client: Client): Promise<Lock | undefined> {
  const request: Request = { timeout: pick([0, 1200, 60_000, 60_000, 60_000]) };
  let lock: Lock | undefined;
  await operation('lock', request, async (): Promise<Wait> => {
    try {
      lock = await client.lock('turn', { ttl: TTL, timeout: request.timeout });
      return { token: lock.token, isHeld: lock.isHeld };
    } catch (error) {
      if (error instanceof SeedraftError) return { code: error.code };
      return { code: String(error) };
    }
  });
  return lock;
}

async function hold(lock: Lock): Promise<void> {
  const { token } = lock;
  const sampling = setInterval(() => {
    if (lock.isHeld) void operation('held', { token }, async () => {});
  }, SAMPLE_INTERVAL);
  // Some holders need several renewals, and all write once more after they may have lost the lock.
  const until = performance.now() + pick([50, 50, 200, 1.4 * TTL]);
  while (performance.now() < until) {
    await wait(Math.min(300, until - performance.now() + 1));
    void operation('write', { token }, async () => {
      const [result] = await lock.write([['increment', 'writes', 1]]);
      return result?.status === 'incremented' ? Number(result.value) : null;
    });
  }
  if (!lock.isHeld) await operation('lost', { token }, async () => {});
  clearInterval(sampling);
  await lock.release().catch(() => {});
}

async function main(): Promise<void> {
  await operation('start', async () => {});
  const timeouts = { call: 2000, connect: 60_000, silence: 200 };
  const client = await connect({ endpoints: ENDPOINTS, timeouts });
  for (;;) {
    const lock = await take(client);
    if (lock !== undefined) await hold(lock);
    await wait(200 * Math.random());
  }
}

void main();
