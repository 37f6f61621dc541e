/**
 * Makes valid requests of a healthy cluster, each of which must succeed (L8). A transient refusal
 * is retried within the bound. Any other failure is a violation at once, since a
 * broken feature may still succeed by chance if it is tried often enough.
 */

import { type MemberChange, memberOf } from '../../../../packages/core/src/index.ts';
import type { ClientRefusalCode, ClientReply } from '../../../../packages/replica/src/index.ts';
import type { Phase } from '../../engine/system.ts';
import { msg, type Part } from '../../violations/text.ts';
import type { Order, SimMember } from '../member.ts';
import type { HealthyCluster } from './cluster.ts';

const TRANSIENT: readonly ClientRefusalCode[] = [
  'OVERLOADED',
  'UNCOMMITTED_LIMIT',
  'LOG_LIMIT',
  'NOT_READY',
  'LAGGING',
  'CHANGE_IN_FLIGHT',
];
/** The refusals of a request that has already taken effect. */
const REDUNDANT: readonly ClientRefusalCode[] = [
  'INVALID_CHANGE',
  'UNKNOWN_MEMBER',
  'NOT_JOINT',
  'SESSION_EXPIRED',
];

export class Requests {
  readonly #cluster: HealthyCluster;

  constructor(cluster: HealthyCluster) {
    this.#cluster = cluster;
  }

  /** Asks `member`, or else the leader, and returns the value of the answer. */
  *demand(what: Part, request: Order['request'], member?: SimMember): Phase<unknown> {
    const cluster = this.#cluster;
    const { world, heartbeat, limits } = cluster;
    const until = world.now + cluster.bound;
    // Only an attempt with an unknown outcome can make a later attempt redundant.
    let mayBeDone = false;
    cluster.checks.L8 += 1;

    for (let pause = 4 * limits.latency; ; pause = Math.min(2 * pause, 4 * heartbeat + 1)) {
      // A member that has just started may be up to date, and not have heard the leader yet.
      const leader = yield* cluster.leader();
      const asked = member ?? leader;
      const replies: ClientReply[] = [];
      cluster.faults.operators.order(asked, request, (reply) => replies.push(reply));
      const silent = msg`has not answered a request to ${asked} for ${what}`;
      yield* cluster.demand('L8', silent, () => replies.length > 0 || !asked.isRunning);

      const [reply] = replies;
      if (reply?.type === 'Ok') return reply.value;
      const code = reply?.type === 'Refused' ? reply.code : null;
      if (code !== null && mayBeDone && REDUNDANT.includes(code)) return null;
      if (code === 'INVALID_CHANGE' && isOvertakenByPromotion(request, asked)) return null;
      mayBeDone ||= code === null;
      const isRetried = !cluster.isStable || (code !== null && TRANSIENT.includes(code));
      if (!isRetried || world.now >= until) {
        const answer = `${isRetried ? 'keeps answering' : 'answers'} ${code ?? 'that the outcome is unknown'}`;
        throw cluster.violation('L8', msg`fails a valid request for ${what}: ${asked} ${answer}`);
      }
      yield* cluster.wait(pause);
    }
  }

  /** Changes the membership, and leaves the joint configuration if that takes a request. */
  *change(
    what: Part,
    changes: readonly MemberChange[],
    mode: 'single' | 'joint' | 'explicit' = 'single',
  ): Phase<void> {
    const type = 'ChangeMembership';
    const { force } = this.#cluster.world.plan;
    yield* this.demand(what, { type, changes, mode, ...(force && { force }) });
    if (mode === 'explicit')
      yield* this.demand(msg`the end of ${what}`, { type, changes: [], mode });
  }
}

/** Whether the request updates a learner that the leader has promoted in the meantime. */
function isOvertakenByPromotion(request: Order['request'], { raft }: SimMember): boolean {
  if (request.type !== 'ChangeMembership' || raft === null) return false;
  return request.changes.some(
    (change) =>
      change.type === 'update' &&
      change.member.role === 'learner' &&
      memberOf(raft.configuration, change.member.id)?.role === 'voter',
  );
}
