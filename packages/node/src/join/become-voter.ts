/** The last step of a join: a learner asks to be promoted, which succeeds once it has caught up. */

import type { Member, MemberId } from 'seedraft/core';
import type { MemberStatus, RequestFrame } from 'seedraft/wire';
import { type Joining, pause } from './join.ts';

export interface Promotable {
  readonly id: MemberId;
  readonly clusterId: string;
  /** Whether a status comes from this member's cluster, and not from another of the same name. */
  isOwn(status: MemberStatus): boolean;
  /** This member's role in its own configuration, or null if it is not in it yet. */
  role(): Member['role'] | null;
  /** The voter that this member replaces, because it joined at the same address, or null. */
  predecessor(): MemberId | null;
  /** The leader's client address, or '' if it is unknown. */
  leaderAddress(): string;
  isStopped(): boolean;
}

/** Repeats the request until this member is a voter or has stopped. */
export async function becomeVoter(
  { clock, log, endpoints, ask }: Joining,
  member: Promotable,
): Promise<void> {
  if (member.role() === 'voter') return;

  let logged = '';
  let position = 0;
  while (!member.isStopped() && member.role() !== 'voter') {
    if (member.role() === 'learner') {
      // The leader's address may work only from the clients' network, so endpoints are tried too.
      const addresses = [member.leaderAddress(), ...endpoints].filter((address) => address !== '');
      const address = addresses[position % addresses.length]!;
      const answer = await requestPromotion(ask, address, member);

      const refusal = answer.ok && answer.reply.type === 'Refused' ? answer.reply.code : '';
      if (!answer.ok || refusal === 'NOT_LEADER') position += 1;
      const reason = answer.ok ? refusal : answer.reason;
      if (reason !== '' && reason !== logged)
        log({ type: 'Joining', step: `not a voter yet: ${reason}` });
      logged = reason;
    }
    await pause(clock);
  }

  if (!member.isStopped()) log({ type: 'Joining', step: 'this member is a voter' });
}

/**
 * Checks first that the address belongs to this cluster. Another cluster of the same name would
 * accept the request, and promote or remove its own members that have the ids in the request.
 */
async function requestPromotion(
  ask: Joining['ask'],
  address: string,
  member: Promotable,
): ReturnType<Joining['ask']> {
  const answer = await ask(address, member.clusterId, { type: 'Status' });
  if (!answer.ok || answer.reply.type !== 'Ok') return answer;
  if (member.isOwn(answer.reply.value as MemberStatus))
    return await ask(address, member.clusterId, promotionOf(member));
  const reason = `${address} belongs to another cluster of the same name`;
  return { ok: false, code: 'WRONG_CLUSTER', reason };
}

/** The request that promotes the member, and removes its predecessor in the same joint change. */
function promotionOf(member: Promotable): RequestFrame['request'] {
  const promote = { type: 'promote', id: member.id } as const;
  const old = member.predecessor();
  return old === null
    ? { type: 'ChangeMembership', changes: [promote], mode: 'single' }
    : { type: 'ChangeMembership', changes: [promote, { type: 'remove', id: old }], mode: 'joint' };
}
