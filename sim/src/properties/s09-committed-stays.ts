/**
 * S9, committed entries stay: no member drops or overwrites a committed entry, whether for a
 * conflict (5.3) or for a snapshot (Figure 13), and snapshots contain only committed entries.
 *
 * Two cases are allowed. Rewriting an entry with itself loses nothing. And a member that has not
 * reached the term in which an entry was committed was not counted for it, so it may still obey an
 * older leader that lacks the entry. Counted: truncations and snapshot installations at members
 * that hold committed entries.
 */

import type { Index, Persist } from '../../../packages/core/src/index.ts';
import { msg, ref } from '../violations/text.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import { firstLost } from './shadow.ts';

export class CommittedStays extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S9',
    name: 'Committed entries stay',
    definition:
      'A member never drops an entry that was committed in its term or an earlier one, and a snapshot covers only committed entries.',
    antecedent: 'truncations and snapshot installations after something was committed',
    catches: ['M10', 'M15'],
  };

  onPersist(step: CoreStep, persist: Persist): void {
    const { shadow } = step;
    const { claimed } = shadow;
    const { snapshot, entries } = persist;
    const first = entries[0];
    if (snapshot === null && persist.truncateFrom === 0) {
      if (first === undefined || first.index > claimed.lastIndex) return;
    }

    const { canonical, committed } = this.ledger;
    if (committed > 0) this.checks += 1;
    if (snapshot !== null) this.#checkSnapshot(step, persist);
    const lost = this.#firstProtected(step, firstLost(claimed, persist));
    const expected = canonical[lost];
    if (lost > committed || expected === null || expected === undefined) return;
    if (claimed.termAt(lost) !== expected.entry.term) return;

    const how =
      snapshot === null
        ? msg`truncates its log from index ${ref.index(lost)}`
        : msg`installs a snapshot up to ${ref.index(snapshot.lastIncludedIndex)} and drops what follows`;
    throw this.violation(
      msg`${shadow} ${how}, although its entry ${ref.entry(lost, expected.entry.term)} is committed (the cluster has committed up to ${ref.index(committed)})`,
    );
  }

  /**
   * Returns the first index from `from` on that the member knows to be committed, or may have been
   * counted for.
   */
  #firstProtected({ shadow, term }: CoreStep, from: Index): Index {
    const { commitTerms, committed } = this.ledger;
    let index = from;
    while (index > shadow.commit && index <= committed && commitTerms[index]! > term) {
      index += 1;
    }
    return index;
  }

  #checkSnapshot(step: CoreStep, persist: Persist): void {
    const { snapshot } = persist;
    if (snapshot === null) return;
    const { lastIncludedIndex, lastIncludedTerm } = snapshot;
    const expected = this.ledger.canonical[lastIncludedIndex];
    if (expected === null || expected?.entry.term === lastIncludedTerm) return;

    const committed =
      expected === undefined
        ? msg`only ${ref.index(this.ledger.committed)} is committed`
        : msg`${ref.entry(lastIncludedIndex, expected.entry.term)} is what was committed there`;
    throw this.violation(
      msg`${step.shadow} installs a snapshot up to ${ref.entry(lastIncludedIndex, lastIncludedTerm)}, but ${committed}`,
    );
  }
}
