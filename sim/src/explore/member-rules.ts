/**
 * The rules that a single member can break: S2, S7, S8, S10, S11 (the follower's part), S12, S13
 * (PreVote) and S14. The rules in properties/ remember the history of a run, which would keep equal
 * states apart, so these compare one member before and after one step. Predicates that need no
 * history come from there.
 */

import type { PeerMessage, Persist } from '../../../packages/core/src/index.ts';
import { commitsOlderTerm } from '../properties/s07-commit-own-term.ts';
import {
  NEED_DURABLE_TERM,
  revertsTermOrVote,
  sendsBeforeDurable,
} from '../properties/s10-one-durable-vote.ts';
import { overstatesLog, votesForOlderLog } from '../properties/s12-up-to-date-log.ts';
import { unsafeChange } from '../properties/s14-configuration-safety.ts';
import type { Text } from '../violations/text.ts';
import { msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { commonPrefix, type LogNode, lastEntry, upTo } from './logs.ts';
import {
  type CoreStep,
  configurationOf,
  type Finding,
  isAcknowledgement,
  type Report,
} from './member-state.ts';

/** In the order of the rulebook: persist, transition, commit, receive, send, step. */
export function checkStep(step: CoreStep, check: Report): void {
  const { before, raft, effects } = step;
  const { persist } = effects;
  if (persist !== null) {
    check('S2', leaderAppendsOnly(step, persist));
    check('S11', acknowledgedStays(step));
    check('S14', configurationsOverlap(step, persist));
  }

  check(
    'S10',
    revertsTermOrVote(before.id, before, { term: raft.currentTerm, vote: raft.votedFor }),
  );
  check('S13', preVoteChangesNothing(step));
  check('S7', commitsOwnTerm(step));
  check('S12', votesForUpToDate(step));
  for (const rpc of step.effects.messages) {
    check('S10', sendsWhatIsDurable(step, rpc));
    check('S11', acknowledgesWhatIsDurable(step, rpc));
    if (rpc.type === 'RequestVote') check('S12', overstatesLog(rpc, endOf(step.log)));
  }
  check('S8', indexesInOrder(step));
  check('S14', latestConfigurationInForce(step));
}

const endOf = ({ index, term }: LogNode) => ({ lastIndex: index, lastTerm: term });

function leaderAppendsOnly({ before, raft, log }: CoreStep, persist: Persist): Finding {
  if (raft.role !== 'leader') return null;
  const term = raft.currentTerm;
  const who = (): Text => msg`${ref.member(before.id)}, leader of term ${ref.term(term)},`;
  const led = before.role === 'leader' && before.term === term;
  if (led && commonPrefix(before.log, log) !== before.log) {
    return msg`${who()} replaces its own log, which ended at ${lastEntry(before.log)}`;
  }
  const first = persist.entries[0];
  if (first === undefined || (first.index === before.log.index + 1 && first.term === term))
    return null;
  return msg`${who()} writes ${ref.entry(first.index, first.term)} into a log that ended at ${lastEntry(before.log)}`;
}

function acknowledgedStays({ before, raft, log }: CoreStep): Finding {
  if (raft.currentTerm !== before.ackedTerm) return null;
  const lost = commonPrefix(before.log, log).index + 1;
  if (lost > before.ackedIndex || lost > before.log.index) return null;
  return msg`${ref.member(before.id)} drops entry ${ref.index(lost)} in term ${ref.term(before.ackedTerm)}, although it acknowledged entries up to ${ref.index(before.ackedIndex)} to the leader of that term`;
}

function configurationsOverlap(
  { before, raft, log, bootstrap }: CoreStep,
  persist: Persist,
): Finding {
  if (raft.role !== 'leader') return null;
  const { currentTerm: term, commitIndex: commit } = raft;
  const leader = { id: before.id, term, commit, commitTerm: upTo(log, commit).term };

  let previous = {
    index: before.log.configured.index,
    configuration: configurationOf(before.log, bootstrap),
  };
  for (const entry of persist.entries) {
    if (entry.configuration === null) continue;
    const finding = unsafeChange(leader, previous, entry);
    if (finding !== null) return finding;
    previous = { index: entry.index, configuration: entry.configuration };
  }
  return null;
}

function preVoteChangesNothing({ before, raft, message, effects }: CoreStep): Finding {
  const raised = raft.currentTerm !== before.term;
  if (raft.role === 'pre-candidate' && raised) {
    if (message.type === 'Receive' && message.rpc.term >= raft.currentTerm) return null;
    return msg`${ref.member(before.id)} raised its term to ${ref.term(raft.currentTerm)} while only asking for pre-votes`;
  }
  if (message.type !== 'Receive' || message.rpc.type !== 'PreVote') return null;
  if (!raised && raft.votedFor === before.vote && effects.persist === null) return null;
  return msg`${ref.member(before.id)} changed its durable state on a PreVote of ${ref.member(message.rpc.from)}`;
}

function commitsOwnTerm({ before, raft, log }: CoreStep): Finding {
  const term = raft.currentTerm;
  const { commitIndex } = raft;
  if (commitIndex === before.commit || before.role !== 'leader' || before.term !== term)
    return null;
  return commitsOlderTerm(before, commitIndex, upTo(log, commitIndex).term);
}

function votesForUpToDate({ before, raft, message }: CoreStep): Finding {
  if (message.type !== 'Receive' || message.rpc.type !== 'RequestVote') return null;
  const { from, term } = message.rpc;
  if (raft.votedFor !== from || raft.currentTerm !== term) return null;
  if (before.vote === from && before.term === term) return null;
  return votesForOlderLog(message.rpc, endOf(before.log));
}

function sendsWhatIsDurable({ disk }: CoreStep, rpc: PeerMessage): Finding {
  if (!NEED_DURABLE_TERM.some((type) => type === rpc.type)) return null;
  return sendsBeforeDurable(rpc, disk.term, disk.term === rpc.term ? disk.vote : 0);
}

function acknowledgesWhatIsDurable({ before, disk, log }: CoreStep, rpc: PeerMessage): Finding {
  if (!isAcknowledgement(rpc)) return null;
  const { matchIndex, to } = rpc;
  if (rpc.term === before.ackedTerm && matchIndex <= before.ackedIndex) return null;
  if (matchIndex <= disk.log.index && upTo(disk.log, matchIndex) === upTo(log, matchIndex))
    return null;
  return msg`${ref.member(before.id)} acknowledges index ${ref.index(matchIndex)} to ${ref.member(to)}, but its durable log ends at ${lastEntry(disk.log)}`;
}

function indexesInOrder({ before, raft, effects, log }: CoreStep): Finding {
  const { commitIndex, lastApplied } = raft;
  const who = (): Text => msg`${ref.member(before.id)} has`;
  if (commitIndex < before.commit)
    return msg`${who()} moved its commitIndex from ${before.commit} back to ${ref.index(commitIndex)}`;
  if (commitIndex > log.index)
    return msg`${who()} commitIndex ${commitIndex} above its last index ${ref.index(log.index)}`;
  if (lastApplied < before.raft.lastApplied)
    return msg`${who()} moved its lastApplied back to ${ref.index(lastApplied)}`;
  if (lastApplied > commitIndex)
    return msg`${who()} lastApplied ${lastApplied} above commit ${commitIndex}`;

  let expected = before.raft.lastApplied + 1;
  for (const entry of effects.commits) {
    if (entry.index !== expected)
      return msg`${who()} applied ${entry.index} instead of ${expected}`;
    const held = upTo(log, entry.index);
    const isSame = held.term === entry.term && held.entry?.kind === entry.kind;
    if (held.entry !== entry && !isSame) {
      const applied = msg`${ref.member(before.id)} applied ${ref.entry(entry.index, entry.term)}`;
      return new Violation('S5', msg`${applied}, but its log has ${lastEntry(held)} there`);
    }
    expected += 1;
  }
  return null;
}

function latestConfigurationInForce({ before, raft, log, effects }: CoreStep): Finding {
  if (effects.persist === null || log.configured.index === raft.configurationIndex) return null;
  return msg`${ref.member(before.id)} acts under the configuration of index ${ref.index(raft.configurationIndex)}, but the latest configuration in its log is at ${log.configured.index}`;
}
