/**
 * S14, configuration safety (dissertation ch. 4): a leader has one uncommitted configuration change
 * at a time; every quorum of a configuration shares a member with every quorum of the previous one
 * in the same log; a leader changes single voters only after it has committed an entry of its own
 * term (the correction of 2015); and a member uses the latest configuration in its log, as its
 * entry says it.
 *
 * Together these ensure that two configurations can never decide independently, even if the change
 * is truncated. Counted: configuration entries appended by a leader that change the voters.
 */

import type {
  Entry,
  Index,
  MemberId,
  Persist,
  Raft,
  Term,
} from '../../../packages/core/src/index.ts';
import type { Text } from '../violations/text.ts';
import { msg, ref } from '../violations/text.ts';
import { incomingVoters, isSameConfiguration, quorumsIntersect, sameVoters } from './quorum.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { ConfigurationAt, MemberShadow } from './shadow.ts';

export class ConfigurationSafety extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S14',
    name: 'Configuration safety',
    definition:
      "At most one change is uncommitted, and its quorums overlap those of its predecessor. A single-server change follows a commit in the leader's term. The latest configuration in the log is in force. Only an operator promotes a demoted member.",
    antecedent: 'configuration entries appended by a leader that change who votes',
    catches: ['M19', 'M20', 'M21', 'HALF-FORGOTTEN', 'CHANGE-SURVIVES', 'CONFIGURATION-KEPT'],
  };
  readonly steps = ['persist'] as const;

  onPersist(step: CoreStep, persist: Persist): void {
    if (step.role !== 'leader') return;
    const { entries } = persist;
    let previous = step.shadow.configurations.latest;
    for (let i = 0; i < entries.length; i += 1) {
      const entry = entries[i]!;
      if (entry.configuration === null) continue;
      if (previous !== undefined) this.#checkChange(step, previous, entry);
      previous = { index: entry.index, term: entry.term, configuration: entry.configuration };
    }
  }

  onBoot(shadow: MemberShadow): void {
    const { raft } = shadow.view;
    if (raft !== null && !shadow.hasAmnesia) this.#checkInForce(shadow, raft);
  }

  onStep({ shadow, raft, effects }: CoreStep): void {
    if (effects.persist !== null) this.#checkInForce(shadow, raft);
  }

  #checkInForce(shadow: MemberShadow, { configuration, configurationIndex }: Raft): void {
    const { latest } = shadow.configurations;
    if (latest === undefined) return;
    if (latest.index !== configurationIndex) {
      throw this.violation(
        msg`${shadow} acts under the configuration of index ${ref.index(configurationIndex)}, but the latest configuration in its log is at ${latest.index}`,
      );
    }
    if (isSameConfiguration(configuration, latest.configuration)) return;
    throw this.violation(
      msg`${shadow} believes that the configuration at ${latest.index} is ${ref.configuration(configuration)}, but it is ${ref.configuration(latest.configuration)}`,
    );
  }

  #checkChange(step: CoreStep, previous: ConfigurationAt, entry: Entry): void {
    const { shadow, term, commit } = step;
    const next = entry.configuration!;
    const leader = { id: shadow.id, term, commit, commitTerm: shadow.claimed.termAt(commit) };
    if (previous.index <= commit && !sameVoters(previous.configuration, next)) this.checks += 1;
    this.failIf(unsafeChange(leader, previous, entry));

    if (step.message.type === 'ChangeMembership') return;
    const promoted = previous.configuration.members.find(
      ({ id, demoted }) => demoted && incomingVoters(next).includes(id),
    );
    if (promoted === undefined) return;

    throw this.violation(
      msg`${appends(leader, entry)}, which promotes ${ref.member(promoted.id)}, although it was demoted permanently`,
    );
  }
}

interface Leader {
  readonly id: MemberId;
  readonly term: Term;
  readonly commit: Index;
  /** The term of the entry at `commit`. */
  readonly commitTerm: Term;
}

/** Describes why `entry` must not follow `previous`, or returns null. Shared with explore/. */
export function unsafeChange(
  leader: Leader,
  previous: Omit<ConfigurationAt, 'term'>,
  entry: Entry,
): Text | null {
  const { term, commit, commitTerm } = leader;
  const next = entry.configuration!;
  if (previous.index > commit) {
    return msg`${appends(leader, entry)} while the configuration at ${previous.index} is uncommitted (commitIndex ${commit})`;
  }

  if (sameVoters(previous.configuration, next)) return null;
  if (!quorumsIntersect(previous.configuration, next)) {
    return msg`${appends(leader, entry)}, ${ref.configuration(next)}, whose quorums do not all overlap those of the previous configuration at ${previous.index}, ${ref.configuration(previous.configuration)}`;
  }

  const isSingle = previous.configuration.outgoing === null && next.outgoing === null;
  if (!isSingle || commitTerm === term || commit >= entry.index) return null;
  return msg`${appends(leader, entry)}, a single-server change, before it committed an entry of its own term (commitIndex ${commit}, of term ${ref.term(commitTerm)})`;
}

function appends({ id, term }: Leader, entry: Entry): Text {
  return msg`${ref.member(id)}, leader of term ${ref.term(term)}, appends configuration ${ref.entry(entry.index, entry.term)}`;
}
