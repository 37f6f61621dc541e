/** The last step of a join: a learner asks to be promoted, which succeeds once it has caught up. */

import type { Member, MemberId } from '../../../core/src/index.ts';
import type { MemberStatus, RequestFrame } from '../../../wire/src/index.ts';
import type { Answer, MemberConnection } from './ask-member.ts';
import { type Joining, pause } from './join.ts';

export interface Promotable {
  readonly id: MemberId;
  readonly clusterId: string;
  /** Whether a status comes from this member's cluster, and not from another of the same name. */
  isOwn(status: MemberStatus): boolean;
  /** This member's role in its own configuration, or null if it is not in it yet. */
  role(): Member['role'] | null;
  /** The index of the entry that holds that configuration. */
  configurationIndex(): number;
  /** Whether a promotion of this member has ever been committed. */
  hasJoined(): boolean;
  /** The members that this one replaces, because it joined at their address. */
  predecessors(): readonly MemberId[];
  /** The leader's client address, or '' if it is unknown. */
  leaderAddress(): string;
  isStopped(): boolean;
}

/** The answers after which the same connection is worth another request. */
const FROM_LEADER = ['LAGGING', 'CHANGE_IN_FLIGHT', 'NO_COMMIT_IN_TERM'];

/**
 * Repeats the request until the promotion is committed, or this member has stopped. Until then a
 * new leader may overwrite the promotion, although this member already has the role of a voter.
 */
export async function becomeVoter(
  { clock, log, endpoints, dial }: Joining,
  member: Promotable,
): Promise<void> {
  const wasVoter = member.role() === 'voter';
  if (member.hasJoined()) return;

  let logged = '';
  let dials = 0;
  let connection: MemberConnection | null = null;
  let address = '';
  try {
    while (!member.isStopped() && !member.hasJoined()) {
      if (member.role() === 'learner') {
        if (connection === null) {
          // The leader's address may work only from the clients' network, so endpoints are tried too.
          const addresses = [member.leaderAddress(), ...endpoints].filter((one) => one !== '');
          address = addresses[dials++ % addresses.length]!;
          connection = dial(address, member.clusterId);
        }
        const answer = await requestPromotion(connection, address, member);

        const refusal = answer.ok && answer.reply.type === 'Refused' ? answer.reply.code : '';
        if (!FROM_LEADER.includes(answer.ok ? refusal : answer.code)) {
          connection.close();
          connection = null;
        }
        const reason = answer.ok ? refusal : answer.reason;
        if (reason !== '' && reason !== logged)
          log({ type: 'Joining', step: `not a voter yet: ${reason}` });
        logged = reason;
      }
      await pause(clock);
    }
  } finally {
    connection?.close();
  }

  const isNews = !wasVoter || dials > 0;
  if (isNews && !member.isStopped() && member.role() === 'voter')
    log({ type: 'Joining', step: 'this member is a voter' });
}

/**
 * Checks first that the member belongs to this cluster. Another cluster of the same name would
 * accept the request, and promote or remove its own members that have the ids in the request.
 */
async function requestPromotion(
  connection: MemberConnection,
  address: string,
  member: Promotable,
): Promise<Answer> {
  const answer = await connection.ask({ type: 'Status' });
  if (!answer.ok || answer.reply.type !== 'Ok') return answer;
  const status = answer.reply.value as MemberStatus;
  if (!member.isOwn(status)) {
    const reason = `${address} belongs to another cluster of the same name`;
    return { ok: false, code: 'WRONG_CLUSTER', reason };
  }
  if (status.role !== 'leader') return { ok: false, code: 'NOT_LEADER', reason: 'NOT_LEADER' };
  // The changes that this member has not seen may be its promotion, and a demotion after that.
  if (status.configurationIndex > member.configurationIndex())
    return { ok: false, code: 'LAGGING', reason: 'LAGGING' };
  if (member.hasJoined()) return answer;
  return await connection.ask(promotionOf(member));
}

/** The request that promotes the member, and removes its predecessors in the same joint change. */
function promotionOf(member: Promotable): RequestFrame['request'] {
  const promote = { type: 'promote', id: member.id } as const;
  const removals = member.predecessors().map((id) => ({ type: 'remove', id }) as const);
  const mode = removals.length === 0 ? 'single' : 'joint';
  return { type: 'ChangeMembership', changes: [promote, ...removals], mode };
}
