/** Rebuilds the members' states at any event from the recorded changes. */
import { patched } from './log-runs.ts';
import type { EventNumber, MemberState, Recording, StateChange, UserPatch } from './recording.ts';
import { patchedUserState } from './user-state.ts';

/** A member before its first boot. */
export const BEFORE_BOOT: MemberState = {
  status: 'down',
  role: 'follower',
  term: 0,
  votedFor: null,
  leader: null,
  commitIndex: 0,
  lastApplied: 0,
  durableIndex: 0,
  snapshotIndex: 0,
  firstIndex: 1,
  log: [],
};

/**
 * Returns every member's state by name after `event`, which is -1 for the start. Members that have
 * not booted by then are absent. The changes are applied to `before`.
 */
export function stateAt(
  recording: Pick<Recording, 'states'>,
  event: EventNumber,
  before: ReadonlyMap<string, MemberState> = new Map(),
): ReadonlyMap<string, MemberState> {
  const states = new Map(before);
  // A user's patches are applied together, since each would copy all records.
  const patches = new Map<string, UserPatch[]>();
  for (const change of recording.states) {
    if (change.event > event) break;
    const {
      member,
      set: { own, ...set },
    } = change;
    states.set(member, changed(states.get(member) ?? BEFORE_BOOT, set));
    if (own === undefined) continue;
    if (!patches.has(member)) patches.set(member, []);
    patches.get(member)!.push(own);
  }
  for (const [member, all] of patches) {
    const state = states.get(member)!;
    states.set(member, { ...state, own: patchedUserState(state.own, all) });
  }
  return states;
}

export function changed(state: MemberState, set: StateChange['set']): MemberState {
  const { log: patch = null, own, ...fields } = set;
  const firstIndex = fields.firstIndex ?? state.firstIndex;
  const isSameLog = patch === null && firstIndex === state.firstIndex;
  const log = isSameLog ? state.log : patched(state.log, patch, firstIndex);
  const shown = own === undefined ? null : { own: patchedUserState(state.own, [own]) };
  return { ...state, ...fields, log, ...shown };
}
