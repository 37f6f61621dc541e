/** How the checks after healing look at members. None of it adds an entry to a log. */
import { setTimeout as wait } from 'node:timers/promises';
import { expose } from 'seedraft/programs';
import type { Member } from '../../../core/src/index.ts';
import { exchange } from '../clients/http.ts';
import { call } from './json-calls.ts';
import { CONTROL_PORT, HTTP_PORT, isPlain, type MachineKind, MEMBERS, machineOf } from './ports.ts';
import type { ClusterName, Inspection } from './preload.ts';

/** In ms. */
const POLL_INTERVAL = 700;

export const MACHINE_KIND: MachineKind = machineOf(process.env.SCENARIO, Number(process.env.DRAWN));

export const CLUSTERS: readonly ClusterName[] = isPlain(process.env.SCENARIO)
  ? ['store']
  : ['store', 'jobs'];

/** Calls a function of preload.ts. */
export const control = <T>(member: string, name: string, input?: unknown): Promise<T> =>
  call(`${member}:${CONTROL_PORT}`, name, input);

export const inspect = (cluster: ClusterName): Promise<Inspection[]> =>
  Promise.all(MEMBERS.map((member) => control<Inspection>(member, 'inspect', cluster)));

/** A member that has joined later has the name of its host. */
export const hostOf = ({ id, name }: Pick<Member, 'id' | 'name'>): string =>
  MEMBERS[id - 1] ?? name;

export function leaderAmong(all: readonly Inspection[]): Inspection['status'] {
  const leaders = all.filter(({ status }) => status.role === 'leader');
  if (leaders.length !== 1)
    throw new Error(`${leaders.length} members of ${all[0]!.status.clusterId} say that they lead`);
  return leaders[0]!.status;
}

/**
 * The timeout for a status page, in ms. Pages that show the whole cluster need more time, since
 * they wait 4 s for an unreachable member.
 */
export const timeoutOfPage = (path: string): number =>
  ['/', '/cluster'].includes(path) ? 5500 : 3000;

export async function readPage(member: string, path: string): Promise<string> {
  const endpoint = `${member}:${HTTP_PORT}`;
  return (await exchange({ endpoint, method: 'GET', path }, timeoutOfPage(path))).text;
}

/** A member that does not answer a probe within this many ms is not ready. */
const PROBE_TIMEOUT = 200;

export const isReady = (member: string): Promise<boolean> =>
  exchange(
    { endpoint: `${member}:${HTTP_PORT}`, method: 'GET', path: '/readyz' },
    PROBE_TIMEOUT,
  ).then(
    ({ status }) => status === 200,
    () => false,
  );

export function assertFields(what: string, actual: object, expected: object): void {
  for (const [field, value] of Object.entries(expected)) {
    const [said, truth] = [Reflect.get(actual, field), value].map((one) => JSON.stringify(one));
    if (said !== truth) throw new Error(`${what}: ${field} is ${said}, and must be ${truth}`);
  }
}

/** Repeats a check until it passes. After `timeout` ms it throws the last error. */
export async function within<T>(timeout: number, check: () => T | Promise<T>): Promise<T> {
  const until = performance.now() + timeout;
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (performance.now() >= until) throw error;
      expose('lastError', (error as Error).message);
    }
    await wait(POLL_INTERVAL);
  }
}
