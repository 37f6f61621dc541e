/**
 * S21, acknowledged writes stay (the promise to clients): a write is acknowledged only when it is
 * committed at the index in the answer, and at the end of the run every acknowledged write is still
 * committed and durable on a quorum. Disks that were lost since count as holding it. In addition,
 * at least one remaining disk must hold it, and no quorum of the remaining members may lack it.
 *
 * This end-to-end rule needs no theory of Raft, and fails whenever an acknowledged write is lost.
 * Counted: writes acknowledged.
 */

import type { Configuration, Index } from '../../../packages/core/src/index.ts';
import type { ClientOperation } from '../plan/observer.ts';
import type { Text } from '../violations/text.ts';
import { msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { isQuorum } from './quorum.ts';
import { type Hooks, Rule, type RuleDefinition, seconds } from './rule.ts';

export class AcknowledgedStays extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S21',
    name: 'Acknowledged writes stay',
    definition:
      'An acknowledged write is committed at the acknowledged index. At the end of the run it is still durable, and no quorum could elect a leader without it.',
    antecedent: 'writes acknowledged to clients',
    catches: ['M1', 'M4', 'M5', 'M7', 'M8', 'M15', 'FORWARD-OLDEST'],
  };
  /** The acknowledged write with the highest index. */
  #last: { readonly index: Index; readonly operation: ClientOperation } | null = null;
  /**
   * The cluster membership under which the latest entry was committed. A quorum of it suffices to
   * hold a write, even if the entry with that membership is still uncommitted when the run ends.
   */
  #committedIn: Configuration | undefined;

  onCommit(): void {
    this.#committedIn = this.ledger.committing?.configuration ?? this.#committedIn;
  }

  onComplete(operation: ClientOperation): void {
    if (operation.outcome !== 'ok' || operation.readOnly || operation.index === 0) return;
    this.checks += 1;
    const ledger = this.ledger;
    const index = operation.told;
    if (index > ledger.committed) {
      fail(operation, msg`but only ${ref.index(ledger.committed)} is committed`);
    }

    const { sessionId, sequence } = operation;
    const outcome = ledger.sessions[index];
    if (sessionId > 0 && outcome !== undefined) {
      if (outcome.sessionId !== sessionId || outcome.sequence !== sequence) {
        fail(
          operation,
          msg`but that entry holds the command of ${ref.command(outcome.sessionId, outcome.sequence)}, not that of ${ref.command(sessionId, sequence)}`,
        );
      }
    }
    if (this.#last === null || index > this.#last.index) this.#last = { index, operation };
  }

  onEnd(): void {
    if (this.#last === null) return;
    const ledger = this.ledger;
    const { index, operation } = this.#last;
    const recorded = ledger.canonical[index];
    const latest = ledger.latestConfiguration;
    // By log matching, the highest index covers all writes before it.
    if (recorded === undefined || recorded === null || latest === undefined) return;

    const { configuration } = latest;
    const { term } = recorded.entry;
    const holds = (id: number) => ledger.durablyHolds(id, index, term);
    if (!isQuorum(configuration, holds) && !isQuorum(this.#committedIn ?? configuration, holds)) {
      const holders = ledger.shadows.filter(({ id }) => holds(id)).map(({ id }) => id);
      fail(
        operation,
        msg`but at the end ${ref.entry(index, term)} is durable on ${ref.members(holders)} only, which is not a quorum of ${ref.configuration(configuration)}`,
      );
    }

    // Disks that were lost since did hold it, but cannot restore it.
    if (!configuration.members.some(({ id }) => ledger.stillHolds(id, index, term))) {
      fail(
        operation,
        msg`but at the end no disk that is left in ${ref.configuration(configuration)} holds ${ref.entry(index, term)}`,
      );
    }

    const without = (id: number) => ledger.mayVoteWithout(id, index, term);
    if (isQuorum(configuration, without)) {
      fail(
        operation,
        msg`but at the end a quorum of ${ref.configuration(configuration)} could elect a leader without ${ref.entry(index, term)}`,
      );
    }
  }
}

function fail(operation: ClientOperation, what: Text): never {
  throw new Violation(
    'S21',
    msg`client ${operation.client} was told at ${seconds(operation.completedAt)} that its ${ref.operation(operation.id, operation.f)} is at index ${ref.index(operation.told)}, ${what}`,
  );
}
