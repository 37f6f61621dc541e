/**
 * S3, Log Matching (Figure 3): if two logs contain an entry with the same index and term, they are
 * identical up to that index.
 *
 * A map stores for each (index, term) the entry that was first appended there and the term of its
 * predecessor. Every later copy must be the same entry with the same predecessor, and by induction
 * everything before it is the same too. Entries that a disk returns after a restart are checked as
 * well, which reveals damage that the storage did not report. Counted: entries that another member
 * had appended before.
 */

import type { Entry, Persist, Term } from '../../../packages/core/src/index.ts';
import type { RecoveredMember } from '../../../packages/replica/src/index.ts';
import { hasSameBytes } from '../values/equality.ts';
import { msg, ref } from '../violations/text.ts';
import type { Recorded } from './ledger.ts';
import { isSameConfiguration } from './quorum.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

export class LogMatching extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S3',
    name: 'Log Matching',
    definition:
      'If two logs contain an entry with the same index and term, they are identical up to that index.',
    antecedent: 'entries appended that another member had appended before',
    catches: ['M3', 'M9', 'M30', 'PREVIOUS', 'STORE'],
  };

  onPersist(step: CoreStep, persist: Persist): void {
    const { entries, snapshot } = persist;
    const first = entries[0];
    if (first === undefined) return;
    const { shadow } = step;
    let prevTerm =
      snapshot !== null && snapshot.lastIncludedIndex === first.index - 1
        ? snapshot.lastIncludedTerm
        : shadow.claimed.termAt(first.index - 1);
    for (let i = 0; i < entries.length; i += 1) {
      const entry = entries[i]!;
      const recorded = this.ledger.find(entry.index, entry.term);
      if (recorded !== null) this.#compare(shadow, recorded, entry, prevTerm);
      prevTerm = entry.term;
    }
  }

  onBoot(shadow: MemberShadow, recovered: RecoveredMember): void {
    for (const entry of recovered.core.entries) {
      const recorded = this.ledger.find(entry.index, entry.term);
      if (recorded === null || isSame(recorded.entry, entry)) continue;
      throw this.violation(
        msg`${shadow} restarted with an entry at ${ref.entry(entry.index, entry.term)} that differs from the one ${ref.member(recorded.by)} appended there`,
      );
    }
  }

  #compare(shadow: MemberShadow, recorded: Recorded, entry: Entry, prevTerm: Term): void {
    if (recorded.by !== shadow.id) this.checks += 1;
    const isSameEntry = isSame(recorded.entry, entry);
    // A term of -1 is unknown, because the entry is covered by a snapshot.
    const isAfterSame = prevTerm < 0 || recorded.prevTerm < 0 || prevTerm === recorded.prevTerm;
    if (isSameEntry && isAfterSame) return;

    const where = ref.entry(entry.index, entry.term);
    const other = ref.member(recorded.by);
    throw this.violation(
      isSameEntry
        ? msg`${shadow} appends ${where} after an entry of term ${ref.term(prevTerm)}, but in the log of ${other} that entry follows an entry of term ${ref.term(recorded.prevTerm)}`
        : msg`${shadow} appends an entry at ${where} that differs from the one ${other} appended there`,
    );
  }
}

/** Whether two entries with the same index and term are the same. */
export function isSame(one: Entry, other: Entry): boolean {
  if (one === other) return true;
  if (one.kind !== other.kind || one.checksum !== other.checksum) return false;
  if (one.configuration !== null || other.configuration !== null) {
    return isSameConfiguration(one.configuration, other.configuration);
  }
  return one.data === other.data || hasSameBytes(one.data, other.data);
}
