/** What the handlers of all kinds of requests need for their replies. */
import type { ClientRefusalCode, ClientReply } from '../contract/request.ts';
import type { Member } from '../member.ts';

export type SendReply = (requestId: number, reply: ClientReply) => void;

export function refusal(
  member: Member,
  code: ClientRefusalCode,
  leader = member.raft.leader,
): ClientReply {
  return { type: 'Refused', code, leader };
}
