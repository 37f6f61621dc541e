/**
 * Compares what a driver starts a member with to what it has reported as durable. Our own store
 * tells the ledger the truth, whereas `Persisted` is a claim that only the next start can test.
 *
 * Any first part of an unanswered write may have survived, since no message has relied on it.
 */
import type { Index, Persist, Raft, Recovered, Term } from '../../../../packages/core/src/index.ts';
import { msg, ref, type Text } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { Ledger } from '../ledger.ts';
import { LogShadow, type MemberShadow } from '../shadow.ts';
import { firstDifference } from './sent-messages.ts';

const SYNC =
  'Before you report Persisted, sync the write, and also the folder of a new or renamed file. At a start, sync the data that you have read before you give it to the core';
const TRUNCATE = 'Delete the entries that truncateFrom or a snapshot replaces, and sync that too';

const voteText = (term: Term, vote: number): Text =>
  msg`term ${ref.term(term)} and ${vote === 0 ? 'no vote' : `a vote for member ${vote}`}`;

/**
 * Replaces the writes in progress by the part that has survived a restart. Throws a Violation if
 * the recovered state contradicts what was written. If the caller knows why writes were lost, it
 * passes the reason as `cause`. The Violation's message then gives that reason instead of general
 * advice.
 */
export function checkRestart(
  ledger: Ledger,
  shadow: MemberShadow,
  raft: Raft,
  found: Recovered,
  cause?: string,
): void {
  checkHardState(shadow, found, cause);
  checkEntries(ledger, shadow, raft, found);
  const { hardState, snapshot, entries, repairUntil } = found;
  const reportsDamage = repairUntil > 0 && repairUntil >= shadow.durable.lastIndex;
  if (!reportsDamage) checkEnd(ledger, shadow, raft, cause);

  const survived: Persist = reportsDamage
    ? { seq: 0, hardState, snapshot: null, truncateFrom: 0, entries: [] }
    : { seq: 0, hardState, snapshot, truncateFrom: 1, entries };
  shadow.pending.splice(0, Infinity, survived);
}

function checkHardState(
  shadow: MemberShadow,
  { hardState: { term, votedFor } }: Recovered,
  advice = `Store the whole hardState of every write. ${SYNC}`,
): void {
  const { durableTerm, durableVote, pending } = shadow;
  const written = [
    { term: durableTerm, votedFor: durableVote },
    ...pending.map((one) => one.hardState),
  ];
  if (written.some((one) => one.term === term && one.votedFor === votedFor)) return;
  const restarted = msg`${shadow} restarted with ${voteText(term, votedFor)}`;
  if (term > durableTerm)
    throw violated(
      'DRIVER.restart',
      msg`${restarted}, but the core never asked to write that term and vote. Write the hardState atomically`,
    );
  throw violated(
    'DRIVER.durable',
    msg`${restarted}, but had reported ${voteText(durableTerm, durableVote)} as durable. ${advice}`,
  );
}

/** By Log Matching, a log whose entries all follow their true predecessors is known by its end. */
function checkEntries(
  ledger: Ledger,
  shadow: MemberShadow,
  { log }: Raft,
  { entries }: Recovered,
): void {
  for (const entry of entries) {
    const recorded = ledger.find(entry.index, entry.term);
    const fits =
      recorded !== null && recorded.prevTerm === (log.termAt(entry.index - 1) ?? recorded.prevTerm);
    const changed = fits ? firstDifference(recorded.entry, entry) : '';
    if (changed === null) continue;
    const how = fits
      ? `whose ${changed.slice(1)} differs from what was written`
      : 'which was never written after the entry that now precedes it';
    throw violated(
      'DRIVER.restart',
      msg`${shadow} restarted with the entry ${ref.entry(entry.index, entry.term)}, ${how}`,
    );
  }
}

function checkEnd(
  ledger: Ledger,
  shadow: MemberShadow,
  { log, snapshot }: Raft,
  cause?: string,
): void {
  const { lastIndex, lastTerm } = log;
  const { durable } = shadow;
  if (mayEndAt(shadow, lastIndex, lastTerm)) return;
  const isShort = ledger.contains(durable, lastIndex, lastTerm);
  // A received snapshot may have come into force before the core has asked for that.
  const isReceived = !isShort && snapshot?.lastIncludedIndex === lastIndex;
  if (isReceived && ledger.canonical[lastIndex]?.entry.term === lastTerm) return;

  const ends = msg`${shadow} restarted with a log that ends at ${ref.entry(lastIndex, lastTerm)}, but had reported a log up to ${ref.entry(durable.lastIndex, durable.lastTerm)} as durable`;
  throw violated('DRIVER.durable', msg`${ends}. ${cause ?? (isShort ? SYNC : TRUNCATE)}`);
}

function mayEndAt({ durable, pending }: MemberShadow, index: Index, term: Term): boolean {
  const log = new LogShadow();
  log.copyFrom(durable);
  if (log.lastIndex === index && log.lastTerm === term) return true;
  return pending.some((persist) => {
    const kept = Math.min(log.lastIndex, (persist.truncateFrom || Infinity) - 1);
    const isPartlyCut = index >= kept && log.termAt(index) === term;
    log.absorb(persist);
    return (
      isPartlyCut || ((index >= kept || persist.snapshot !== null) && log.termAt(index) === term)
    );
  });
}
