/**
 * The end of a run: after healing, all members must reach the same applied index with the same
 * state within a time limit, and return all acknowledged writes.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, type Kv, SeedraftError } from '../../client/src/index.ts';
import type { MemberStatus } from '../../wire/src/index.ts';
import { NAMESPACE, tryConnect } from './clients/native.ts';
import type { ChaosCluster } from './cluster.ts';
import { WRITE_ONCE_PREFIX } from './operations.ts';
import type { Operator } from './operator.ts';
import type { HistoryRecorder } from './recorder.ts';

export interface Convergence {
  readonly converged: boolean;
  /** True if two members had different states at the same index. */
  readonly isDiverged: boolean;
  /** The digest that all members share, or null if they did not converge. */
  readonly stateDigest: string | null;
  readonly message: string;
}

export const NOT_CONVERGED: Convergence = {
  converged: false,
  isDiverged: false,
  stateDigest: null,
  message: 'the run ended before chaos could check that the members have the same state',
};

const POLL_MS = 100;
const CALL_TIMEOUT_MS = 5000;
const PAGE = 1000;

/** Waits up to `within` ms for the members to agree, and for a membership change in progress. */
export async function converge(
  cluster: ChaosCluster,
  operator: Operator,
  within: number,
  signal: AbortSignal,
): Promise<Convergence> {
  const until = performance.now() + within;
  const findings = cluster.findings.length;
  let last = NOT_CONVERGED;
  while (!signal.aborted) {
    await cluster.refresh();
    last = checkStates(cluster, operator.isBusy);
    if (last.converged || last.isDiverged || performance.now() >= until) break;
    // A finding fails the run anyway, and a member that stops at each start never converges.
    if (cluster.findings.length > findings) return last;
    await sleep(POLL_MS, undefined, { signal }).catch(() => {});
  }

  if (!operator.isBusy) await operator.idle();
  if (last.converged || last.isDiverged) return last;
  return {
    ...last,
    message: `${within / 1000} s after all faults were healed, the members have still not converged: ${last.message}`,
  };
}

function checkStates(cluster: ChaosCluster, isBusy: boolean): Convergence {
  const notYet = (message: string): Convergence => ({ ...NOT_CONVERGED, message });
  const leader = cluster.leader?.lastStatus;
  if (leader == null) return notYet('there is no leader');

  const running = cluster.members.filter(({ isRunning }) => isRunning);
  const statuses = running.flatMap(({ lastStatus }) => (lastStatus === null ? [] : [lastStatus]));
  const diverged = divergence(statuses);
  if (diverged !== null) return { ...notYet(diverged), isDiverged: true };

  if (isBusy) return notYet('a membership change has not finished');
  const { members } = leader.configuration;
  const missing = members.find(({ id }) => !statuses.some((status) => status.id === id));
  if (missing !== undefined) return notYet(`${missing.name} does not answer`);
  const named = statuses.filter(({ id }) => members.some((member) => member.id === id));
  const behind = named.find(({ appliedIndex }) => appliedIndex !== leader.lastIndex);
  if (behind !== undefined) {
    return notYet(
      `${behind.name} has applied ${behind.appliedIndex} of ${leader.lastIndex} entries`,
    );
  }
  // A member leaves out a digest that would pause it. Its comparison with the others counts then.
  const unknown = named.find(
    (one) => one.stateDigest === '' && one.comparedIndex !== one.appliedIndex,
  );
  if (unknown !== undefined && named.length > 1) {
    return notYet(
      `${unknown.name} has not yet compared the digest of its state with the other members`,
    );
  }

  return {
    converged: true,
    isDiverged: false,
    stateDigest: leader.stateDigest,
    message: `all members are at entry ${leader.appliedIndex} with ${leader.stateDigest ? `state ${leader.stateDigest}` : 'the same state'}`,
  };
}

/**
 * Describes two members with different states at the same index, or returns null. This holds even
 * if they were asked at different times.
 */
function divergence(statuses: readonly MemberStatus[]): string | null {
  const byIndex = new Map<number, MemberStatus>();
  for (const status of statuses) {
    const reported = status.problems.find(({ code }) => code === 'STATE_DIVERGED');
    if (reported !== undefined)
      return `${status.name} reports STATE_DIVERGED: ${reported.sentence}`;
    if (status.stateDigest === '') continue;
    const other = byIndex.get(status.appliedIndex);
    if (other !== undefined && other.stateDigest !== status.stateDigest) {
      return `at entry ${status.appliedIndex} ${other.name} has state ${other.stateDigest}, ${status.name} ${status.stateDigest}`;
    }
    byIndex.set(status.appliedIndex, status);
  }
  return null;
}

/**
 * Reads the write-once keys and, for the history, the shared ones. Returns null if no member
 * answered.
 */
export async function readBack(
  cluster: ChaosCluster,
  recorder: HistoryRecorder,
  sharedKeys: readonly string[],
): Promise<ReadonlyMap<string, unknown> | null> {
  const client = await tryConnect(cluster.endpoints, CALL_TIMEOUT_MS);
  try {
    return client === null ? null : await readAll(client, recorder, sharedKeys);
  } catch (error) {
    if (error instanceof SeedraftError) return null;
    throw error;
  } finally {
    await client?.close({ within: 0 });
  }
}

async function readAll(client: Client, recorder: HistoryRecorder, sharedKeys: readonly string[]) {
  const kv = client.kv(NAMESPACE);
  const reader = recorder.newProcess(null);
  for (const key of sharedKeys) {
    recorder.invoke(reader, 'get', { key });
    const item = await kv.get(key);
    recorder.ok(reader, 'get', textOf(item?.value));
  }

  // All keys are read by one scan, so each read begins before it and ends after it.
  const keys = [...recorder.acknowledged.keys()];
  const readers = keys.map(() => recorder.newProcess(null));
  keys.forEach((key, at) => {
    recorder.invoke(readers[at]!, 'get', { key });
  });
  const found = await scan(kv);
  keys.forEach((key, at) => {
    recorder.ok(readers[at]!, 'get', found.get(key) ?? null);
  });
  return found;
}

/** Redis clients write bytes. */
function textOf(value: unknown): unknown {
  return value instanceof Uint8Array ? Buffer.from(value).toString('utf8') : (value ?? null);
}

async function scan(kv: Kv): Promise<Map<string, unknown>> {
  const found = new Map<string, unknown>();
  for (let after: string | null = null; ;) {
    const page = await kv.scan(WRITE_ONCE_PREFIX, {
      limit: PAGE,
      ...(after !== null && { after }),
    });
    for (const { key, value } of page.items) found.set(key, textOf(value));
    if (!page.more) return found;
    after = page.items.at(-1)!.key;
  }
}
