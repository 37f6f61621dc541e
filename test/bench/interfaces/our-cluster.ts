/** Three members of seedraft with their further ports, as `deploy/` starts them. */
import path from 'node:path';
import { connect } from 'seedraft/client';
import { freePorts } from '../../node/free-ports.ts';
import { until } from '../../tools/until.ts';
import { firstMembers } from '../node/contestants.ts';
import type { MeasuredProcess } from '../node/processes.ts';
import type { Settings } from './feature.ts';

const MEMBERS = 3;
/** A busy host may need this long to start a member, or to store a large state. */
export const PATIENT = { call: 120_000, connect: 120_000 };

export interface OurCluster {
  readonly members: readonly MeasuredProcess[];
  /** The member that led at the start. Calls go to it, as they go to the peer's leader or primary. */
  readonly leader: MeasuredProcess;
  /** The leader's port for one of the protocols. */
  portOf(api: string): number;
  cpuSeconds(): number;
  stop(): Promise<void>;
}

export async function startOurs(
  { folder, build }: Settings,
  apis: readonly string[],
  flags: readonly string[] = [],
): Promise<OurCluster> {
  const first = await freePorts(MEMBERS * (2 + apis.length));
  const portAt = (id: number, api: string): number =>
    first + MEMBERS * (2 + apis.indexOf(api)) + id - 1;
  const flagsOf = (id: number): string[] => [
    ...apis.flatMap((api) => ['--api', `${api}=127.0.0.1:${portAt(id, api)}`]),
    ...flags,
  ];
  const members = firstMembers(path.join(folder, 'ours'), first, flagsOf, null, build);
  for (const member of members) member.start();

  const client = await connect({ endpoints: members.map((one) => one.client), timeouts: PATIENT });
  const id = await until('a leader', async () => (await client.status()).leader || null);
  await client.close();
  return {
    members,
    leader: members[id - 1]!,
    portOf: (api) => portAt(id, api),
    cpuSeconds: () => cpuSecondsOf(members),
    stop: () => killAll(members),
  };
}

export const cpuSecondsOf = (members: readonly MeasuredProcess[]): number =>
  members.reduce((sum, member) => sum + member.cpuSeconds(), 0);

export async function killAll(members: readonly MeasuredProcess[]): Promise<void> {
  await Promise.all(members.map((member) => member.end('SIGKILL')));
}
