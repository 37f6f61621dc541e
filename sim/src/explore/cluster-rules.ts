/**
 * The rules that concern several members: S1, S3, S4, S5, S6, S9, S11 (the leader's part), S15.
 * They check each step, with the current states of the other members and the recorded history.
 */

import type { Configuration, MemberId, PeerMessage } from '../../../packages/core/src/index.ts';
import { nonVotersCounted } from '../properties/promises.ts';
import type { Holds } from '../properties/quorum.ts';
import { allVoters, isQuorum } from '../properties/quorum.ts';
import type { Text } from '../violations/text.ts';
import { msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import type { Histories, History } from './history.ts';
import { commonPrefix, contains, type LogNode, lastEntry, upTo } from './logs.ts';
import {
  configurationOf,
  type Finding,
  isAcknowledgement,
  type MemberState,
  type Report,
  type Result,
} from './member-state.ts';

/** A step of one member: its states before and after, and the states of all members afterwards. */
export interface ClusterStep {
  readonly before: MemberState;
  readonly after: MemberState;
  readonly result: Result;
  readonly members: readonly MemberState[];
  readonly bootstrap: Configuration;
}

/** Checks every rule in order, then returns the new history. */
export function checkCluster(
  step: ClusterStep,
  history: History,
  histories: Histories,
  check: Report,
): History {
  const { before, after, result } = step;
  let next = history;
  if (after.log !== before.log) {
    check('S3', logsMatch(step));
    // A crash loses writes that were not durable, which is not a truncation.
    if (result.effects.length > 0) check('S9', committedStays(step, history));
  }

  if (result.becameLeader) {
    check('S1', electedOnce(step, history));
    check('S4', leaderComplete(step, history));
    next = histories.lead(next, after.term, after.id);
  }

  if (after.commit > before.commit) {
    const first = isFirstCommit(step, history);
    check('S5', commitsWhatIsCommitted(step, history, first));
    const entry = upTo(after.log, after.commit);
    if (first) {
      check('S6', durableOnQuorum(step, entry));
      next = histories.commit(next, entry, after.term);
    }
  }

  for (const { messages } of result.effects) {
    for (const rpc of messages) check('S11', acknowledgesLeadersEntries(step, rpc));
  }
  return next;
}

function logsMatch({ after, members }: ClusterStep): Finding {
  for (const other of members) {
    if (other === after) continue;
    for (const log of other.log === other.disk.log ? [other.log] : [other.log, other.disk.log]) {
      const shared = sameTermAt(after.log, log);
      if (shared === null) continue;
      return msg`${ref.member(after.id)} and ${ref.member(other.id)} both have ${shared}, but their logs differ at or before that entry`;
    }
  }
  return null;
}

/**
 * Describes the highest entry with the same index and term in both logs, if the logs differ up to
 * there.
 */
function sameTermAt(one: LogNode, other: LogNode): Text | null {
  let left = upTo(one, other.index);
  let right = upTo(other, one.index);
  while (left !== right) {
    if (left.term === right.term) return lastEntry(left);
    left = left.parent!;
    right = right.parent!;
  }
  return null;
}

function committedStays({ before, after }: ClusterStep, history: History): Finding {
  const lost = commonPrefix(before.log, after.log).index + 1;
  const { committed } = history;
  if (lost > before.log.index || lost > committed.index) return null;
  const entry = upTo(committed, lost);
  if (upTo(before.log, lost) !== entry) return null;
  return msg`${ref.member(before.id)} truncates its log from index ${ref.index(lost)}, although its entry ${lastEntry(entry)} is committed (the cluster has committed up to ${ref.index(committed.index)})`;
}

/** Checks S1, or reports S15 if non-voters explain the missing quorum. */
function electedOnce(step: ClusterStep, history: History): Finding {
  const { before, after, bootstrap } = step;
  const { term } = after;
  const who = msg`${ref.member(after.id)} became leader of term ${ref.term(term)}`;
  const earlier = history.leaders[term] ?? 0;
  if (earlier !== 0)
    return msg`${who}, but ${ref.member(earlier)} already became leader of term ${ref.term(term)}`;

  const configuration = configurationOf(before.log, bootstrap);
  const granted = grantedBy(step);
  const holds: Holds = (id) => granted.includes(id);
  if (isQuorum(configuration, holds)) return null;

  const counted = msg`${who} counting the votes of`;
  const nonVoters = countsNonVoters(step, configuration, holds, counted);
  if (nonVoters !== null) return nonVoters;
  return msg`${who} with the durable votes of ${ref.members(granted)} only, which is not a quorum of ${ref.configuration(configuration)}`;
}

/**
 * Returns the members that voted for the new leader. A received vote was durable when it was sent
 * (S10); its own counts if its disk holds it.
 */
function grantedBy({ before, after, result }: ClusterStep): readonly MemberId[] {
  const { term, id, disk } = after;
  const granted = before.role === 'candidate' && before.term === term ? before.granted.slice() : [];
  const last = result.granting;
  if (last !== 0 && !granted.includes(last)) granted.push(last);
  if (disk.term === term && disk.vote === id) granted.push(id);
  return granted.sort((a, b) => a - b);
}

function leaderComplete({ before, after }: ClusterStep, history: History): Finding {
  const { committed, commitTerms } = history;
  let { index } = committed;
  while (index > 0 && commitTerms[index]! >= after.term) index -= 1;
  const asked = upTo(committed, index);
  if (contains(after.log, asked)) return null;
  return msg`${ref.member(after.id)} became leader of term ${ref.term(after.term)} without entry ${lastEntry(asked)}, which was committed before; its log ended at ${lastEntry(before.log)}`;
}

/**
 * Whether a leader commits new entries. One that commits its own removal steps down in the same
 * step.
 */
function isFirstCommit({ before, after }: ClusterStep, { committed }: History): boolean {
  const led = before.role === 'leader' && before.term === after.term;
  return (led || after.role === 'leader') && after.commit > committed.index;
}

function commitsWhatIsCommitted({ after }: ClusterStep, history: History, first: boolean): Finding {
  const { committed } = history;
  const { commit, log, id } = after;
  if (!first && commit > committed.index) {
    return msg`${ref.member(id)} takes index ${ref.index(commit)} as committed, but no leader has committed beyond ${ref.index(committed.index)}`;
  }
  const known = Math.min(commit, committed.index);
  const expected = upTo(committed, known);
  const found = upTo(log, known);
  if (found === expected) return null;
  return msg`${ref.member(id)} takes index ${ref.index(known)} as committed while its log has ${lastEntry(found)} there, but the entry committed there is ${lastEntry(expected)}`;
}

/**
 * Checks S6, or reports S15 as above. If the step also appends the next configuration, the previous
 * one counts.
 */
function durableOnQuorum(step: ClusterStep, entry: LogNode): Finding {
  const { after, members, result, bootstrap } = step;
  const holds: Holds = (id) => {
    const member = members[id - 1];
    return member !== undefined && contains(member.disk.log, entry);
  };

  const configuration = configurationOf(after.log, bootstrap);
  if (isQuorum(configuration, holds) || isQuorum(result.configurationBefore, holds)) return null;
  const who = msg`${ref.member(after.id)}, leader of term ${ref.term(after.term)},`;
  const counted = msg`${who} committed ${lastEntry(entry)} counting`;
  const nonVoters = countsNonVoters(step, configuration, holds, counted);
  if (nonVoters !== null) return nonVoters;
  return msg`${who} commits ${lastEntry(entry)}, which is durable on ${ref.members(allVoters(configuration).filter(holds))} only, which is not a quorum of ${ref.configuration(configuration)}`;
}

/** Reports S15 if non-voters would complete the missing quorum. */
function countsNonVoters(
  { members }: ClusterStep,
  configuration: Configuration,
  holds: Holds,
  what: Text,
): Finding {
  const others = nonVotersCounted(members, { configuration, holds });
  if (others.length === 0) return null;
  return new Violation(
    'S15',
    msg`${what} ${ref.members(others)}, who may not vote in ${ref.configuration(configuration)}`,
  );
}

function acknowledgesLeadersEntries({ after, members }: ClusterStep, rpc: PeerMessage): Finding {
  if (!isAcknowledgement(rpc)) return null;
  const leader = members[rpc.to - 1];
  if (leader === undefined || leader.role !== 'leader' || leader.term !== rpc.term) return null;
  const own = upTo(after.disk.log, rpc.matchIndex);
  if (own.index < rpc.matchIndex || contains(leader.log, own)) return null;
  return msg`${ref.member(after.id)} acknowledges ${lastEntry(own)} to ${ref.member(leader.id)}, whose log has a different entry at that index`;
}
