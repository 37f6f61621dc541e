/**
 * Writes to disk: what a completed write makes true, and what a slow, full or broken disk means.
 * Invariants: `durable*` only describe completed writes; a held message is sent after its write (by
 * seq) and in its own term, or never.
 */

import { assert } from './invariants.ts';
import type { Persist, PersistFailed } from './message.ts';
import { isDirty, release } from './outbox.ts';
import type { HeldMessage, RaftState } from './state.ts';

const NO_ENTRIES: readonly never[] = Object.freeze([]);

/** The single write of this step, numbered; null if nothing has to become durable. */
export function issuePersist(raft: RaftState): Persist | null {
  if (!isDirty(raft)) return null;
  raft.issuedSeq += 1;
  const log = raft.log;
  const appended = raft.appendedFrom !== 0;
  const installed = raft.installing === null ? 0 : raft.installing.lastIncludedIndex;

  raft.outstanding.push({
    seq: raft.issuedSeq,
    issuedAt: raft.now,
    term: raft.currentTerm,
    votedFor: raft.votedFor,
    lastIndex: appended ? log.lastIndex : installed,
  });

  const persist = {
    seq: raft.issuedSeq,
    hardState: { term: raft.currentTerm, votedFor: raft.votedFor },
    truncateFrom: raft.truncatedFrom,
    entries: appended ? log.slice(raft.appendedFrom, log.lastIndex) : NO_ENTRIES,
    snapshot: raft.installing,
  };
  const repairUntil = raft.repairWrite;
  return repairUntil === null ? persist : Object.assign(persist, { repairUntil });
}

/**
 * Every write up to `seq` is durable: updates the durable state and sends the messages that waited
 * for it.
 */
export function notePersisted(raft: RaftState, seq: number): void {
  assert(seq <= raft.issuedSeq, 'local', 'the driver answered a persist that was never issued');
  if (seq <= raft.persistedSeq) return;
  raft.persistedSeq = seq;
  raft.diskFull = false;

  let done = 0;
  while (done < raft.outstanding.length) {
    const write = raft.outstanding[done]!;
    if (write.seq > seq) break;
    raft.durableTerm = write.term;
    raft.durableVotedFor = write.votedFor;
    if (write.lastIndex > raft.durableIndex) raft.durableIndex = write.lastIndex;
    done += 1;
  }
  dropFirst(raft.outstanding, done);

  releaseHeld(raft);
  raft.commitCheckDue = true;
}

/**
 * Sends the messages that are due. Of several append acknowledgements that become due together,
 * only the last is needed.
 */
function releaseHeld(raft: RaftState): void {
  const held = raft.held;
  let due = 0;
  while (due < held.length && held[due]!.seq <= raft.persistedSeq) due += 1;
  if (due === 0) return;
  for (let i = 0; i < due; i += 1) {
    const { term, message } = held[i]!;
    if (term !== raft.currentTerm) continue;
    const next = i + 1 < due ? held[i + 1]! : null;
    if (next !== null && isCoveredBy(message, next.message)) continue;
    release(raft, message);
  }
  dropFirst(held, due);
}

/**
 * Almost always removes all items, which are few. Popping keeps the array's memory, while setting
 * its length does not.
 */
function dropFirst(list: unknown[], count: number): void {
  if (count === list.length) while (list.length > 0) list.pop();
  else if (count > 0) list.splice(0, count);
}

function isCoveredBy(message: HeldMessage['message'], next: HeldMessage['message']): boolean {
  return (
    message.type === 'AppendEntriesReply' &&
    next.type === 'AppendEntriesReply' &&
    message.success &&
    next.success &&
    message.to === next.to &&
    message.term === next.term &&
    message.matchIndex <= next.matchIndex &&
    message.round <= next.round
  );
}

/**
 * NO_SPACE: the writes remain outstanding, new proposals are refused, reads continue; the driver
 * writes the same effects again, in order, and answers Persisted. After any other error it is
 * unknown what reached the disk, and a retry could report lost data as durable, so this member
 * stops permanently.
 */
export function notePersistFailed(raft: RaftState, failure: PersistFailed): void {
  if (failure.code === 'NO_SPACE') raft.diskFull = true;
  else raft.stopped = true;
}

/**
 * The time at which the oldest outstanding write has taken an election timeout, or Infinity if no
 * write is outstanding.
 */
export function slowDiskDeadline(raft: RaftState): number {
  if (raft.outstanding.length === 0) return Infinity;
  const { issuedAt } = raft.outstanding[0]!;
  return issuedAt + raft.config.electionTimeoutMax;
}

/**
 * Whether a full or slow disk keeps this member from sending anything in its term, which has to be
 * durable first.
 */
export function isSilenced(raft: RaftState): boolean {
  return raft.durableTerm !== raft.currentTerm && (raft.diskFull || isDiskSlow(raft));
}

/**
 * Whether a write has taken longer than an election timeout. Such a member should not lead, or
 * become leader.
 */
export function isDiskSlow(raft: RaftState): boolean {
  return raft.now >= slowDiskDeadline(raft);
}
