/**
 * What clients of `seedraft fuzz members` do besides reading and writing: they take locks, run in
 * elections, set ttls and watch, through the real client. coordination-rules.ts checks the results.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { expose, operation } from 'seedraft/programs';
import { type Client, type Kv, type Lock, SeedraftError } from '../../../../client/src/index.ts';
import { tryConnect } from '../../clients/native.ts';
import type { Attempt, FencedWrite, Hold, LockRequest, TtlRequest } from '../coordination-rules.ts';
import { askRedis } from '../guarantees.ts';
import { isShort, MEMBERS, PORTS } from '../ports.ts';
import { pick } from './draw.ts';

const LOCKS = ['north', 'south'];
const ELECTION = 'chair';
const WATCHED = 'watched';
const COUNTER = 'counter';
/** Only the first clients, `client-1` to `client-<WATCHERS>`, open watches here. */
const WATCHERS = 3;
/**
 * In ms. This timeout is longer than the ttl of the contended locks, so the reply that grants a
 * lock can arrive after that lock has expired. It is shorter than the longest time that a client
 * waits to acquire a lock.
 */
const CALL_TIMEOUT = 5000;
/** A run cannot end before its locks and keys do. In ms. */
const LONGEST_WAIT = isShort(process.env.SCENARIO) ? 1000 : Infinity;
const limited = (ms: number): number => Math.min(ms, LONGEST_WAIT);

let client: Client | null = null;
const running = new Set<unknown>();

/** Starts each activity that is not running. They continue alongside the client's iterations. */
export function coordinate(number: number, iteration: number): void {
  if (client === null) {
    start(join, number);
    return;
  }
  start(compete, client);
  start(holdUncontended, { client, name: `own-${number}` });
  start(awaitExpiry, { client, key: `${number}-${iteration}` });
}

function start<T>(activity: (given: T) => Promise<void>, given: T): void {
  if (running.has(activity)) return;
  running.add(activity);
  activity(given).then(() => running.delete(activity), report);
}

function report(error: unknown): void {
  expose('error', `${(error as Error).message}`);
}

async function join(number: number): Promise<void> {
  const endpoints = MEMBERS.map((name) => `${name}:${PORTS.native}`);
  client = await tryConnect(endpoints, CALL_TIMEOUT);
  if (client === null || number > WATCHERS) return;
  mirror(client.kv(WATCHED)).catch(report);
  observe(client).catch(report);
}

function compete(client: Client): Promise<void> {
  const name = pick([...LOCKS, ELECTION]);
  const ttl = pick([1000, 1500, 3000]);
  const work = pick([0.1, 1, 3]) * ttl * Math.random();
  return lockAndWork(client, { name, ttl, timeout: limited(pick([0, 500, 3000, 12_000])) }, work);
}

/** Takes a lock that no other client wants, so that it is held through most faults. */
function holdUncontended({ client, name }: { client: Client; name: string }): Promise<void> {
  return lockAndWork(client, { name, ttl: pick([2000, 4000, 6000, 8000]), timeout: 3000 }, 12_000);
}

/** Tries to take a lock, and holds it for `work` ms. */
async function lockAndWork(client: Client, request: LockRequest, work: number): Promise<void> {
  const { name, ...options } = request;
  let lock: Lock | undefined;
  await operation('lock', request, async (): Promise<Attempt> => {
    try {
      lock = await (name === ELECTION
        ? client.elect(name, 1, options)
        : client.lock(name, options));
      return { isHeld: lock.isHeld, code: null };
    } catch (error) {
      if (!(error instanceof SeedraftError)) throw error;
      return { isHeld: false, code: error.code };
    }
  });

  if (lock !== undefined) await hold(lock, request, work);
  await wait(500 * Math.random());
}

/** Writes under the lock until the work is done or the lock's signal aborts, as applications do. */
async function hold(lock: Lock, { name, ttl }: LockRequest, work: number): Promise<void> {
  const { token, signal } = lock;
  const held: Hold = { name, ttl, token };
  let isWorking = true;
  const keepWriting = async (): Promise<void> => {
    for (; isWorking; await wait(ttl / 16)) {
      const write: FencedWrite = { token };
      await operation('fenced write', write, async () => {
        await lock.write([['increment', COUNTER, 1]], { namespace: WATCHED });
      });
    }
  };

  await operation('hold', held, () => {
    void keepWriting();
    return new Promise((end) => {
      signal.addEventListener('abort', () => end('lost'));
      setTimeout(() => end('done'), limited(work));
    });
  });
  isWorking = false;
  await lock.release().catch(() => {});
}

/** Writes a key with a ttl, and ends when a read finds it gone. */
async function awaitExpiry({ client, key }: { client: Client; key: string }): Promise<void> {
  const request: TtlRequest = {
    ttl: limited(pick([300, 1000, 4000])),
    api: pick(['native', 'redis']),
  };
  const { ttl, api } = request;
  const kv = client.kv(api === 'redis' ? 'default' : WATCHED);
  await operation('ttl', request, async () => {
    // Send the Redis command to a random member, so that forwarding by followers is tested too.
    if (api === 'redis') await askRedis(pick(MEMBERS), [['SET', key, '', 'PX', `${ttl}`]]);
    else await kv.put(key, '', { ttl });
    for (let pause = 0.7 * ttl; ; pause = ttl / 5) {
      await wait(pause);
      if ((await kv.exists([key], { timeout: Infinity })) === 0) return;
    }
  });
  await wait(1000 * Math.random());
}

/**
 * Keeps a local copy of each key's revision, updated by a watch. To detect a missed or repeated
 * event, it checks that each event for the key `COUNTER` raises the value by exactly one.
 */
async function mirror(kv: Kv): Promise<void> {
  let revisions = new Map<string, number>();
  let count = 0;
  for await (const event of kv.watch()) {
    if (event.type === 'reset') {
      revisions = new Map(event.items.map(({ key, revision }) => [key, revision]));
      count = Number(event.items.find(({ key }) => key === COUNTER)?.value ?? 0);
    } else if (event.type === 'delete') {
      if (!revisions.delete(event.key))
        throw new Error(`a watch reported the deletion of ${event.key}, but not its creation`);
    } else {
      const { key, revision, value } = event.item;
      revisions.set(key, revision);
      if (key === COUNTER && Number(value) !== ++count) {
        throw new Error(
          `a watch reported the count ${value} after ${count - 1}, so it has skipped or repeated a change`,
        );
      }
    }
    expose('mirror', listed(revisions));
  }
  throw new Error('a watch ended although nobody had cancelled it');
}

async function observe(client: Client): Promise<void> {
  for await (const holder of client.holders(ELECTION)) expose('is elected', holder !== null);
  throw new Error('the watch of an election ended although nobody had cancelled it');
}

/**
 * Reads the watched keys' revisions from the cluster, and passes them to the test's rules. The
 * local copies that `mirror` keeps must match these revisions.
 */
export async function exposeWatched(): Promise<void> {
  // The faults of a short run may have outlasted the only attempt to connect.
  if (client === null) start(join, WATCHERS + 1);
  const page = await client
    ?.kv(WATCHED)
    .scan('')
    .catch(() => undefined);
  if (page === undefined) return;
  expose('watched', listed(page.items.map(({ key, revision }) => [key, revision])));
}

function listed(revisions: Iterable<readonly [string, number]>): string {
  return [...revisions]
    .map(([key, revision]) => `${key}@${revision}`)
    .sort()
    .join(' ');
}
