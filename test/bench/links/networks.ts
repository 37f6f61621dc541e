/**
 * Slows the links between the members and their client, either with TCP proxies or in the kernel.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { SlowLink, slowProxy } from '../../node/slow-proxy.ts';
import { FOUNDERS, HOST, JOINER, OBSERVER, type Site } from './system.ts';

export interface Setting {
  readonly megabits: number;
  /** In ms. */
  readonly roundTrip: number;
  readonly bufferBytes: number;
}

export interface Network {
  /** The round trip that the links really have, in ms. */
  readonly roundTrip: number;
  /** Turns the limit of the rate on or off. The delay stays. */
  limit(isLimited: boolean): void;
  /** The bytes that all hosts have sent. */
  bytes(): number;
}

const CLIENT = 0;

/** Each member and the client have one uplink, which all their connections share. */
export async function proxies(
  { megabits, roundTrip, bufferBytes }: Setting,
  { portsOf }: Site,
): Promise<Network & { readonly uplinks: readonly SlowLink[] }> {
  const ids = [...FOUNDERS, JOINER];
  const uplinks = [CLIENT, ...ids].map(() => new SlowLink(Infinity, roundTrip / 2, bufferBytes));
  for (const id of ids) {
    const { peer, client, dialledPeer, dialledClient } = portsOf(id);
    // Identify the connecting member by its first message, which contains its own address in both
    // seedraft and etcd.
    const diallerOf = (first: Buffer): number =>
      ids.find((one) => one !== id && first.includes(`${HOST}:${portsOf(one).dialledPeer}`)) ??
      CLIENT;
    const route = (first: Buffer) => [uplinks[diallerOf(first)]!, uplinks[id]!] as const;
    await slowProxy(peer, route, dialledPeer);
    await slowProxy(client, route, dialledClient);
  }
  return {
    roundTrip,
    uplinks,
    limit(isLimited) {
      for (const uplink of uplinks) uplink.megabits = isLimited ? megabits : Infinity;
    },
    bytes: () => uplinks.reduce((sum, { bytes }) => sum + bytes, 0),
  };
}

/**
 * Throttles all hosts with one `tbf` qdisc on loopback, plus `netem` for delay if the kernel has
 * it. This process must run in its own network namespace, so that the settings end with it.
 */
export function kernel({ megabits, roundTrip, bufferBytes }: Setting): Network {
  const run = (line: string): string => {
    const [file, ...args] = line.split(' ');
    return execFileSync(file!, args, { encoding: 'utf8', stdio: 'pipe' });
  };
  if (run('ip -o link show up') !== '') throw new Error('the network namespace is not a new one');
  run('ip link set lo mtu 1500 gso_max_segs 1 up');
  run('tc qdisc add dev lo root handle 1: htb default 1');
  for (const id of ['1:1', '1:2'])
    run(`tc class add dev lo parent 1: classid ${id} htb rate 10gbit`);
  for (const end of ['src', 'dst'])
    run(`tc filter add dev lo parent 1: protocol ip u32 match ip ${end} ${OBSERVER} flowid 1:2`);

  const netem = `qdisc add dev lo parent 1:1 handle 2: netem delay ${roundTrip / 2}ms limit 100000`;
  const hasDelay = spawnSync('tc', netem.split(' ')).status === 0;
  const tbf = `tc qdisc replace dev lo parent ${hasDelay ? '2:1' : '1:1'} handle 3: tbf`;
  const limit = (isLimited: boolean): void => {
    const rate = isLimited ? `${megabits}mbit burst 16k` : '1gbit burst 1m';
    run(`${tbf} rate ${rate} limit ${bufferBytes}`);
  };
  limit(false);
  return {
    roundTrip: hasDelay ? roundTrip : 0,
    limit,
    bytes: () => Number(/qdisc tbf.*\s+Sent (\d+)/.exec(run('tc -s qdisc show dev lo'))?.[1]),
  };
}
