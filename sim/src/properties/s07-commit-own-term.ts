import type { Index, MemberId, Term } from '../../../packages/core/src/index.ts';
import type { Text } from '../violations/text.ts';
import { msg, ref } from '../violations/text.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';

export class CommitOwnTerm extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S7',
    name: 'Leaders commit only their own term',
    definition:
      'A leader advances commitIndex only to an entry of its own current term; earlier entries commit with it.',
    antecedent: 'commits by a leader while entries of earlier terms were waiting',
    catches: ['M5'],
  };

  onCommit(step: CoreStep): void {
    const { shadow, term, commit } = step;
    if (shadow.role !== 'leader' || shadow.term !== term) return;
    const { claimed } = shadow;
    if (claimed.termAt(shadow.commit + 1) < term) this.checks += 1;
    this.failIf(commitsOlderTerm(shadow, commit, claimed.termAt(commit)));
  }
}

/** Describes a commit of an entry of another term; `leader` is the state before the commit. */
export function commitsOlderTerm(
  leader: { readonly id: MemberId; readonly term: Term; readonly commit: Index },
  commit: Index,
  entryTerm: Term,
): Text | null {
  if (entryTerm === leader.term) return null;
  return msg`${ref.member(leader.id)}, leader of term ${ref.term(leader.term)}, advances commitIndex from ${leader.commit} to ${ref.index(commit)}, an entry of term ${ref.term(entryTerm)}`;
}
