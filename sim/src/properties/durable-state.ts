/** Tracks what is durable on a member's disk, and checks that a restart recovers it (S10, S11). */

import type { HardState, Index, Persist, Term } from '../../../packages/core/src/index.ts';
import type { RecoveredMember } from '../../../packages/replica/src/index.ts';
import { msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { LogShadow, type MemberShadow } from './shadow.ts';

const isLater = (one: LogShadow, other: LogShadow): boolean =>
  one.lastTerm === other.lastTerm ? one.lastIndex > other.lastIndex : one.lastTerm > other.lastTerm;

export function keepFormer(shadow: MemberShadow): void {
  // If a later log was saved when the disk was lost or damaged earlier, keep that log.
  if (shadow.former !== null && isLater(shadow.former, shadow.durable)) return;
  shadow.former = new LogShadow();
  shadow.former.copyFrom(shadow.durable);
}

export function makeDurable(shadow: MemberShadow, persist: Persist): void {
  const { hardState } = persist;
  shadow.durable.absorb(persist);
  shadow.durableTerm = hardState.term;
  shadow.durableVote = hardState.votedFor;
  if (hardState.votedFor !== 0) shadow.votes.set(hardState.term, hardState.votedFor);

  const { former, durable } = shadow;
  const isRestored = shadow.forgotten > 0 && holdsForgotten(shadow);
  if (persist.repairUntil === 0 || isRestored) shadow.repairUntil = 0;
  if (persist.repairUntil !== undefined || isRestored) shadow.forgotten = 0;

  if (former === null || shadow.wiped || isLater(former, durable)) return;
  if (durable.lastIndex >= former.lastIndex) shadow.former = null;
}

/** A log of an older term may be longer than the one that was lost, and still lack its entries. */
function holdsForgotten({ durable, forgotten, forgottenTerm }: MemberShadow): boolean {
  return durable.lastIndex >= forgotten && durable.lastTerm >= forgottenTerm;
}

/** Takes the recovered state as the durable one, at the first boot or with a new disk. */
export function adopt(shadow: MemberShadow, recovered: RecoveredMember): void {
  const { hardState } = recovered.core;
  shadow.durableTerm = hardState.term;
  shadow.durableVote = hardState.votedFor;
  if (!shadow.hasAmnesia && hardState.votedFor !== 0) {
    shadow.votes.set(hardState.term, hardState.votedFor);
  }
  loadLog(shadow.durable, recovered);
}

/**
 * Checks a restart. The recovered state must equal the durable state plus those in-flight writes
 * that survived the crash. Durable entries may be missing only if recovery reports a repair
 * (`repairUntil`) that covers all of them. The old log is then kept as `former`. The check is
 * skipped after a rollback of the whole disk, which recovery cannot detect.
 */
export function reconcile(shadow: MemberShadow, recovered: RecoveredMember): void {
  if (shadow.forgotten > 0) {
    keepFormer(shadow);
    adopt(shadow, recovered);
    // An in-flight write may have survived the crash and restored the entries that were lost in the
    // rollback.
    if (holdsForgotten(shadow)) shadow.forgotten = 0;
    return;
  }

  if (shadow.view.metDamage) rewind(shadow);
  const { hardState } = recovered.core;
  const { durableTerm, durableVote } = shadow;
  const { lastIndex, lastTerm } = shadow.durable;
  shadow.kept = 0;
  for (const persist of shadow.pending) {
    if (isFound(shadow, recovered)) break;
    makeDurable(shadow, persist);
    shadow.kept += 1;
  }

  shadow.lost = shadow.pending.length - shadow.kept;
  if (isFound(shadow, recovered)) {
    if (isRecovered(shadow, recovered)) return;
    keepFormer(shadow);
    loadLog(shadow.durable, recovered);
    return;
  }

  if (isDamageUndone(shadow, recovered)) {
    loadLog(shadow.durable, recovered);
    shadow.former = null;
    return;
  }

  const isWritten =
    (hardState.term === durableTerm && hardState.votedFor === durableVote) ||
    shadow.pending.some((persist) => isSameHardState(persist.hardState, hardState));
  if (!isWritten) {
    throw new Violation(
      'S10',
      msg`${shadow} restarted with term ${ref.term(hardState.term)} and its vote for ${ref.member(hardState.votedFor)}, but term ${ref.term(durableTerm)} with its vote for ${ref.member(durableVote)} was durable before`,
    );
  }

  const { index, term } = lastOf(recovered);
  const { repairUntil } = recovered.core;
  const damage =
    repairUntil === 0
      ? 'without reporting damage'
      : msg`and reported lost entries only up to index ${ref.index(repairUntil)}`;
  throw new Violation(
    'S11',
    msg`${shadow} restarted with a log that ends at ${ref.entry(index, term)} ${damage}, but before the restart its log was durable up to ${ref.entry(lastIndex, lastTerm)}${shadow.repairUntil > repairUntil ? msg` and it still had to restore lost entries up to index ${ref.index(shadow.repairUntil)}` : ''}`,
  );
}

/**
 * Treats durable writes as in progress again if the member had not been told that they completed.
 * Disk damage may remove such a write without recovery noticing. The store keeps a marker of its
 * last write, but has not yet advanced the marker to this one, so the damage looks like a torn
 * write. Losing the write is safe, because no message relied on it.
 */
function rewind(shadow: MemberShadow): void {
  const { unheard, told, toldTerm, votes } = shadow;
  if (unheard.length === 0) return;
  keepFormer(shadow);
  shadow.durable.copyFrom(told);
  shadow.durableTerm = toldTerm;
  shadow.durableVote = shadow.toldVote;
  for (const { hardState } of unheard) votes.delete(hardState.term);
  if (shadow.toldVote !== 0) votes.set(toldTerm, shadow.toldVote);
  shadow.pending.unshift(...unheard);
}

function lastOf(recovered: RecoveredMember): { readonly index: Index; readonly term: Term } {
  const { entries, snapshot } = recovered.core;
  const index = snapshot?.lastIncludedIndex ?? 0;
  const last = entries[entries.length - 1];
  if (last !== undefined && last.index > index) return last;
  return { index, term: snapshot?.lastIncludedTerm ?? 0 };
}

function isSameHardState(one: HardState, other: HardState): boolean {
  return one.term === other.term && one.votedFor === other.votedFor;
}

/**
 * Whether the member has recovered everything that was durable. Its term and vote must match. Its
 * log must either be complete, or be marked for repair up to at least the last durable index. In
 * the second case, the log does not show which in-flight writes survived the crash. The caller then
 * assumes that only the writes needed to explain the term and vote survived.
 */
function isFound(shadow: MemberShadow, recovered: RecoveredMember): boolean {
  const { hardState, repairUntil } = recovered.core;
  if (hardState.term !== shadow.durableTerm || hardState.votedFor !== shadow.durableVote) {
    return false;
  }
  if (repairUntil < shadow.repairUntil) return false;
  if (repairUntil > 0 && repairUntil >= shadow.durable.lastIndex) return true;
  return isRecovered(shadow, recovered);
}

/**
 * Whether a damaged log was replaced by an intact copy from before the damage. The member has
 * acknowledged nothing during its repair, so that copy holds every entry that it must keep.
 */
function isDamageUndone(shadow: MemberShadow, recovered: RecoveredMember): boolean {
  const { former, repairUntil, durableTerm: term, durableVote: votedFor } = shadow;
  if (former === null || repairUntil === 0 || !shadow.view.metDamage) return false;
  const last = lastOf(recovered);
  const isWhole = last.index === former.lastIndex && last.term === former.lastTerm;
  return isWhole && isSameHardState(recovered.core.hardState, { term, votedFor });
}

function isRecovered(shadow: MemberShadow, recovered: RecoveredMember): boolean {
  const last = lastOf(recovered);
  return last.index === shadow.durable.lastIndex && last.term === shadow.durable.lastTerm;
}

/**
 * Loads a recovered log. Entries that the snapshot covers, kept for slow followers, are skipped.
 */
export function loadLog(log: LogShadow, recovered: RecoveredMember): void {
  const { entries, snapshot } = recovered.core;
  log.reset(snapshot?.lastIncludedIndex ?? 0, snapshot?.lastIncludedTerm ?? 0);
  for (const entry of entries) if (entry.index > log.base) log.write(entry.index, entry.term);
}
