/** A message for each refusal, with its cause and remedy. */
const MESSAGES = {
  NOT_LEADER: 'This member does not lead; send the request to the leader named in the reply.',
  NO_LEADER: 'No leader is known at the moment; retry after an election timeout.',
  NOT_READY:
    'This member is repairing its log or waiting for its disk; retry later, or at another member.',
  TRANSFERRING: 'Leadership is being handed over; retry in a moment, at the new leader.',
  UNCOMMITTED_LIMIT:
    'The leader has too many writes that a majority has not stored yet; send writes more slowly, and check that a majority of members is reachable.',
  LOG_LIMIT:
    'The log in memory is full; a snapshot must be taken before more entries can be appended.',
  NO_SPACE: 'The disk of this member is full; free space, or move leadership elsewhere.',
  CHANGE_IN_FLIGHT:
    'Another membership change is still in progress; wait until it has finished, or leave the joint configuration first.',
  NO_COMMIT_IN_TERM:
    'The leader is new, and has not committed an entry in its term yet; retry in a moment.',
  INVALID_CHANGE:
    'The membership change does not fit the current members, or adds or removes more than one voter; check the ids and roles, or use a joint change.',
  NOT_JOINT:
    'No joint membership change is in progress, so there is no joint configuration to leave.',
  UNKNOWN_MEMBER: 'No member has this id; `npx seedraft member list` shows all members.',
  NOT_VOTER: 'The member is not a voter; promote it first.',
  LEASE_DISABLED: 'Lease reads are not enabled; set leaseReads, or read with ReadIndex.',
  LEASE_EXPIRED:
    "The leader's lease has expired, so it cannot serve a lease read; read with ReadIndex.",
  LAGGING:
    'The member does not respond, is too far behind, or cannot serve requests from its state; wait until it has caught up, and see `npx seedraft status`.',
  TRANSFER_TIMEOUT:
    'The target of the leadership transfer did not take over in time; check that member, and try again.',
  TOO_MANY_HOPS:
    'The request was forwarded between members too often; send it to the leader directly.',
  ENTRY_TOO_LARGE: 'The command is larger than maxEntryBytes; split it or raise the limit.',
  STOPPED: 'This member stopped after a failed write; restart it and let it recover.',
} as const;

/** Reason of a refusal; `refusalMessage` names the remedy for each. */
export type RefusalCode = keyof typeof MESSAGES;

/** The message for a refusal: a complete sentence that names the remedy. */
export function refusalMessage(code: RefusalCode): string {
  return MESSAGES[code];
}
