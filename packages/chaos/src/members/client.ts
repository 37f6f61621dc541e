/**
 * The client of `seedraft fuzz members`. It reads and writes a few keys that all clients share,
 * over one of the protocols that members serve. It also runs rounds: random sets of concurrent
 * tasks, such as scans and watches (client/round.ts).
 */

import { hostname } from 'node:os';
import { type ClientIteration, expose, operation } from 'seedraft/programs';
import { CHAOS_APIS, type ChaosApi, STORES } from '../apis.ts';
import { exchange } from '../clients/http.ts';
import { type Store, UnexpectedAnswer } from '../store.ts';
import { serveBalancer } from './balancer.ts';
import { serveBucket } from './bucket.ts';
import { CHECKS, FIRST_CHECKS } from './checks.ts';
import { coordinate, exposeWatched } from './client/coordination.ts';
import { pick } from './client/draw.ts';
import { drawImport } from './client/imports.ts';
import { openMachine } from './client/machine-stores.ts';
import { meetOtherClusters } from './client/other-clusters.ts';
import { pipelinedQuery } from './client/pipelining.ts';
import { drawRound, type Round, roundOf, runTasks, titleOf, withClients } from './client/round.ts';
import { costOf } from './client/task.ts';
import { drawTimedRounds } from './client/timed-rounds.ts';
import { askRedis, PAGES } from './guarantees.ts';
import { control, MACHINE_KIND } from './inspect.ts';
import {
  BALANCER,
  BUCKET,
  DEMOTIONS,
  HTTP_PORT,
  IMPORTS,
  isBalanced,
  isJoining,
  isPlain,
  isShort,
  isTimed,
  MEMBERS,
  OTHER_CLUSTERS,
  PIPELINING,
  PORTS,
  ROLLOUT,
  WRONG_ID,
} from './ports.ts';
import { changeAnyOnce, demoteOnce } from './roles.ts';
import { rollOut } from './rollout.ts';

const KEYS = ['a', 'b', 'c', 'd'];
/** Redis writes bytes, which are not equal to text. */
const BYTES = ['bytes/a', 'bytes/b'];
const TIMEOUT_MS = 1500;
const NATIVE_SHARE = 0.4;
/** One iteration in this many probes the monitoring port. */
const PROBE_ONE_IN = 20;
/** The shortest time between two jobs of a client, in ms. */
const JOB_INTERVAL = 2500;
/** The shortest time between two rounds of a client in a run with faults, in ms. */
const ROUND_INTERVAL = 4000;
/** The time after the faults in which clients must get all that they ask for, in ms. */
const SERVED_WITHIN = 30_000;

/** The first client demotes a member within this many ms of the start. */
const DEMOTES_WITHIN = 2000;
/** In `wrong-id`, a member is down at this time, in ms. */
const CHANGES_AT = 1500;
/** While a majority works, a client needs at most this many ms to find it again. */
const MAX_OUTAGE = 3500;

const scenario = process.env.SCENARIO ?? '';
const isStore = MACHINE_KIND === 'store';
const api: ChaosApi =
  isBalanced(scenario) || !isStore || Math.random() < NATIVE_SHARE ? 'native' : pick(CHAOS_APIS);
const own = api === 'redis' ? BYTES : KEYS;
const readable = api === 'native' ? [...KEYS, ...BYTES] : own;
let store: Store | null = null;
/** What this client last saw of each key. */
const seen = new Map<string, string | null>();
let nextJobAt = 0;
let nextRoundAt = (ROUND_INTERVAL / 2) * Math.random();
const demotesAt = scenario === DEMOTIONS ? DEMOTES_WITHIN * Math.random() : Infinity;

let servedAt = Infinity;
let stage: 'faults' | 'healed' | 'checked' = 'faults';

if (hostname() === BUCKET.host) serveBucket();
if (hostname() === BALANCER && isBalanced(scenario)) serveBalancer();

async function perform(name: string, input: object, act: () => Promise<unknown>): Promise<void> {
  await operation(name, { ...input, api }, async () => {
    try {
      const output = await act();
      servedAt = performance.now();
      return output;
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
const open = (api: ChaosApi, hosts = MEMBERS): Promise<Store | null> =>
  isStore
    ? STORES[api](() => hosts.map((name) => `${name}:${PORTS[api]}`), TIMEOUT_MS)
    : openMachine(MACHINE_KIND, TIMEOUT_MS);

export default async function iterate({ client, iteration }: ClientIteration): Promise<void> {
  if (isTimed(scenario) || scenario === IMPORTS) {
    // The first call of `iterate` runs all the rounds. Later calls do nothing, because the rounds'
    // time limits assume that there is no other traffic.
    if (iteration > 1) return;
    const runRounds = scenario === IMPORTS ? drawImport() : drawTimedRounds(scenario);
    // Start with a simple call. The first run of `seedraft fuzz` is short, and a run counts as
    // inconclusive unless an operation succeeds.
    await readOrWrite(client, iteration);
    return runRounds();
  }

  if (scenario === OTHER_CLUSTERS) {
    if (iteration === 1) void meetOtherClusters();
    // A run in which no operation succeeds is inconclusive.
    if (seen.size === 0) await readOrWrite(client, iteration);
    return;
  }

  if (client === 1 && performance.now() >= demotesAt) demoteOnce();
  if (client === 1 && scenario === WRONG_ID && performance.now() >= CHANGES_AT) changeAnyOnce();
  if (client === 1 && scenario === ROLLOUT && iteration === 1)
    void rollOut(() => stage !== 'faults');
  if (isBalanced(scenario) && performance.now() - servedAt > MAX_OUTAGE)
    expose('outage', `${hostname()} has had no answer since ${Math.round(servedAt)} ms`);
  if (isJoining(scenario) || !isStore) return readOrWrite(client, iteration);

  if (scenario === PIPELINING) await runAmidFaults(roundOf(pipelinedQuery));
  if (performance.now() >= nextRoundAt) {
    nextRoundAt = Infinity;
    void runAmidFaults(drawRound(isSmall)).then(() => {
      nextRoundAt = performance.now() + ROUND_INTERVAL * (1 + Math.random());
    });
  }
  coordinate(client, iteration);
  if (performance.now() >= nextJobAt && !isPlain(scenario)) {
    nextJobAt = performance.now() + JOB_INTERVAL * (1 + Math.random());
    control(pick(MEMBERS), 'add', `${client}-${iteration}`).catch(() => {});
  }
  if (iteration % PROBE_ONE_IN === 0) {
    await probe(pick(MEMBERS), pick(PAGES));
    await probeRedis(pick(MEMBERS));
  }
  await readOrWrite(client, iteration);
}

/**
 * Whether a round is small enough for a run with faults. In such a run, members have a low limit on
 * the size of their state, and several clients share the CPU time.
 */
function isSmall({ tasks }: Round): boolean {
  const { written, read, messages } = costOf(tasks);
  return written <= 12_000 && read <= 200_000 && messages <= 30;
}

async function runAmidFaults(round: Round | null): Promise<void> {
  if (round === null) return;
  await withClients(round.target, titleOf(round), false, (clients) =>
    runTasks(round, { ...clients, isFaultless: false, writeDelay: 0 }),
  );
}

async function readOrWrite(client: number, iteration: number): Promise<void> {
  store ??= await open(api, isBalanced(scenario) ? [BALANCER] : MEMBERS);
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
  if (stage === 'checked') return;
  if (stage === 'faults') {
    stage = 'healed';
    if (isShort(scenario) && isStore) void exposeWatched();
    const reading = setInterval(() => isStore && void exposeWatched(), 1000);
    setTimeout(() => {
      clearInterval(reading);
      expose('isLate', true);
    }, SERVED_WITHIN);
  }

  const keys = [...KEYS, ...BYTES];
  const reader = await open('native');
  seen.clear();
  for (const key of reader === null ? [] : keys) await get(reader!, key);
  await reader?.close();

  const states = await Promise.all(MEMBERS.map((member) => probe(member, '/readyz')));
  const ready = states.filter((status) => status === 200).length;
  expose('ready', ready);
  if (ready < MEMBERS.length || seen.size < keys.length) return;

  stage = 'checked';
  const checks = isShort(scenario) ? FIRST_CHECKS : CHECKS;
  expose('checks', Object.keys(checks));
  for (const [name, check] of Object.entries(checks)) {
    const violation = await check().then(
      () => null,
      (error: Error) => error.message,
    );
    expose(name, violation);
    if (violation !== null) return;
  }
}
