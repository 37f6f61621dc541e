/**
 * S17, reads wait for their index (dissertation 6.4): a member that serves a read has applied at
 * least the read index that it received, and that index is committed. It is also no lower
 * than what was committed when the read arrived, as the answer to an earlier request may be.
 *
 * The leader proves which index is sufficient; a follower or learner that answers sooner returns an
 * old state in spite of the proof. Counted: linearizable reads served by a member that is not the
 * leader.
 */

import type { Index, Raft } from '../../../packages/core/src/index.ts';
import type { ReadMode } from '../../../packages/replica/src/index.ts';
import type { ClientOperation } from '../plan/observer.ts';
import { msg, ref } from '../violations/text.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

export class FollowerReads extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S17',
    name: 'Reads wait for their index',
    definition:
      'A member serves a read only once it has applied the read index, and a read index is committed and covers all that was committed when the read arrived.',
    antecedent: 'linearizable reads served by followers and learners',
    catches: ['FOLLOWER-READ', 'READ-RETRIED', 'SHARED-READ-INDEX'],
  };
  readonly steps = ['Read', 'replies'] as const;
  /** For each boot of a member: the commit index at the arrival of each open read request. */
  readonly #floors = new WeakMap<Raft, Map<number, Index>>();
  /** The commit index at each query's arrival, since several queries may share one read request. */
  readonly #queryFloors = new Map<number, Index>();

  onStep({ shadow, raft, role, message, effects }: CoreStep): void {
    // Whether a leader may serve a read under its lease depends on clocks (S16).
    if (message.type === 'Read' && (role !== 'leader' || message.mode !== 'lease')) {
      if (!this.#floors.has(raft)) this.#floors.set(raft, new Map());
      this.#floors.get(raft)!.set(message.id, this.ledger.committed);
    }

    for (let n = 0; n < effects.replies.length; n += 1) {
      const { type, id, result } = effects.replies[n]!;
      if (type !== 'ReadReply') continue;
      const floors = this.#floors.get(raft);
      const floor = floors?.get(id) ?? 0;
      floors?.delete(id);
      if (result.outcome === 'ready') this.#checkFloor(shadow, result.index, floor);
    }
  }

  #checkFloor(shadow: MemberShadow, readIndex: Index, floor: Index): void {
    if (readIndex >= floor) return;
    throw this.violation(
      msg`${shadow} gives a read the read index ${ref.index(readIndex)}, although index ${ref.index(floor)} was committed when the read arrived`,
    );
  }

  onQuery(_shadow: MemberShadow, requestId: number): void {
    this.#queryFloors.set(requestId, this.ledger.committed);
  }

  onRead(
    shadow: MemberShadow,
    _operation: ClientOperation | null,
    mode: ReadMode,
    readIndex: Index,
    appliedIndex: Index,
    requestId = -1,
  ): void {
    const floor = this.#queryFloors.get(requestId) ?? 0;
    this.#queryFloors.delete(requestId);
    if (mode === 'stale') return;
    if (mode !== 'lease') this.#checkFloor(shadow, readIndex, floor);
    if (shadow.role !== 'leader') this.checks += 1;
    if (appliedIndex < readIndex) {
      throw this.violation(
        msg`${shadow} served a ${mode} read when it had applied only up to index ${ref.index(appliedIndex)}, below the read index ${ref.index(readIndex)}`,
      );
    }
    if (readIndex > this.ledger.committed) {
      throw this.violation(
        msg`${shadow} served a ${mode} read at read index ${ref.index(readIndex)}, but only ${ref.index(this.ledger.committed)} is committed`,
      );
    }
  }
}
