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
import type { Entry, Persist, Raft } from 'seedraft/core';
import { incomingVoters, isSameConfiguration, quorumsIntersect, sameVoters } from './quorum.ts';
import { type Hooks, Rule, type RuleDefinition, type Step } from './rule.ts';
import type { ConfigurationAt, MemberShadow } from './shadow.ts';

export class ConfigurationSafety extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S14',
    name: 'Configuration safety',
    definition:
      'One uncommitted configuration change at a time, each configuration overlaps its predecessor in every quorum, single-server changes come after a commit in the own term, the latest configuration in the log is in force, and only an operator promotes a member that was demoted for good.',
    antecedent: 'configuration entries appended by a leader that change who votes',
    catches: ['M19', 'M20', 'M21', 'HALF-FORGOTTEN'],
  };

  onPersist(step: Step, persist: Persist): void {
    if (step.role !== 'leader') return;
    const { entries } = persist;
    let previous = step.shadow.configurations.latest;
    for (let i = 0; i < entries.length; i += 1) {
      const entry = entries[i]!;
      if (entry.configuration === null) continue;
      if (previous !== undefined) this.#judge(step, previous, entry);
      previous = { index: entry.index, term: entry.term, configuration: entry.configuration };
    }
  }

  onBoot(shadow: MemberShadow): void {
    const { raft } = shadow.view;
    if (raft !== null && !shadow.hasAmnesia) this.#checkInForce(shadow, raft);
  }

  onStep({ shadow, raft, effects }: Step): void {
    if (effects.persist !== null) this.#checkInForce(shadow, raft);
  }

  #checkInForce(shadow: MemberShadow, { configuration, configurationIndex }: Raft): void {
    const { latest } = shadow.configurations;
    if (latest === undefined) return;
    if (latest.index !== configurationIndex) {
      throw this.violation(
        `${shadow.name} acts under the configuration of index ${configurationIndex}, but the latest in its log is at ${latest.index}`,
      );
    }
    if (isSameConfiguration(configuration, latest.configuration)) return;
    const { ledger } = this;
    throw this.violation(
      `${shadow.name} takes the configuration at ${latest.index} for ${ledger.describe(configuration)}, but it is ${ledger.describe(latest.configuration)}`,
    );
  }

  #judge(step: Step, previous: ConfigurationAt, entry: Entry): void {
    const { shadow, term, commit } = step;
    const ledger = this.ledger;
    const next = entry.configuration;
    if (next === null) return;
    const who = `${shadow.name}, leader of term ${term}, appends configuration ${entry.index}@${entry.term}`;
    if (previous.index > commit) {
      throw this.violation(
        `${who} while the one at ${previous.index} is uncommitted (commitIndex ${commit})`,
      );
    }
    if (sameVoters(previous.configuration, next)) return;
    this.checks += 1;
    const promoted = previous.configuration.members.find(
      ({ id, demoted }) => demoted && incomingVoters(next).includes(id),
    );
    if (promoted !== undefined && step.message.type !== 'ChangeMembership') {
      throw this.violation(
        `${who}, which promotes ${promoted.name}, although it was demoted for good`,
      );
    }
    if (!quorumsIntersect(previous.configuration, next)) {
      throw this.violation(
        `${who}, ${ledger.describe(next)}, which can decide without any member of a quorum of its predecessor at ${previous.index}, ${ledger.describe(previous.configuration)}`,
      );
    }
    const single = previous.configuration.outgoing === null && next.outgoing === null;
    if (!single || shadow.claimed.termAt(commit) === term || commit >= entry.index) return;
    throw this.violation(
      `${who}, a single-server change, before it committed an entry of its own term (commitIndex ${commit}, of term ${shadow.claimed.termAt(commit)})`,
    );
  }
}
