/** Runs seedraft for the benchmark, and calls it with its native client. */
import { get, type IncomingMessage } from 'node:http';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { type Client, connect, openBackup } from 'seedraft/client';
import type { MemberStatus } from 'seedraft/wire';
import { ROOT } from '../../mutants/root.ts';
import { MemberProcess } from '../../tools/members/process.ts';
import { FOUNDERS, HOST, JOINER, OBSERVER, type Site, type System } from './system.ts';

/** Effectively no timeout, since the benchmark has its own limit for each job. */
const CALL_TIMEOUT_MS = 3_600_000;

/**
 * `build` is the folder of the seedraft build that provides the members and the `caller` client.
 */
export function ours({ folder, portsOf }: Site, build = ROOT): System {
  const at = (port: number): string => `${HOST}:${port}`;
  const clientOf = (id: number): string => at(portsOf(id).dialledClient);
  const all = FOUNDERS.map((id) => `${id}=${at(portsOf(id).dialledPeer)}/${clientOf(id)}`);
  let client: Client | undefined;
  let leader = 0;

  return {
    process(id) {
      const { peer, client, http, dialledPeer } = portsOf(id);
      const start =
        id === JOINER
          ? ['--join', clientOf(leader)]
          : ['--bootstrap', '--cluster', 'bench', '--id', `${id}`, '--members', all.join(',')];
      const flags = {
        data: path.join(folder, `n${id}`),
        'peer-listen': at(peer),
        'client-listen': at(client),
        'http-listen': at(http),
        'peer-advertise': at(dialledPeer),
        'client-advertise': clientOf(id),
      };
      const words = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value]);
      return new MemberProcess({
        file: process.execPath,
        args: [path.join(build, 'packages/seedraft/bin/seedraft.js'), 'serve', ...start, ...words],
      });
    },
    async progress(id) {
      const status = await statusAt(portsOf(id).http).catch(() => null);
      if (status?.configuration === undefined) return null;
      const { role, term, appliedIndex, configuration } = status;
      const isVoter = configuration.members.some((one) => one.id === id && one.role === 'voter');
      return { isLeader: role === 'leader', isVoter, term, appliedIndex };
    },
    async connect(id) {
      leader = id;
      await client?.close({ within: 0 });
      client = await connect({ endpoints: [clientOf(id)], timeouts: { call: CALL_TIMEOUT_MS } });
    },
    async put(key, value) {
      await client!.kv().put(key, value);
    },
    async caller() {
      const entry = pathToFileURL(path.join(build, 'packages/client/dist/index.js'));
      const own: { connect: typeof connect } = await import(entry.href);
      const kv = (await own.connect({ endpoints: FOUNDERS.map(clientOf) })).kv();
      return {
        put: (key, value, timeout) => kv.put(key, value, { timeout }),
        get: (key, timeout) => kv.get(key, { timeout }),
        scan: (prefix, limit, timeout) => kv.scan(prefix, { limit, timeout }),
      };
    },
    async backup() {
      const { chunks } = await openBackup({ endpoints: [clientOf(leader)] });
      for await (const _ of chunks);
    },
    // A joining seedraft member needs no operator to add or promote it.
    async announceJoiner() {},
    async promoteJoiner() {},
    removeJoiner: () => client!.members.remove(JOINER),
  };
}

async function statusAt(port: number): Promise<MemberStatus> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const signal = AbortSignal.timeout(2000);
    const target = { host: HOST, port, path: '/status', localAddress: OBSERVER };
    get({ ...target, signal }, resolve).on('error', reject);
  });
  return (await json(response)) as MemberStatus;
}
