/**
 * S2, Leader Append-Only (Figure 3): a leader never overwrites or deletes entries in its own log;
 * it only appends new ones.
 *
 * Followers copy the leader's log, so a leader that rewrites its own would create two different
 * logs with the same term. New entries must have the leader's own term, since those of earlier
 * terms may have been created by others. Counted: writes of entries by a member that led before and
 * after the step.
 */

import type { Persist } from '../../../packages/core/src/index.ts';
import { msg, ref } from '../violations/text.ts';
import { describeEntries } from './ledger.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';

export class LeaderAppendOnly extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S2',
    name: 'Leader Append-Only',
    definition:
      'A leader never overwrites or deletes entries in its log, and appends only entries of its own term.',
    antecedent: 'writes of entries by a leader',
    catches: [],
  };

  onPersist(step: CoreStep, persist: Persist): void {
    const { shadow, role, term } = step;
    if (role !== 'leader') return;
    const led = shadow.role === 'leader' && shadow.term === term;
    const { snapshot, truncateFrom, entries } = persist;
    const last = shadow.claimed.lastIndex;
    if (led && (snapshot !== null || (truncateFrom > 0 && truncateFrom <= last))) {
      const from = snapshot === null ? truncateFrom : snapshot.lastIncludedIndex;
      throw this.violation(
        msg`${shadow}, leader of term ${ref.term(term)}, replaces its own log from index ${ref.index(from)}; that log ended at ${last}`,
      );
    }

    const first = entries[0];
    if (first === undefined) return;
    this.checks += 1;
    if (first.index !== last + 1 || first.term !== term) {
      throw this.violation(
        msg`${shadow}, leader of term ${ref.term(term)}, writes ${describeEntries(entries)} into a log that ended at ${last}`,
      );
    }
  }
}
