/**
 * A client of `seedraft fuzz members`. It speaks one of the members' protocols, and all clients use
 * the same few keys.
 */
import { type ClientIteration, expose, operation } from 'seedraft/programs';
import { CHAOS_APIS, type ChaosApi, STORES } from '../apis.ts';
import { exchange } from '../clients/http.ts';
import { type Store, UnexpectedAnswer } from '../store.ts';
import { coordinate, exposeWatched } from './coordination.ts';
import { askRedis, GUARANTEES, PAGES } from './guarantees.ts';
import { HTTP_PORT, MEMBERS, PORTS } from './ports.ts';

const KEYS = ['a', 'b', 'c', 'd'];
/** Redis writes bytes, which are not equal to text. */
const BYTES = ['bytes/a', 'bytes/b'];
const TIMEOUT_MS = 1500;
const NATIVE_SHARE = 0.4;
/** One iteration in this many probes the monitoring port. */
const PROBE_ONE_IN = 20;

const pick = <T>(list: readonly T[]): T => list[Math.floor(list.length * Math.random())]!;
const api: ChaosApi = Math.random() < NATIVE_SHARE ? 'native' : pick(CHAOS_APIS);
const own = api === 'redis' ? BYTES : KEYS;
const readable = api === 'native' ? [...KEYS, ...BYTES] : own;
let store: Store | null = null;
/** What this client last saw of each key. */
const seen = new Map<string, string | null>();

async function perform(name: string, input: object, act: () => Promise<unknown>): Promise<void> {
  await operation(name, { ...input, api }, async () => {
    try {
      return await act();
    } catch (error) {
      if (error instanceof UnexpectedAnswer) expose('badAnswer', error.message);
      throw error;
    }
  });
}

async function get(store: Store, key: string): Promise<void> {
  await perform('get', { key }, async () => {
    const value: string | Uint8Array | null = await store.get(key);
    const text = value === null ? null : Buffer.from(value as string).toString();
    seen.set(key, text);
    return text;
  });
}

/** Opens a store. Resolves with null if no member answers. */
const open = (api: ChaosApi): Promise<Store | null> =>
  STORES[api](() => MEMBERS.map((name) => `${name}:${PORTS[api]}`), TIMEOUT_MS);

export default async function iterate({
  client,
  visit: iteration,
}: ClientIteration): Promise<void> {
  coordinate(client, iteration);
  if (iteration % PROBE_ONE_IN === 0) {
    await probe(pick(MEMBERS), pick(PAGES));
    await probeRedis(pick(MEMBERS));
  }

  store ??= await open(api);
  if (store === null) return;

  const key = pick(own);
  const value = `${client}-${iteration}`;
  const expected = seen.get(key) ?? null;
  const kind = Math.random();
  if (kind < 0.4) await get(store, pick(readable));
  else if (kind < 0.55 && store.cas !== undefined) {
    await perform('cas', { key, expected, value }, () => store!.cas!(key, expected, value));
  } else if (kind < 0.65 && store.delete !== undefined) {
    await perform('delete', { key }, () => store!.delete!(key));
  } else await perform('put', { key, value }, () => store!.put(key, value));
}

/** Requests a page of the monitoring port. Returns the HTTP status, or 0 without an answer. */
async function probe(member: string, path: string): Promise<number> {
  try {
    const endpoint = `${member}:${HTTP_PORT}`;
    const { status, text } = await exchange({ endpoint, method: 'GET', path }, 1000);
    if (![200, 404, 503].includes(status)) {
      expose('badAnswer', `${member} answered GET ${path} with ${status} ${text}`);
    }
    return status;
  } catch {
    return 0;
  }
}

/** Guarantees that have passed, and need not be checked again. */
const passed = new Set<string>();

/**
 * Sends INFO, as Redis libraries do on each new connection. A member must answer it, whatever the
 * state of the cluster.
 */
async function probeRedis(member: string): Promise<void> {
  try {
    await askRedis(member, [['INFO']]);
  } catch (error) {
    if (error instanceof UnexpectedAnswer) expose('badAnswer', error.message);
  }
}

export async function afterwards(): Promise<void> {
  const reader = await open('native');
  for (const key of reader === null ? [] : [...KEYS, ...BYTES]) await get(reader!, key);
  await reader?.close();
  await exposeWatched();

  const states = await Promise.all(MEMBERS.map((member) => probe(member, '/readyz')));
  const ready = states.filter((status) => status === 200).length;
  expose('ready', ready);
  if (ready < MEMBERS.length) return;
  for (const [name, guarantee] of Object.entries(GUARANTEES)) {
    if (passed.has(name)) continue;
    const violation = await checkGuarantee(guarantee);
    if (violation === null) passed.add(name);
    expose(name, violation);
  }
}

/** Checks a guarantee. Returns the error message, or null if it holds. */
async function checkGuarantee(guarantee: () => Promise<void>): Promise<string | null> {
  try {
    await guarantee();
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}
