/**
 * The votes and acknowledgements that each candidate and leader received since it took its role.
 * They explain a decision without a quorum: it counted a false promise, or non-voters.
 */
import type {
  AppendEntriesReply,
  Configuration,
  Index,
  MemberId,
  PeerMessage,
  RequestVoteReply,
} from '../../../packages/core/src/index.ts';
import { allVoters, type Holds, incomingVoters, isQuorum } from './quorum.ts';

type Promised = RequestVoteReply | AppendEntriesReply;

/** An election or a commit, with the members that really support it (`holds`). */
export interface Decision {
  readonly by: MemberId;
  readonly configuration: Configuration;
  /** The committed index, or 0 for an election. */
  readonly index: Index;
  readonly holds: Holds;
}

export class Promises {
  /** By receiver, then by sender: its vote, or its highest acknowledgement. */
  readonly #given: (Promised | undefined)[][] = [];

  receive(by: MemberId, message: PeerMessage): void {
    if (message.type === 'AppendEntriesReply') {
      if (!message.success) return;
    } else if (message.type !== 'RequestVoteReply' || !message.voteGranted) return;
    const given = this.#given[by];
    if (given === undefined) return;
    const known = given[message.from];
    if (known === undefined || reachOf(known) <= reachOf(message)) given[message.from] = message;
  }

  /** Starts counting for a member that became a candidate or a leader. */
  begin(by: MemberId): void {
    this.#given[by] = [];
  }

  /** Returns the false promises of voters, if they complete a quorum. */
  untrue({ by, configuration, index, holds }: Decision): Promised[] {
    const untrue: Promised[] = [];
    for (const id of allVoters(configuration)) {
      const given = this.#given[by]?.[id];
      if (given !== undefined && !holds(id) && reachOf(given) >= index) untrue.push(given);
    }
    const counted: Holds = (id) => holds(id) || untrue.some(({ from }) => from === id);
    return isQuorum(configuration, counted) ? untrue : [];
  }
}

/** Returns the non-voters that complete the quorum, or none if false promises explain it. */
export function strangersCounted(
  promises: Promises,
  members: readonly { readonly id: MemberId }[],
  decision: Decision,
): MemberId[] {
  if (promises.untrue(decision).length > 0) return [];
  return nonVotersCounted(members, decision);
}

/** Returns the members without a vote that would complete a majority, or none if they would not. */
export function nonVotersCounted(
  members: readonly { readonly id: MemberId }[],
  { configuration, holds }: Pick<Decision, 'configuration' | 'holds'>,
): MemberId[] {
  const incoming = incomingVoters(configuration);
  const voters = allVoters(configuration);
  const others = members.map(({ id }) => id).filter((id) => !voters.includes(id) && holds(id));
  const counted = incoming.filter(holds).length + others.length;
  return counted * 2 > incoming.length ? others : [];
}

function reachOf(given: Promised): Index {
  return given.type === 'AppendEntriesReply' ? given.matchIndex : 0;
}
