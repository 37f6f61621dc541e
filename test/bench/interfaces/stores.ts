/** The key-value stores of seedraft and etcd behind one interface, so that each feature is written once. */
import assert from 'node:assert/strict';
import type { ClientHttp2Session } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import path from 'node:path';
import { connect } from 'seedraft/client';
import { until } from '../../tools/until.ts';
import { call, decode, type Message, openSession, openStream } from '../links/grpc.ts';
import { etcdMembers } from '../node/contestants.ts';
import type { MeasuredProcess } from '../node/processes.ts';
import type { Settings } from './feature.ts';
import { cpuSecondsOf, killAll, type OurCluster, PATIENT } from './our-cluster.ts';

/** One connection. Each method throws unless the call has worked. */
export interface Store {
  put(key: string, value: string): Promise<unknown>;
  putMany(keys: readonly string[], value: string): Promise<unknown>;
  putWithTtl(key: string, value: string, seconds: number): Promise<unknown>;
  get(key: string): Promise<unknown>;
  getMany(keys: readonly string[]): Promise<unknown>;
  delete(key: string): Promise<unknown>;
  /** Writes all keys if the key `absent` does not exist. */
  transact(absent: string, keys: readonly string[], value: string): Promise<unknown>;
  /** Reads the keys from `first` on and before `end`. */
  scan(first: string, end: string, limit: number): Promise<unknown>;
  /** Resolves once the watch has begun. The watch ends with the connection. */
  watch(key: string, onChange: () => void): Promise<void>;
  lockAndRelease(name: string): Promise<unknown>;
  close(): Promise<void>;
}

export interface StoreCluster {
  readonly members: readonly MeasuredProcess[];
  readonly leader: MeasuredProcess;
  cpuSeconds(): number;
  open(): Promise<Store>;
  stop(): Promise<void>;
}

const LOCK_SECONDS = 60;

export function ourStores(cluster: OurCluster): StoreCluster {
  async function open(): Promise<Store> {
    const client = await connect({ endpoints: [cluster.leader.client], timeouts: PATIENT });
    const kv = client.kv();
    const puts = (keys: readonly string[], value: string) =>
      keys.map((key) => ['put', key, value] as const);
    return {
      put: (key, value) => kv.put(key, value),
      putMany: (keys, value) => kv.batch(puts(keys, value)),
      putWithTtl: (key, value, seconds) => kv.put(key, value, { ttl: 1000 * seconds }),
      get: async (key) => assert.ok(await kv.get(key)),
      getMany: async (keys) => assert.ok((await kv.getMany(keys)).every(Boolean)),
      delete: (key) => kv.delete(key),
      async transact(absent, keys, value) {
        const { status } = await kv.transact([[absent, ['absent']]], puts(keys, value));
        assert.equal(status, 'done');
      },
      async scan(first, _end, limit) {
        const { items } = await kv.scan('', { after: first, limit });
        assert.ok(items.length > 0);
      },
      async watch(key, onChange) {
        const events = kv.watch(key);
        await events.next();
        const follow = async (): Promise<void> => {
          for await (const _ of events) onChange();
        };
        // Closing the client ends the watch with an error.
        follow().catch(() => {});
      },
      async lockAndRelease(name) {
        const lock = await client.lock(name, { ttl: 1000 * LOCK_SECONDS });
        await lock.release();
      },
      close: () => client.close(),
    };
  }
  return { ...cluster, open };
}

const dial = ({ client }: MeasuredProcess): ClientHttp2Session =>
  openSession(connectTcp({ host: '127.0.0.1', port: Number(client.split(':')[1]) }));

/** Resolves with the member's status, or with null if it does not answer yet. */
export async function etcdStatus(member: MeasuredProcess): Promise<Message | null> {
  const session = dial(member);
  const status = await call(session, 'Maintenance/Status', {}, 2000).catch(() => null);
  session.destroy();
  return status;
}

/** The numbers of the fields come from etcd's rpc.proto and v3lock.proto. */
export async function startEtcd({ folder }: Settings): Promise<StoreCluster> {
  const members = await etcdMembers(path.join(folder, 'etcd'), 1000);
  for (const member of members) member.start();
  const leader = await until('a leader of etcd', async () => {
    const all = await Promise.all(members.map(etcdStatus));
    return members[all.findIndex((one) => one && decode(one[1] as Uint8Array)[2] === one[4])];
  });

  async function open(): Promise<Store> {
    const session = dial(leader);
    const ask = (method: string, request: Message) => call(session, method, request);
    const grant = async (seconds: number) =>
      (await ask('Lease/LeaseGrant', { 1: BigInt(seconds) }))[2];
    const puts = (keys: readonly string[], value: string) =>
      keys.map((key) => ({ 2: { 1: key, 2: value } }));
    const lease = await grant(3600);
    return {
      put: (key, value) => ask('KV/Put', { 1: key, 2: value }),
      putMany: (keys, value) => ask('KV/Txn', { 2: puts(keys, value) }),
      putWithTtl: async (key, value, seconds) =>
        ask('KV/Put', { 1: key, 2: value, 3: await grant(seconds) }),
      get: async (key) => assert.ok((await ask('KV/Range', { 1: key }))[2]),
      getMany: (keys) => ask('KV/Txn', { 2: keys.map((key) => ({ 1: { 1: key } })) }),
      delete: (key) => ask('KV/DeleteRange', { 1: key }),
      async transact(absent, keys, value) {
        const hasVersionZero = { 3: absent, 4: 0n };
        assert.ok((await ask('KV/Txn', { 1: hasVersionZero, 2: puts(keys, value) }))[2]);
      },
      // Without an end, etcd would count all further keys for each page.
      scan: async (first, end, limit) =>
        assert.ok((await ask('KV/Range', { 1: first, 2: end, 3: BigInt(limit) }))[2]),
      watch: (key, onChange) =>
        new Promise((resolve) => {
          openStream(session, 'Watch/Watch', { 1: { 1: key } }, ({ 3: isCreated }) =>
            isCreated ? resolve() : onChange(),
          );
        }),
      async lockAndRelease(name) {
        const { 2: key } = await ask('v3lockpb.Lock/Lock', { 1: name, 2: lease });
        await ask('v3lockpb.Lock/Unlock', { 1: key });
      },
      close: async () => session.destroy(),
    };
  }
  return {
    members,
    leader,
    open,
    cpuSeconds: () => cpuSecondsOf(members),
    stop: () => killAll(members),
  };
}
