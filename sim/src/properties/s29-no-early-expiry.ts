/**
 * S29, nothing expires early. A key, lock or session expires when cluster time has advanced by its
 * ttl, so between any two committed entries cluster time must not advance further than true time,
 * apart from the drift bound. Clocks are read in whole milliseconds, which adds one for each term.
 * Counted: entries that follow one of another leader, or that a follower forwarded.
 */

import type { Entry, Index, Persist, Term } from '../../../packages/core/src/index.ts';
import type { MemberView } from '../plan/observer.ts';
import { msg, ref } from '../violations/text.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition, seconds } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

/** A committed entry. */
interface Reading {
  readonly index: Index;
  readonly term: Term;
  /** When its leader appended it, in microseconds of true time. */
  readonly at: number;
  readonly clusterTime: number;
}

/** Two readings of a clock in whole milliseconds may differ by this much too much. */
const ROUNDING = 1.01;

export class NoEarlyExpiry extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S29',
    name: 'Nothing expires early',
    definition:
      'Between the appends of any two committed entries, cluster time advances no further than true time, apart from the drift bound and a millisecond for each term.',
    antecedent: 'forwarded commands, and entries that follow one of an earlier term',
    catches: ['FOLLOWER-TIME', 'APPLIED-TIME', 'ESTIMATE-AHEAD'],
  };
  #applied: Index = 0;
  #term: Term = 0;
  /** The entry after which cluster time has gained the most on true time. */
  #strictest: Reading | null = null;

  onPersist({ message }: CoreStep, _persist: Persist): void {
    if (message.type === 'Receive' && message.rpc.type === 'ForwardProposal') this.checks += 1;
  }

  onApply({ view, role, term: own }: MemberShadow, { index, term, kind }: Entry): void {
    if (index <= this.#applied) return;
    this.#applied = index;
    const appended = this.ledger.find(index, term);
    if (kind !== 'command' || appended === null || view.replica === null) return;
    if (!this.ledger.clocksKeepBound) return;

    if (this.#term !== 0 && term !== this.#term) this.checks += 1;
    this.#term = term;

    const reading = { index, term, at: appended.at, clusterTime: view.replica.clusterTime };
    const before = this.#strictest;
    const gain = before === null ? 0 : this.#gain(before, reading);
    if (before === null || gain <= 0) this.#strictest = reading;
    else if (gain > ROUNDING) throw this.#early(before, reading);
    if (role === 'leader' && own === term) this.#checkEstimate(view, reading);
  }

  /** `TTL` counts down by this estimate, so it is bound as an entry that is appended now would be. */
  #checkEstimate(leader: MemberView, applied: Reading): void {
    const clusterTime = leader.replica!.clusterTimeAt(leader.clock());
    const gain = this.#gain(this.#strictest!, { ...applied, at: this.ledger.now, clusterTime });
    if (gain <= ROUNDING) return;
    throw this.violation(
      msg`after applying index ${ref.index(applied.index)}, ${leader} estimates the cluster time ${Math.floor(gain)} ms later than it can be: a ttl is shown too short`,
    );
  }

  /** Milliseconds by which cluster time advanced further than clocks can have. */
  #gain(from: Reading, to: Reading): number {
    const fastest = 1 + this.ledger.config.clockDriftBound;
    const allowed = (fastest * (to.at - from.at)) / 1000 + (to.term - from.term);
    return to.clusterTime - from.clusterTime - allowed;
  }

  #early(from: Reading, to: Reading): Error {
    const advance = to.clusterTime - from.clusterTime;
    return this.violation(
      msg`cluster time advances by ${advance} ms from index ${ref.index(from.index)} to index ${ref.index(to.index)}, which were appended ${seconds(to.at - from.at)} apart: a ttl that began at the first of these entries ends too early`,
    );
  }
}
