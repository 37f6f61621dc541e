import { msg, ref } from '../violations/text.ts';
import { isQuorum } from './quorum.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition, seconds } from './rule.ts';

export class ElectionSafety extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S1',
    name: 'Election Safety',
    definition:
      'At most one leader is elected in a term, and it holds the durable votes of a quorum of its latest configuration.',
    antecedent: 'elections won after another member had already led',
    catches: ['M1', 'M2', 'M3', 'M6', 'M21', 'M13', 'M32-UNBOUND'],
  };

  onTransition(step: CoreStep): void {
    const { shadow, role, term } = step;
    if (role !== 'leader' || (shadow.role === 'leader' && shadow.term === term)) return;
    const ledger = this.ledger;
    const earlier = ledger.leaders.get(term);
    if (earlier !== undefined) {
      const who = earlier.leader === shadow.id ? 'it' : ref.member(earlier.leader);
      throw this.violation(
        msg`${shadow} became leader of term ${ref.term(term)}, but ${who} already became leader of term ${ref.term(term)} at ${seconds(earlier.at)}`,
      );
    }

    if (ledger.leaders.size > 0) this.checks += 1;
    const election = ledger.electionOf(shadow, term);
    const { configuration, holds } = election;
    if (isQuorum(configuration, holds) || ledger.strangersCounted(election).length > 0) return;

    const votes = ledger.shadows.filter((voter) => holds(voter.id)).map((voter) => voter.id);
    throw this.violation(
      msg`${shadow} became leader of term ${ref.term(term)} with the durable votes of ${ref.members(votes)} only, which is not a quorum of ${ref.configuration(configuration)}${ledger.describeUntrue(election)}`,
    );
  }
}
