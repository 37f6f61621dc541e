import { msg, ref } from '../violations/text.ts';
import { allVoters, countVoters } from './quorum.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';

export class CommitIsDurable extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S6',
    name: 'Commit is durable on a quorum',
    definition:
      "When an entry first commits, it is durable on a quorum of the leader's latest configuration (both halves if joint).",
    antecedent: 'first commits in a configuration of more than one voter',
    catches: ['M6', 'M7', 'M8', 'M12', 'M13', 'M21', 'M13-ACK'],
  };

  onCommit(step: CoreStep): void {
    const ledger = this.ledger;
    const { committing } = ledger;
    if (committing === null) return;
    const { shadow, term, commit } = step;
    const { configuration, from, holds } = committing;
    if (countVoters(configuration) > 1) this.checks += 1;

    const entryTerm = shadow.claimed.termAt(commit);
    for (let index = from; index <= commit; index += 1) {
      if (shadow.claimed.termAt(index) >= 0 || index <= shadow.claimed.base) continue;
      throw this.violation(
        msg`${shadow}, leader of term ${ref.term(term)}, commits up to ${ref.index(commit)} but has no entry at ${index}; its log ends at ${shadow.claimed.lastIndex}`,
      );
    }

    if (committing.durableOnQuorum) return;
    if (ledger.strangersCounted(committing).length > 0) return;
    throw this.violation(
      msg`${shadow}, leader of term ${ref.term(term)}, commits ${ref.entry(commit, entryTerm)}, which is durable on ${ref.members(allVoters(configuration).filter(holds))} only, which is not a quorum of ${ref.configuration(configuration)}${ledger.describeUntrue(committing)}`,
    );
  }
}
