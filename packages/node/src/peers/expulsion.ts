/**
 * Decides whether its peers' refusals mean that a member must stop.
 *
 * One peer is enough to report a second process with the same identity. One is also enough to tell
 * a member without entries that its id was removed or belongs to another directory: it has lost its
 * disk, or was removed before it started. A member with entries believes that only from a majority
 * of the other voters, so that one peer with an old or restored disk cannot stop the rest.
 */

import type { Member, MemberId, Raft } from '../../../core/src/index.ts';
import type { Replica } from '../../../replica/src/index.ts';
import type { PeerRefusal } from '../../../wire/src/index.ts';
import type { StopReason } from '../runtime/fatal-error.ts';

const JOIN_AGAIN =
  'This member already has --join, but found no running cluster at those addresses when it started. If the cluster runs now, it is enough to start this member again with the same settings and directory.';

export class Expulsion {
  /** Authenticated peers that have refused this member permanently. */
  readonly #refusedBy = new Set<MemberId>();
  readonly #mayJoin: boolean;

  constructor(mayJoin: boolean) {
    this.#mayJoin = mayJoin;
  }

  /** Records an authenticated peer's refusal. Returns the reason to stop, or null to continue. */
  note({ raft, bootstrap }: Replica, by: MemberId, refusal: PeerRefusal): StopReason | null {
    const { code } = refusal;
    const message = `Member ${by} says: ${refusal.sentence}.`;
    if (code === 'TWO_PROCESSES') return { code, sentence: message };
    if (code !== 'MEMBER_WIPED' && code !== 'UNKNOWN_MEMBER') return null;

    this.#refusedBy.add(by);
    const others = otherVoters(raft);
    const against = others.filter(({ id }) => this.#refusedBy.has(id)).length;
    const isFresh = raft.log.lastIndex === 0 && raft.snapshot === null;
    if (!isFresh && against * 2 <= others.length) return null;
    const joinsAtNextStart = this.#mayJoin && isFresh && bootstrap !== null;
    const sentence = joinsAtNextStart ? `${message} ${JOIN_AGAIN}` : message;
    return { code: code === 'MEMBER_WIPED' ? code : 'MEMBER_REMOVED', sentence };
  }
}

function otherVoters(raft: Raft): readonly Member[] {
  return raft.configuration.members.filter(({ id, role }) => role === 'voter' && id !== raft.id);
}
