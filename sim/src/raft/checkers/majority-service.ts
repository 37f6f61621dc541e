/**
 * Checks that clients are served while one member has a fault and the others are a healthy majority
 * (S25.majority). The rules of liveness ask for progress only after healing. Watches and live
 * queries are checked at each member, by watch-age.ts.
 */

import { transmissionTime } from '../../engine/transmitter.ts';
import { MEMBER_NAME } from '../../faults/target.ts';
import type { ClientOperation, Observer } from '../../plan/observer.ts';
import type { FaultPlan, Plan } from '../../plan/plan.ts';
import { seconds } from '../../properties/rule.ts';
import type { Micros } from '../../time/clock.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { World } from '../world.ts';
import { isSound, longestRoundTrip } from './sound-plan.ts';

/** The faults that affect only their `target`. */
const OF_A_MEMBER: ReadonlySet<string> = new Set([
  'crash',
  'pause',
  'slow',
  'disk-full',
  'disk-stall',
  'disk-slow',
  'disk-error',
  'fsync-failure',
  'clock-freeze',
  'clock-drift',
]);

export class MajorityService implements Observer {
  readonly #world: World;
  readonly #allowed: Micros;
  readonly #open = new Set<ClientOperation>();
  /** For each client, how long it has waited on failed operations since its last success. */
  readonly #waited = new Map<number, Micros>();
  #isEnded = false;

  /**
   * Returns null unless exactly one member will have a fault in this run, and all else is healthy.
   */
  static of(world: World): MajorityService | null {
    const isChecked = world.rules?.includes('S25') ?? true;
    return isChecked && hasHealthyMajority(world.plan) ? new MajorityService(world) : null;
  }

  private constructor(world: World) {
    this.#world = world;
    this.#allowed = allowedWait(world.plan);
  }

  onInvoke(operation: ClientOperation): void {
    // Ignore status requests, which may be addressed to the faulty member.
    if (operation.f === 'status' || this.#isEnded) return;
    // A bootstrap needs all initial members, so until it ends a majority is not enough.
    const isBootstrapping = this.#world.members.some(({ replica }) => replica?.bootstrap != null);
    if (!isBootstrapping) this.#open.add(operation);
  }

  onComplete(operation: ClientOperation): void {
    if (!this.#open.delete(operation)) return;
    const waited = this.#check(operation);
    this.#waited.set(operation.client, operation.outcome === 'ok' ? 0 : waited);
  }

  onLiveness(): void {
    this.onEnd();
  }

  onEnd(): void {
    for (const operation of this.#open) this.#check(operation);
    this.#open.clear();
    this.#isEnded = true;
  }

  /** Returns how long the operation's client has waited for a success. */
  #check({ id, client, invokedAt }: ClientOperation): Micros {
    const waited = (this.#waited.get(client) ?? 0) + this.#world.now - invokedAt;
    if (waited <= this.#allowed) return waited;
    throw violated(
      'S25.majority',
      msg`client ${client} has waited ${seconds(waited)} for a success (its latest attempt is ${ref.operation(id)}), although only one member has a fault and the others could serve the client within ${seconds(this.#allowed)}`,
    );
  }
}

/**
 * How long a client may have to wait. It gives up on an unresponsive member only after its own
 * timeout, and may try that member twice. Concurrent calls may also queue inside a shared client,
 * where the leader cannot see them.
 */
function allowedWait({ raft, workload, faults }: Plan): Micros {
  const largest = Math.max(workload.valueBytes, ...(workload.largeValues ?? []));
  const transfers = faults.map(({ parameters }) =>
    transmissionTime(largest, parameters.bandwidth as number | undefined),
  );
  return (
    BOUNDS.serviceTimeouts * raft.electionTimeoutMax * 1_000 +
    2 * workload.timeout +
    (BOUNDS.serviceEntries + (workload.callers ?? workload.clients) - 1) * Math.max(...transfers)
  );
}

function hasHealthyMajority(plan: Plan): boolean {
  const { raft, network, workload, members, faults } = plan;
  const canElect =
    raft.preVote &&
    raft.checkQuorum &&
    2 * raft.electionTimeoutMax >= 3 * raft.electionTimeoutMin &&
    members.filter(({ learner }) => !learner).length >= 3;
  const canCarryLoad =
    network.bandwidth === undefined &&
    10 * longestRoundTrip(plan) <= raft.electionTimeoutMin * 1_000 &&
    raft.maxAppendEntries >= workload.clients &&
    Math.min(raft.maxEntryBytes, raft.maxUncommittedBytes, raft.maxLogBytes) >= 1_048_576;
  const reachesMajority =
    (workload.sticky ?? 0) + (workload.newcomers ?? 0) + (workload.visitors ?? 0) === 0 &&
    Math.min(workload.timeout, workload.sessionTimeout) >= raft.electionTimeoutMax * 1_000;
  return hitsOneMember(faults) && isSound(plan) && canElect && canCarryLoad && reachesMajority;
}

function hitsOneMember(faults: readonly FaultPlan[]): boolean {
  const [first] = faults;
  if (first === undefined || faults.some(({ at, trigger }) => at !== first.at || trigger))
    return false;
  const share = (end: string): boolean => {
    const word = String(first.parameters[end]);
    const isDrawn = word === 'follower' || word === 'random';
    const isOne = word === 'leader' || MEMBER_NAME.test(word) || (isDrawn && faults.length === 1);
    return isOne && faults.every(({ parameters }) => parameters[end] === word);
  };
  if (faults.every(isOnLink)) return share('from') || share('to');
  return faults.every(isOnMember) && share('target');
}

function isOnLink({ fault, parameters: { from, to } }: FaultPlan): boolean {
  return fault === 'network' && from !== undefined && to !== undefined;
}

function isOnMember({ fault, parameters: { shape, types, when } }: FaultPlan): boolean {
  if (fault === 'partition') return shape === 'isolate' && types === undefined;
  return OF_A_MEMBER.has(fault) && when === undefined;
}
