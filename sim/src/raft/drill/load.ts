/**
 * The load of a drill. Clients go on with the workload, and empty writes reach the leader at a
 * fixed pace, whether or not earlier ones were answered. Under heavy load an entry is always
 * uncommitted, so that work which waits for a quiet moment never ends.
 */

import type { ClientRequest } from '../../../../packages/replica/src/index.ts';
import type { Clients, PacedCaller } from '../../clients/clients.ts';
import type { Phase } from '../../engine/system.ts';
import type { Plan } from '../../plan/plan.ts';
import { memberLimits } from '../../plan/settings.ts';
import { EventKind } from '../../time/choices.ts';
import type { Micros } from '../../time/clock.ts';
import { msg, ref } from '../../violations/text.ts';
import type { Order, SimMember } from '../member.ts';
import type { HealthyCluster } from './cluster.ts';

/** A write that is valid for every state machine. */
export const EMPTY_WRITE = {
  type: 'Batch',
  sessionId: 0,
  sequence: 0,
  firstIncomplete: 0,
  commands: [],
} as const;

/**
 * The time between the writes of a light load, in latencies. A leader that sends one entry per
 * round trip can keep up with it.
 */
const LIGHT = 16;
/**
 * Tight limits and frequent snapshots of a large state can make even a light load too much. It is
 * halved, up to MAX_STRETCH, while the leader has more uncommitted entries than this.
 */
const MAX_BACKLOG = 16;
const MAX_STRETCH = 8;
/** Limits the cost of a heavy load on a very fast network. */
const WRITES_PER_HEARTBEAT = 20;
/** The client skips some of the operations that it draws, so it may need several draws. */
const MAX_DRAWS = 100;

export class Load {
  /** Whether the plan's limits let members work faster than a heavy load arrives. */
  readonly hasCapacity: boolean;
  /** A read that one member gets with each write. */
  reads: { readonly member: SimMember; readonly request: ClientRequest } | null = null;
  readonly #cluster: HealthyCluster;
  readonly #caller: PacedCaller;
  /** The time between two writes, or 0 for none. */
  #pause: Micros = 0;
  #stretch = 1;
  #generation = 0;
  #ticks = 0;

  constructor(cluster: HealthyCluster, clients: Clients) {
    this.#cluster = cluster;
    this.#caller = clients.addCaller(cluster.ids, !mayRetryForEver(cluster.world.plan));
    this.hasCapacity = hasCapacity(cluster.world.plan);
  }

  set(level: 'none' | 'light' | 'heavy'): void {
    const { limits, heartbeat } = this.#cluster;
    const shortest = Math.max(limits.latency, Math.ceil(heartbeat / WRITES_PER_HEARTBEAT));
    const isHeavy = level === 'heavy' && this.hasCapacity;
    const pause = level === 'none' ? 0 : isHeavy ? shortest : LIGHT * shortest;
    if (pause === this.#pause) return;
    this.#pause = pause;
    this.#generation += 1;
    if (pause > 0) this.#schedule(0, this.#generation);
  }

  /** Demands that the client's open operation ends, while the load goes on. */
  *demandAnswer(): Phase<void> {
    const operation = this.#caller.operation();
    if (operation === null) return;
    const failing = msg`has not answered ${ref.operation(operation.id)} under load`;
    yield* this.#cluster.demand('L9', failing, () => operation.outcome !== 'open');
  }

  /** Completes one operation of the client, which is then told about changes of the members. */
  *connect(): Phase<void> {
    for (let draws = 0; draws < MAX_DRAWS && this.#caller.operation() === null; draws += 1)
      this.#caller.next();
    yield* this.demandAnswer();
  }

  #schedule(delay: Micros, generation: number): void {
    const { world, faults } = this.#cluster;
    world.defer(delay, EventKind.Later, 0, () => {
      if (generation !== this.#generation) return;
      if (this.#isOverloaded()) this.#stretch = Math.min(2 * this.#stretch, MAX_STRETCH);
      this.#schedule(this.#stretch * this.#pause, generation);
      this.#ticks += 1;
      if (this.#ticks % 2 === 0) this.#caller.next();
      const leader = faults.leader();
      if (leader !== null) submit(world.member(leader.id), EMPTY_WRITE);
      if (this.reads !== null) submit(this.reads.member, this.reads.request);
    });
  }

  #isOverloaded(): boolean {
    const raft = this.hasCapacity ? null : this.#cluster.faults.leader()?.raft;
    return !!raft && raft.log.lastIndex - raft.commitIndex > MAX_BACKLOG;
  }
}

/** Makes a request from the member's own process. */
export function submit(
  member: SimMember,
  request: ClientRequest,
  answer: Order['answer'] = () => {},
): void {
  if (!member.isRunning) return;
  member.input(EventKind.Operator, 0, 0, { request, answer, isOwn: true });
}

/**
 * A client retries LOG_LIMIT, which a forwarded command gets if only the leader's state is full.
 */
function mayRetryForEver({ raft, memberLimits: limits }: Plan): boolean {
  return raft.forwardProposals && limits?.maxStateBytes !== undefined;
}

function hasCapacity(plan: Plan): boolean {
  const { raft, snapshot, workload } = plan;
  const bytes = Math.min(raft.maxAppendBytes, raft.maxUncommittedBytes, raft.maxLogBytes / 4);
  return (
    bytes >= Math.max(8_192, 16 * workload.valueBytes) &&
    Math.min(raft.maxAppendEntries, memberLimits(plan).maxOpenRequests) >= 64 &&
    snapshot.everyEntries >= 10
  );
}
