/**
 * A cluster of processes on this machine, for `cluster up` and `chaos`. It chooses addresses, data
 * directories and the flags of each start for `serve`.
 */

import { mkdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { formatAddress } from '../../../node/src/index.ts';
import type { ApiSetting } from '../serve/setting-kinds.ts';
import type { ClusterMember } from './cluster-file.ts';
import { claimPorts, freePorts } from './free-ports.ts';
import type { LogRecord } from './log-record.ts';
import { type Exit, ProcessMember } from './process-member.ts';

/** One second more than a member needs at most for a graceful stop. */
const TIMEOUT = 11_000;

export interface LocalClusterOptions {
  readonly cluster: string;
  readonly folder: string;
  readonly size: number;
  /** Three ports per member: peer, client and HTTP. By default, free ones. */
  readonly ports?: readonly number[] | undefined;
  /**
   * Other protocols, each with the first member's port. The other members use the following ports.
   * Port 0 chooses free ones.
   */
  readonly apis?: readonly ApiSetting[];
  /** Additional flags of `serve`, besides identity and addresses. */
  readonly flags: readonly string[];
  /** The program for a member's next start; default: this version. */
  readonly program?: (member: LocalMember) => string;
  /** If true, `onLine` gets each log record beside its text. */
  readonly hasRecords?: boolean;
  readonly onLine: (member: LocalMember, line: string, record: LogRecord | null) => void;
  readonly onExit: (member: LocalMember, exit: Exit) => void;
}

export interface LocalMember {
  /** Position in the cluster, from 1; for initial members, also the id. */
  readonly position: number;
  readonly name: string;
  readonly data: string;
  readonly peer: string;
  readonly client: string;
  readonly http: string;
  /** Addresses of ports for other protocols. */
  readonly apis: Readonly<Record<string, string>>;
  /** Flags of its first start, which later ones accept but do not need. */
  readonly firstFlags: readonly string[];
  /** The peer address that it announces, which differs from `peer` behind a proxy. */
  readonly advertised: string;
}

export class LocalCluster {
  readonly members: LocalMember[] = [];
  readonly #options: LocalClusterOptions;
  readonly #processes = new Map<LocalMember, ProcessMember>();

  private constructor(options: LocalClusterOptions) {
    this.#options = options;
  }

  /**
   * Plans the cluster without starting it. `advertise` maps a member's real peer address to the one
   * that it announces.
   */
  static async plan(
    options: LocalClusterOptions,
    advertise: (position: number, peer: string) => Promise<string> = async (_, peer) => peer,
  ): Promise<LocalCluster> {
    const cluster = new LocalCluster(options);
    const positions = Array.from({ length: options.size }, (_, at) => at + 1);
    const take = await reservePorts(options, positions);
    const addresses = positions.map((position) => addressesOf(options, position, take));
    const advertised = await Promise.all(
      addresses.map(({ peer }, at) => advertise(positions[at]!, peer)),
    );

    const listed = positions
      .map((position, at) => `${position}=${advertised[at]}/${addresses[at]!.client}`)
      .join(',');
    for (const [at, position] of positions.entries()) {
      const identity = ['--cluster', options.cluster, '--id', `${position}`, '--members', listed];
      cluster.members.push({
        position,
        name: `n${position}`,
        data: path.join(options.folder, `n${position}`),
        ...addresses[at]!,
        advertised: advertised[at]!,
        firstFlags: ['--bootstrap', ...identity],
      });
    }
    return cluster;
  }

  /**
   * Plans one more member, which joins when it starts and gets its id from the cluster. `flags` are
   * added to its first start.
   */
  async planJoin(
    endpoints: readonly string[],
    advertise: (peer: string) => Promise<string> = async (peer) => peer,
    flags: readonly string[] = [],
  ): Promise<LocalMember> {
    const position = this.members.length + 1;
    const options = { ...this.#options, ports: undefined };
    const addresses = addressesOf(options, position, await reservePorts(options, [position]));
    const member: LocalMember = {
      position,
      name: `n${position}`,
      data: path.join(this.#options.folder, `n${position}`),
      ...addresses,
      advertised: await advertise(addresses.peer),
      firstFlags: ['--join', endpoints.join(','), ...flags],
    };
    this.members.push(member);
    return member;
  }

  start(member: LocalMember): ProcessMember {
    mkdirSync(member.data, { recursive: true });
    const started = new ProcessMember({
      flags: [...this.#commonFlags(member), ...member.firstFlags],
      program: this.#options.program?.(member),
      hasRecords: this.#options.hasRecords,
      onLine: (line, record) => this.#options.onLine(member, line, record),
      onExit: (exit) => this.#options.onExit(member, exit),
    });
    this.#processes.set(member, started);
    return started;
  }

  /** Flags for every start, without those of the first one. */
  #commonFlags(member: LocalMember): string[] {
    return [
      '--data',
      path.resolve(member.data),
      '--name',
      member.name,
      '--peer-listen',
      member.peer,
      '--client-listen',
      member.client,
      '--http-listen',
      member.http,
      ...Object.entries(member.apis).flatMap(([name, at]) => ['--api', `${name}=${at}`]),
      ...(member.advertised === member.peer ? [] : ['--peer-advertise', member.advertised]),
      ...this.#options.flags,
    ];
  }

  processOf(member: LocalMember): ProcessMember | undefined {
    return this.#processes.get(member);
  }

  /** The entry in `.seedraft/cluster.json`. */
  describe(member: LocalMember): ClusterMember {
    const { position, name, peer, client, http, apis, data } = member;
    const pid = this.processOf(member)?.pid ?? 0;
    const isPlain = Object.keys(apis).length === 0;
    const start = this.#commonFlags(member);
    return { id: position, name, pid, peer, client, http, ...(!isPlain && { apis }), data, start };
  }

  /** Number of running processes. */
  get running(): number {
    return [...this.#processes.values()].filter(({ isRunning }) => isRunning).length;
  }

  /** Deletes the data directory. The process must not be running. */
  wipe(member: LocalMember): void {
    rmSync(member.data, { recursive: true, force: true });
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#processes.values()].map((one) => one.stop(TIMEOUT)));
  }
}

type Ports = Pick<LocalClusterOptions, 'apis' | 'ports'>;

/** Reserves the ports configured for these members, and then finds free ports for the rest. */
async function reservePorts(
  { ports, apis = [] }: Ports,
  positions: readonly number[],
): Promise<() => number> {
  const firstPorts = apis.map(({ listen }) => listen.port).filter((port) => port !== 0);
  const apiPorts = firstPorts.flatMap((port) => positions.map((position) => port + position - 1));
  await claimPorts([...(ports ?? []), ...apiPorts]);

  const each = (ports === undefined ? 3 : 0) + apis.length - firstPorts.length;
  const free = await freePorts(each * positions.length);
  return () => free.pop()!;
}

function addressesOf({ ports, apis = [] }: Ports, position: number, take: () => number) {
  const given = ports?.slice(3 * (position - 1), 3 * position) ?? [take(), take(), take()];
  const [peer, client, http] = given.map((port) => `127.0.0.1:${port}`);
  const apiAddresses = apis.map(({ protocol, listen: { host, port } }) => {
    const own = port === 0 ? take() : port + position - 1;
    return [protocol, formatAddress({ host, port: own })] as const;
  });
  return { peer: peer!, client: client!, http: http!, apis: Object.fromEntries(apiAddresses) };
}
