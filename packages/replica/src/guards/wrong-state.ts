/** What a member whose state is wrong tells its clients. */
import type { ClientReply } from '../contract/request.ts';
import type { Member } from '../member.ts';
import type { ReplicatedState } from '../state/state.ts';

const REPLACING =
  'The state of this member is wrong, and is being replaced. Ask another member, or try again later.';
const CORRUPT =
  'The state of this member is corrupt: see STATE_CORRUPT in `npx seedraft status`. Ask another member, or back this one up with --stale.';
const DISPUTED =
  'The states of the members differ, and no majority has the state of this one: see STATE_DIVERGED in `npx seedraft status`.';

/** Null unless `state.isWrong`. */
export function whyWrong(state: ReplicatedState): string | null {
  if (!state.isWrong) return null;
  if (state.awaitsRepair) return REPLACING;
  return state.disk?.isCorrupt ? CORRUPT : DISPUTED;
}

export function wrongStateRefusal({ state, raft }: Member): ClientReply {
  return { type: 'Refused', code: 'NOT_READY', leader: raft.leader, reason: whyWrong(state)! };
}
