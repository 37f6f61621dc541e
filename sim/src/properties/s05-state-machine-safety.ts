/**
 * S5, State Machine Safety (Figure 3): if a member has applied an entry at an index, no other
 * member ever applies a different one there.
 *
 * Entries that any member considers committed, or applies, are compared with the list of committed
 * entries, which only first commits of leaders extend. So a follower that commits too far is caught
 * before it applies. Counted: entries applied at an index that another member had applied before.
 */

import type { Entry } from '../../../packages/core/src/index.ts';
import { msg, ref } from '../violations/text.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import { isSame } from './s03-log-matching.ts';
import type { MemberShadow } from './shadow.ts';

export class StateMachineSafety extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S5',
    name: 'State Machine Safety',
    definition:
      'If a member has applied an entry at an index, no member ever applies a different entry at that index.',
    antecedent: 'entries applied at an index that another member had applied before',
    catches: ['M5', 'M9', 'M11', 'M13', 'OLD-ROWS'],
  };

  onCommit(step: CoreStep): void {
    const { shadow, commit } = step;
    const { canonical, committed, committing } = this.ledger;
    if (committing === null && commit > committed) {
      throw this.violation(
        msg`${shadow} takes index ${ref.index(commit)} as committed, but no leader has committed beyond ${ref.index(committed)}`,
      );
    }

    const { claimed } = shadow;
    const to = Math.min(commit, committed);
    for (let index = Math.max(shadow.commit, claimed.base) + 1; index <= to; index += 1) {
      const expected = canonical[index];
      const term = claimed.termAt(index);
      if (expected === null || expected === undefined || expected.entry.term === term) continue;
      const found = term < 0 ? 'no entry' : msg`an entry of term ${ref.term(term)}`;
      throw this.violation(
        msg`${shadow} takes index ${ref.index(index)} as committed while its log has ${found} there, but the entry committed there is of term ${ref.term(expected.entry.term)}`,
      );
    }
  }

  onApply(shadow: MemberShadow, entry: Entry): void {
    const { canonical, digests } = this.ledger;
    const earlier = digests[entry.index];
    if (earlier !== undefined && earlier.by !== shadow.id) this.checks += 1;
    const expected = canonical[entry.index];
    if (expected === null) return;
    if (expected === undefined) {
      throw this.violation(
        msg`${shadow} applied ${ref.entry(entry.index, entry.term)}, which no leader has committed`,
      );
    }
    if (expected.entry.term === entry.term && isSame(expected.entry, entry)) return;

    throw this.violation(
      msg`${shadow} applied ${ref.entry(entry.index, entry.term)}, but the entry committed at that index is ${ref.entry(entry.index, expected.entry.term)}, appended by ${ref.member(expected.by)}`,
    );
  }
}
