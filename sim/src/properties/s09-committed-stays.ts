/**
 * S9, committed entries stay: no member ever drops or overwrites a committed entry, neither because
 * of a conflict (5.3) nor by installing a snapshot (Figure 13: matching entries after the snapshot
 * are retained), and snapshots contain only committed entries.
 *
 * Rewriting an entry with itself in the same write is allowed, since nothing is lost. So is
 * dropping an entry of whose commit the member cannot know: if it has heard nothing of the term in
 * which the entry was committed, it was not counted for it, and may still obey a leader of an older
 * term that lacks the entry, as S4 allows. Counted: truncations and installations of snapshots at
 * members that hold committed entries.
 */

import type { Index, Persist } from 'seedraft/core';
import { msg, ref } from '../violations/text.ts';
import { type Hooks, Rule, type RuleDefinition, type Step } from './rule.ts';
import { firstLost } from './shadow.ts';

export class CommittedStays extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S9',
    name: 'Committed entries stay',
    definition:
      'A member never drops an entry it holds that was committed in a term up to its own, by truncation or by a snapshot, and a snapshot stands for committed entries only.',
    antecedent: 'truncations and snapshot installations after something was committed',
    catches: ['M10', 'M15'],
  };

  onPersist(step: Step, persist: Persist): void {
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
    const lost = this.#firstVouchedFor(step, firstLost(claimed, persist));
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
   * The first index from `from` on of whose commit the member knows, or for which it may have been
   * counted.
   */
  #firstVouchedFor({ shadow, term }: Step, from: Index): Index {
    const { commitTerms, committed } = this.ledger;
    let index = from;
    while (index > shadow.commit && index <= committed && commitTerms[index]! > term) {
      index += 1;
    }
    return index;
  }

  #checkSnapshot(step: Step, persist: Persist): void {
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
