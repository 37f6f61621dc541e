/** Changes in the visible state of a member of a Raft cluster. */
import type { MemberId, Persist, Raft } from '../../../../packages/core/src/index.ts';
import type { MemberView } from '../../plan/observer.ts';
import { lastIn, runsFrom } from '../format/log-runs.ts';
import type { LogPatch, MemberState } from '../format/recording.ts';
import { changed } from '../format/state-at.ts';
import type { Change } from './state-log.ts';

/** Returns what a step changed. `persist` is the write of that step, or null. */
export function changeOf(
  known: MemberState,
  member: MemberView,
  raft: Raft,
  persist: Persist | null,
): Change {
  const now = Object.entries(fieldsOf(member, raft));
  const set = now.filter(([key, value]) => value !== known[key as keyof MemberState]);
  const log = patchOf(known, raft, persist);
  return { ...Object.fromEntries(set), ...(log !== null && { log }) };
}

/** The state after a boot. */
export function wholeState(member: MemberView, raft: Raft): Change {
  const log = { from: 0, runs: runsFrom(raft.log, raft.log.firstIndex) };
  return { ...fieldsOf(member, raft), status: 'up', log };
}

export const named = (id: MemberId): string | null => (id === 0 ? null : `n${id}`);

function fieldsOf(member: MemberView, raft: Raft): Omit<MemberState, 'log'> {
  return {
    status: member.status,
    role: raft.role,
    term: raft.currentTerm,
    votedFor: named(raft.votedFor),
    leader: named(raft.leader),
    commitIndex: raft.commitIndex,
    lastApplied: raft.lastApplied,
    durableIndex: raft.durableIndex,
    snapshotIndex: raft.snapshot?.lastIncludedIndex ?? 0,
    firstIndex: raft.log.firstIndex,
  };
}

/**
 * Derives the change of the log from the write, which is cheaper than comparing logs. If the result
 * does not end like the member's log, the whole log is recorded.
 */
function patchOf(known: MemberState, { log }: Raft, persist: Persist | null): LogPatch | null {
  const whole = (): LogPatch => ({ from: 0, runs: runsFrom(log, log.firstIndex) });
  if (persist !== null && persist.snapshot !== null) return whole();
  const first = persist?.entries[0]?.index ?? Infinity;
  const cut = persist === null || persist.truncateFrom === 0 ? Infinity : persist.truncateFrom;
  const from = Math.min(first, cut);
  const patch = from === Infinity ? null : { from, runs: runsFrom(log, from) };
  const set = { firstIndex: log.firstIndex, ...(patch !== null && { log: patch }) };
  const { index, term } = lastIn(changed(known, set).log);
  const isEmpty = log.lastIndex < log.firstIndex;
  const agrees = isEmpty ? index === 0 : index === log.lastIndex && term === log.lastTerm;
  return agrees ? patch : whole();
}
