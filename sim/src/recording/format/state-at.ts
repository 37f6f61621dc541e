/** Rebuilds the members' states at any event from the recorded changes. */
import { patched } from './log-runs.ts';
import type { EventNumber, MemberState, Recording, StateChange } from './recording.ts';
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
  for (const change of recording.states) {
    if (change.event > event) break;
    states.set(change.member, changed(states.get(change.member) ?? BEFORE_BOOT, change.set));
  }
  return states;
}

export function changed(state: MemberState, set: StateChange['set']): MemberState {
  const { log: patch = null, own, ...fields } = set;
  const firstIndex = fields.firstIndex ?? state.firstIndex;
  const isSameLog = patch === null && firstIndex === state.firstIndex;
  const log = isSameLog ? state.log : patched(state.log, patch, firstIndex);
  const shown = own === undefined ? null : { own: patchedUserState(state.own, own) };
  return { ...state, ...fields, log, ...shown };
}
