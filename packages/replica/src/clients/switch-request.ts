/** Turns a request to pause or resume into an entry. */
import { encodeSwitch } from '../contract/envelope.ts';
import type { ClientReply, SwitchRequest } from '../contract/request.ts';
import type { Member } from '../member.ts';
import { changeOf } from '../state/switches.ts';

/** Returns the entry to propose, or the reply if there is to be none. */
export function entryForSwitch(member: Member, request: SwitchRequest): Uint8Array | ClientReply {
  const { state, raft, isLeader, now } = member;
  const refused = { type: 'Refused', leader: raft.leader } as const;
  if (!isLeader) return { ...refused, code: 'NOT_LEADER' };
  if (state.term !== raft.currentTerm) return { ...refused, code: 'NO_COMMIT_IN_TERM' };
  const reason = state.whyNoSwitch(request);
  if (reason !== null) return { ...refused, code: 'BAD_REQUEST', reason };
  return encodeSwitch(changeOf(request), state.time.stamp(now));
}
