/**
 * The rules that a single member can break: S2, S7, S8, S10, S11 (the follower's part), S12, S13
 * (PreVote), S14. They have the same meaning as in ../properties. Here each compares one member
 * before and after one step, because an exploration has no history beyond its state.
 */
import type { Configuration, Entry, PeerMessage, Persist } from 'seedraft/core';
import { Violation } from '../plan/observer.ts';
import { quorumsIntersect, sameVoters } from '../properties/quorum.ts';
import { commonPrefix, type LogNode, upTo } from './logs.ts';
import {
  configurationOf,
  type Doing,
  type Finding,
  isAcknowledgement,
  type MemberState,
  type Report,
  type Write,
} from './member-state.ts';

/** In the order of the rulebook: persist, transition, commit, receive, send, step. */
export function checkStep(doing: Doing, judge: Report): void {
  const { persist } = doing.effects;
  if (persist !== null) {
    judge('S2', leaderAppendsOnly(doing, persist));
    judge('S11', acknowledgedStays(doing));
    judge('S14', configurationsOverlap(doing, persist));
  }
  judge('S10', termsAndVotesStay(doing));
  judge('S13', preVoteChangesNothing(doing));
  judge('S7', commitsOwnTerm(doing));
  judge('S12', votesForUpToDate(doing));
  for (const rpc of doing.effects.messages) {
    judge('S10', saysWhatIsDurable(doing, rpc));
    judge('S11', acknowledgesWhatIsDurable(doing, rpc));
    judge('S12', neverOverstates(doing, rpc));
  }
  judge('S8', indexesInOrder(doing));
  judge('S14', latestConfigurationInForce(doing));
}

/** S10 for the disk: no term decreases, and no vote changes within a term. */
export function checkWrite(member: MemberState, write: Write): string | null {
  const { disk, id } = member;
  if (write.term < disk.term) {
    return `n${id} wrote term ${write.term} over term ${disk.term} on its disk`;
  }
  if (write.term === disk.term && disk.vote !== 0 && write.vote !== disk.vote) {
    return `n${id} wrote a vote for ${name(write.vote)} in term ${write.term} over its vote for ${name(disk.vote)}`;
  }
  return null;
}

function name(id: number): string {
  return id === 0 ? 'nobody' : `n${id}`;
}

const at = (log: LogNode): string => `${log.index}@${log.term}`;

function leaderAppendsOnly({ before, raft, log }: Doing, persist: Persist): string | null {
  if (raft.role !== 'leader') return null;
  const term = raft.currentTerm;
  const who = `n${before.id}, leader of term ${term},`;
  const led = before.role === 'leader' && before.term === term;
  if (led && commonPrefix(before.log, log) !== before.log) {
    return `${who} replaces its own log, which ended at ${at(before.log)}`;
  }
  const first = persist.entries[0];
  if (first === undefined || (first.index === before.log.index + 1 && first.term === term))
    return null;
  return `${who} writes ${first.index}@${first.term} into a log that ended at ${at(before.log)}`;
}

function acknowledgedStays({ before, raft, log }: Doing): string | null {
  if (raft.currentTerm !== before.ackedTerm) return null;
  const lost = commonPrefix(before.log, log).index + 1;
  if (lost > before.ackedIndex || lost > before.log.index) return null;
  return `n${before.id} drops entry ${lost} in term ${before.ackedTerm}, although it acknowledged up to ${before.ackedIndex} to the leader of that term`;
}

function configurationsOverlap(doing: Doing, persist: Persist): string | null {
  if (doing.raft.role !== 'leader') return null;
  let { index } = doing.before.log.configured;
  let configuration = configurationOf(doing.before.log, doing.bootstrap);
  for (const entry of persist.entries) {
    if (entry.configuration === null) continue;
    const flaw = checkConfiguration(doing, entry, index, configuration, entry.configuration);
    if (flaw !== null) return flaw;
    ({ index } = entry);
    ({ configuration } = entry);
  }
  return null;
}

function checkConfiguration(
  { raft, before, log }: Doing,
  entry: Entry,
  previousIndex: number,
  previous: Configuration,
  next: Configuration,
): string | null {
  const { commitIndex, currentTerm } = raft;
  const who = `n${before.id}, leader of term ${currentTerm}, appends configuration ${entry.index}@${entry.term}`;
  if (previousIndex > commitIndex) {
    return `${who} while the one at ${previousIndex} is uncommitted (commitIndex ${commitIndex})`;
  }
  if (sameVoters(previous, next)) return null;
  if (!quorumsIntersect(previous, next)) {
    return `${who}, which can decide without any member of a quorum of its predecessor`;
  }
  const single = previous.outgoing === null && next.outgoing === null;
  const committed = upTo(log, commitIndex);
  if (!single || committed.term === currentTerm) return null;
  return `${who}, a single-server change, before it committed an entry of its own term (commitIndex ${commitIndex}, of term ${committed.term})`;
}

function termsAndVotesStay({ before, raft }: Doing): string | null {
  const { currentTerm, votedFor } = raft;
  if (currentTerm < before.term) {
    return `n${before.id} went back from term ${before.term} to ${currentTerm}`;
  }
  if (currentTerm === before.term && before.vote !== 0 && votedFor !== before.vote) {
    return `n${before.id} changed its vote in term ${currentTerm} from ${name(before.vote)} to ${name(votedFor)}`;
  }
  return null;
}

function preVoteChangesNothing({ before, raft, message, effects }: Doing): string | null {
  const raised = raft.currentTerm !== before.term;
  if (raft.role === 'pre-candidate' && raised) {
    if (message.type === 'Receive' && message.rpc.term >= raft.currentTerm) return null;
    return `n${before.id} raised its term to ${raft.currentTerm} while only asking for pre-votes`;
  }
  if (message.type !== 'Receive' || message.rpc.type !== 'PreVote') return null;
  if (!raised && raft.votedFor === before.vote && effects.persist === null) return null;
  return `n${before.id} changed its durable state on a PreVote of n${message.rpc.from}`;
}

function commitsOwnTerm({ before, raft, log }: Doing): string | null {
  const term = raft.currentTerm;
  const { commitIndex } = raft;
  if (commitIndex === before.commit || before.role !== 'leader' || before.term !== term)
    return null;
  const entryTerm = upTo(log, commitIndex).term;
  if (entryTerm === term) return null;
  return `n${before.id}, leader of term ${term}, advances commitIndex from ${before.commit} to ${commitIndex}, an entry of term ${entryTerm}`;
}

function votesForUpToDate({ before, raft, message }: Doing): string | null {
  if (message.type !== 'Receive' || message.rpc.type !== 'RequestVote') return null;
  const { from, term, lastLogIndex, lastLogTerm } = message.rpc;
  if (raft.votedFor !== from || raft.currentTerm !== term) return null;
  if (before.vote === from && before.term === term) return null;
  const own = before.log;
  if (lastLogTerm > own.term || (lastLogTerm === own.term && lastLogIndex >= own.index))
    return null;
  return `n${before.id} votes for n${from} in term ${term}, whose log ends at ${lastLogIndex}@${lastLogTerm}, before its own at ${at(own)}`;
}

const SPEAKS_FOR_ITS_TERM: ReadonlySet<PeerMessage['type']> = new Set([
  'RequestVote',
  'RequestVoteReply',
  'AppendEntries',
  'AppendEntriesReply',
]);

function saysWhatIsDurable({ before, disk }: Doing, rpc: PeerMessage): string | null {
  if (!SPEAKS_FOR_ITS_TERM.has(rpc.type)) return null;
  const isGrant = rpc.type === 'RequestVoteReply' && rpc.voteGranted;
  if (rpc.term > disk.term) {
    // A refusal may contain a higher term than its sender's own, since it promises nothing.
    if (rpc.type === 'RequestVoteReply' && !isGrant) return null;
    return `n${before.id} sends ${rpc.type} in term ${rpc.term} to n${rpc.to}, but only term ${disk.term} is durable there`;
  }
  if (!isGrant || (disk.term === rpc.term && disk.vote === rpc.to)) return null;
  return `n${before.id} grants its vote in term ${rpc.term} to n${rpc.to}, but its durable vote in that term is for ${name(disk.vote)}`;
}

function acknowledgesWhatIsDurable({ before, disk, log }: Doing, rpc: PeerMessage): string | null {
  if (!isAcknowledgement(rpc)) return null;
  const { matchIndex, to } = rpc;
  if (rpc.term === before.ackedTerm && matchIndex <= before.ackedIndex) return null;
  if (matchIndex <= disk.log.index && upTo(disk.log, matchIndex) === upTo(log, matchIndex))
    return null;
  return `n${before.id} acknowledges ${matchIndex} to n${to}, but its durable log ends at ${at(disk.log)}`;
}

function neverOverstates({ before, log }: Doing, rpc: PeerMessage): string | null {
  if (rpc.type !== 'RequestVote') return null;
  const { lastLogIndex, lastLogTerm } = rpc;
  if (lastLogTerm < log.term || (lastLogTerm === log.term && lastLogIndex <= log.index))
    return null;
  return `n${before.id} asks for votes with a log ending at ${lastLogIndex}@${lastLogTerm}, but its log ends at ${at(log)}`;
}

function indexesInOrder({ before, raft, effects, log }: Doing): Finding {
  const { commitIndex, lastApplied } = raft;
  const who = `n${before.id} has`;
  if (commitIndex < before.commit)
    return `${who} commitIndex from ${before.commit} back to ${commitIndex}`;
  if (commitIndex > log.index)
    return `${who} commitIndex ${commitIndex} above its last index ${log.index}`;
  if (lastApplied < before.raft.lastApplied) return `${who} lastApplied back to ${lastApplied}`;
  if (lastApplied > commitIndex)
    return `${who} lastApplied ${lastApplied} above commit ${commitIndex}`;
  let expected = before.raft.lastApplied + 1;
  for (const entry of effects.commits) {
    if (entry.index !== expected) return `${who} applied ${entry.index} instead of ${expected}`;
    const held = upTo(log, entry.index);
    const isSame = held.term === entry.term && held.entry?.kind === entry.kind;
    if (held.entry !== entry && !isSame) {
      const applied = `n${before.id} applied ${entry.index}@${entry.term}`;
      return new Violation('S5', `${applied}, but its log has ${at(held)} there`);
    }
    expected += 1;
  }
  return null;
}

function latestConfigurationInForce({ before, raft, log, effects }: Doing): string | null {
  if (effects.persist === null || log.configured.index === raft.configurationIndex) return null;
  return `n${before.id} acts under the configuration of index ${raft.configurationIndex}, but the latest in its log is at ${log.configured.index}`;
}
