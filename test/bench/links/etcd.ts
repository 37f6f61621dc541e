/** Runs etcd for the benchmark. The protobuf field numbers come from etcd's rpc.proto. */
import type { ClientHttp2Session } from 'node:http2';
import { connect } from 'node:net';
import path from 'node:path';
import { MemberProcess } from '../../tools/members/process.ts';
import { call, decode, type Message, openSession } from './grpc.ts';
import {
  type Caller,
  FOUNDERS,
  HOST,
  JOINER,
  leaderOf,
  observe,
  type Site,
  type System,
} from './system.ts';

const LEADER_POLL_MS = 500;

export function etcd({ folder, portsOf }: Site): System {
  const url = (port: number): string => `http://${HOST}:${port}`;
  const peerOf = (id: number): string => url(portsOf(id).dialledPeer);
  let client: ClientHttp2Session | undefined;
  let joiner = 0n;
  const ask = (method: string, request: Message): Promise<Message> =>
    call(client!, method, request);

  return {
    process(id) {
      const { peer, client, dialledClient } = portsOf(id);
      const all = id === JOINER ? [...FOUNDERS, JOINER] : FOUNDERS;
      const flags = {
        name: `n${id}`,
        'data-dir': path.join(folder, `n${id}`),
        'listen-peer-urls': url(peer),
        'listen-client-urls': url(client),
        'initial-advertise-peer-urls': peerOf(id),
        'advertise-client-urls': url(dialledClient),
        'initial-cluster': all.map((one) => `n${one}=${peerOf(one)}`).join(','),
        'initial-cluster-state': id === JOINER ? 'existing' : 'new',
        // etcd's default of 1.5 MiB is too small for the largest value.
        'max-request-bytes': `${8 << 20}`,
        // Otherwise etcd refuses a new member for five seconds after any member has connected.
        'strict-reconfig-check': 'false',
      };
      const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
      return new MemberProcess({ file: 'etcd', args });
    },
    async progress(id) {
      const session = openSession(observe(portsOf(id).client));
      const timer = setTimeout(() => session.destroy(), 2000);
      const status = await call(session, 'Maintenance/Status', {}).catch(() => null);
      clearTimeout(timer);
      session.destroy();
      if (status === null) return null;
      const { 1: header, 4: leader, 6: term, 7: applied, 10: isLearner } = status;
      const isLeader = decode(header as Uint8Array)[2] === leader;
      return { isLeader, isVoter: !isLearner, term: Number(term), appliedIndex: Number(applied) };
    },
    async connect(id) {
      client?.destroy();
      client = openSession(connect({ host: HOST, port: portsOf(id).dialledClient }));
      await ask('Maintenance/Status', {});
    },
    async put(key, value) {
      await ask('KV/Put', { 1: Buffer.from(key), 2: value });
    },
    caller() {
      return followLeader(this, portsOf);
    },
    async backup() {
      await ask('Maintenance/Snapshot', {});
    },
    async announceJoiner() {
      const added = await ask('Cluster/MemberAdd', { 1: Buffer.from(peerOf(JOINER)), 2: 1n });
      joiner = decode(added[2] as Uint8Array)[1] as bigint;
    },
    async promoteJoiner() {
      // etcd refuses the promotion until the learner has caught up.
      await ask('Cluster/MemberPromote', { 1: joiner }).catch(() => {});
    },
    async removeJoiner() {
      await ask('Cluster/MemberRemove', { 1: joiner });
    },
  };
}

/**
 * Returns a client that sends every call to the current leader. etcd's own client uses round-robin,
 * and so would keep calling a slow member.
 */
async function followLeader(system: System, portsOf: Site['portsOf']): Promise<Caller> {
  const sessions = new Map<number, ClientHttp2Session>();
  let leader = FOUNDERS[0]!;
  const poll = async (): Promise<void> => {
    leader = (await leaderOf(system)) ?? leader;
  };
  await poll();
  setInterval(() => void poll(), LEADER_POLL_MS);

  const ask = (method: string, request: Message, timeout: number): Promise<Message> => {
    let session = sessions.get(leader);
    if (session === undefined || session.closed || session.destroyed) {
      session = openSession(connect({ host: HOST, port: portsOf(leader).dialledClient }));
      sessions.set(leader, session);
    }
    return call(session, method, request, timeout);
  };
  return {
    put: (key, value, timeout) => ask('KV/Put', { 1: Buffer.from(key), 2: value }, timeout),
    get: (key, timeout) => ask('KV/Range', { 1: Buffer.from(key) }, timeout),
    scan(prefix, limit, timeout) {
      const range = { 1: Buffer.from(prefix), 2: Buffer.from(`${prefix}\uffff`), 3: BigInt(limit) };
      return ask('KV/Range', range, timeout);
    },
  };
}
