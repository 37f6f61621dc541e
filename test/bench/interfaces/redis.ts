/** The Redis port beside Redis with two replicas and `appendfsync always`, both through ioredis. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { Redis } from 'ioredis';
import { connect } from 'seedraft/client';
import { namespaceOf } from '../../../packages/api/src/resp/session.ts';
import { freePorts } from '../../node/free-ports.ts';
import { until } from '../../tools/until.ts';
import { secondsOfTree } from '../campaigns/cpu-time.ts';
import { MeasuredProcess } from '../node/processes.ts';
import {
  closedLoop,
  drawing,
  drawText,
  type Feature,
  fill,
  type Group,
  keyOf,
  onBothSides,
  type Servers,
  type Settings,
  type Size,
  scaled,
} from './feature.ts';
import { killAll, PATIENT, startOurs } from './our-cluster.ts';

const KEYS = 50_000;
const VALUE_BYTES = 100;
const LARGE_VALUE_BYTES = 50_000;
const SKETCH_ELEMENTS = 10_000;
const CLIENTS = 50;
const PIPELINE = 16;
const PAGE = 100;
const RATE_LIMITER = `local count = redis.call('incr', KEYS[1])
if count == 1 then redis.call('pexpire', KEYS[1], ARGV[1]) end
return { count, redis.call('pttl', KEYS[1]) }`;

interface Side extends Servers {
  readonly clients: readonly Redis[];
  keys: number;
  stop(): Promise<void>;
}

function sideAt(port: number, servers: Pick<Side, 'cpuSeconds' | 'stop'>): Side {
  const [other, ...clients] = Array.from(
    { length: 1 + CLIENTS },
    () => new Redis(port, '127.0.0.1'),
  );
  let added = 0;
  return {
    clients,
    keys: 0,
    cpuSeconds: servers.cpuSeconds,
    otherWork: () => other!.set(`other${added++}`, 'work'),
    stop() {
      for (const client of [other!, ...clients]) client.disconnect();
      return servers.stop();
    },
  };
}

async function startRedis({ folder }: Settings): Promise<Side> {
  const port = await freePorts(3);
  const servers = [0, 1, 2].map((number) => {
    const home = path.join(folder, `redis${number}`);
    const args = [
      ...['--port', `${port + number}`, '--bind', '127.0.0.1', '--dir', home, '--save', ''],
      ...['--appendonly', 'yes', '--appendfsync', 'always', '--repl-diskless-sync-delay', '0'],
      ...(number === 0 ? [] : ['--replicaof', '127.0.0.1', `${port}`]),
    ];
    return new MeasuredProcess('', { file: 'redis-server', args }, home).start();
  });
  await servers[0]!.said(/Ready to accept connections/);
  const side = sideAt(port, {
    // A child process rewrites the log.
    cpuSeconds: () => servers.reduce((sum, { pid }) => sum + secondsOfTree(`${pid}`), 0),
    stop: () => killAll(servers),
  });
  const online = async () => (await side.clients[0]!.info('replication')).match(/state=online/g);
  await until('two replicas', async () => (await online())?.length === 2);
  return side;
}

/** `key` draws one of the stored keys. */
type Call = (redis: Redis, key: () => string) => Promise<unknown>;

export async function redisGroup(settings: Settings): Promise<Group> {
  const cluster = await startOurs(settings, ['redis'], ['--lease-reads']);
  const ours = sideAt(cluster.portOf('redis'), cluster);
  const isInstalled = spawnSync('redis-server', ['--version']).status === 0;
  const peer = isInstalled ? await startRedis(settings) : null;
  const value = drawText(settings, VALUE_BYTES);
  const pairsOf = (keys: readonly string[]): string[] => keys.flatMap((key) => [key, value]);

  /** `setUp` stores what the call needs beside the usual keys. */
  const feature = (
    name: string,
    call: Call,
    options: Partial<Pick<Feature, 'grows' | 'isProportional'>> & {
      readonly callers?: number;
      readonly setUp?: (redis: Redis, size: Size) => Promise<unknown>;
    } = {},
  ): Feature => ({
    name: `Redis: ${name}`,
    grows: options.grows ?? 'keys',
    isProportional: options.isProportional ?? false,
    prepare: (size) =>
      onBothSides(ours, peer, async (side) => {
        const redis = side.clients[0]!;
        const keys = size * scaled(settings, KEYS);
        await fill(side.keys, keys, (numbers) => redis.mset(pairsOf(numbers.map(keyOf))));
        side.keys = keys;
        await options.setUp?.(redis, size);
        const draw = drawing(settings, name);
        const key = (): string => keyOf(draw(keys));
        return closedLoop(settings, side, options.callers ?? 1, (at) =>
          call(side.clients[at]!, key),
        );
      }),
  });

  const inThreeWays = (name: string, call: Call): Feature[] => [
    feature(`${name}, ${CLIENTS} clients`, call, { callers: CLIENTS }),
    feature(`${name}, alone`, call),
    feature(`${name}, pipelines of ${PIPELINE}`, (redis, key) => {
      redis.stream.cork();
      const answers = Array.from({ length: PIPELINE }, () => call(redis, key));
      redis.stream.uncork();
      return Promise.all(answers);
    }),
  ];
  const ofLargeValue = (name: string, call: Call, isProportional = false): Feature =>
    feature(`${name} of a large value`, call, {
      grows: 'bytes',
      isProportional,
      setUp: (redis, size) =>
        redis.set('large', drawText(settings, size * scaled(settings, LARGE_VALUE_BYTES))),
    });
  const ofSketch = (name: string, call: Call): Feature =>
    feature(name, call, {
      grows: 'elements',
      setUp: (redis, size) =>
        fill(0, size * scaled(settings, SKETCH_ELEMENTS), (all) => redis.pfadd('sketch', ...all)),
    });

  // As in Redis, such a read asks no replica. Only the native client has this mode.
  const native = await connect({ endpoints: [cluster.leader.client], timeouts: PATIENT });
  const store = native.kv(namespaceOf(0));
  const getWithLease: Call = async (redis, key) =>
    assert.ok(
      await (ours.clients.includes(redis) ? store.get(key(), { mode: 'lease' }) : redis.get(key())),
    );

  const page = (key: () => string): string[] => Array.from({ length: PAGE }, key);
  const cursors = new Map<Redis, string>();
  const features = [
    ...inThreeWays('GET', async (redis, key) => assert.ok(await redis.get(key()))),
    feature('GET beside a native get with a lease, alone', getWithLease),
    ...inThreeWays('SET', (redis, key) => redis.set(key(), value)),
    ...inThreeWays('a script', (redis) => redis.eval(RATE_LIMITER, 1, 'limited', 1000)),
    feature(`MGET of ${PAGE}`, (redis, key) => redis.mget(page(key))),
    feature(`MSET of ${PAGE}`, (redis, key) => redis.mset(pairsOf(page(key)))),
    feature('INCR', (redis) => redis.incr('counter'), { callers: CLIENTS }),
    feature('GETEX', (redis, key) => redis.getex(key(), 'EX', 3600), { callers: CLIENTS }),
    feature('WATCH and MULTI', async (redis, key) => {
      const watched = key();
      await redis.watch(watched);
      assert.ok(await redis.multi().set(watched, value).incr('counter').exec());
    }),
    feature('SCAN while keys come and go', async (redis, key) => {
      const added = `${key()}+`;
      await redis.set(added, value);
      cursors.set(redis, (await redis.scan(cursors.get(redis) ?? '0', 'COUNT', PAGE))[0]);
      await redis.del(added);
    }),
    feature('DBSIZE', (redis) => redis.dbsize()),
    feature('KEYS', (redis, key) => redis.keys(`${key().slice(0, -1)}*`), { isProportional: true }),
    ofLargeValue('GET', (redis) => redis.getBuffer('large'), true),
    ofLargeValue('STRLEN', (redis) => redis.strlen('large')),
    ofLargeValue('TTL', (redis) => redis.ttl('large')),
    feature('TTL of a key that expires', (redis) => redis.ttl('expiring'), {
      setUp: (redis) => redis.set('expiring', value, 'EX', 3600),
    }),
    ofLargeValue('APPEND', (redis) => redis.append('large', 'x')),
    ofSketch('PFADD', (redis, key) => redis.pfadd('sketch', key())),
    ofSketch('PFCOUNT', (redis) => redis.pfcount('sketch')),
  ];
  const stop = async (): Promise<void> =>
    void (await Promise.all([native.close(), ours.stop(), peer?.stop()]));
  return { peer: peer && 'Redis', features, stop };
}
