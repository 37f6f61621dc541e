/**
 * S17, reads wait for their index (dissertation 6.4): a member that serves a read has applied at
 * least the read index that it received, and that index is committed.
 *
 * The leader proves which index is sufficient; a follower or learner that answers sooner returns an
 * old state in spite of the proof. Counted: linearizable reads served by a member that is not the
 * leader.
 */

import type { Index } from 'seedraft/core';
import type { ReadMode } from 'seedraft/replica';
import type { ClientOperation } from '../plan/observer.ts';
import { msg, ref } from '../violations/text.ts';
import { type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

export class FollowerReads extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S17',
    name: 'Reads wait for their index',
    definition:
      'A member serves a read only once it has applied the read index, and a read index is committed.',
    antecedent: 'linearizable reads served by followers and learners',
    catches: ['FOLLOWER-READ'],
  };

  onRead(
    shadow: MemberShadow,
    _operation: ClientOperation | null,
    mode: ReadMode,
    readIndex: Index,
    appliedIndex: Index,
  ): void {
    if (mode === 'stale') return;
    if (shadow.role !== 'leader') this.checks += 1;
    if (appliedIndex < readIndex) {
      throw this.violation(
        msg`${shadow} served a ${mode} read having applied only ${ref.index(appliedIndex)} of read index ${ref.index(readIndex)}`,
      );
    }
    if (readIndex > this.ledger.committed) {
      throw this.violation(
        msg`${shadow} served a ${mode} read at read index ${ref.index(readIndex)}, but only ${ref.index(this.ledger.committed)} is committed`,
      );
    }
  }
}
