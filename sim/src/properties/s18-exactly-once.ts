/**
 * S18, exactly once (dissertation 6.3): within a session each sequence number is executed at most
 * once in the whole log; a duplicate gets the result of the execution; and the outcome of an entry
 * (executed, duplicate, expired) is the same on every member.
 *
 * The session table is replicated state: a member that lost it, for instance through a snapshot
 * without it, executes commands that others answer from memory. Also, no session expires early:
 * cluster time never runs ahead of true time by more than clocks may drift. Counted: duplicates
 * answered and expired sessions refused.
 */

import type { Entry, Index, MemberId } from '../../../packages/core/src/index.ts';
import { isEqual } from '../values/equality.ts';
import { msg, ref } from '../violations/text.ts';
import { put, type SessionOutcome } from './ledger.ts';
import { type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

/** Tolerance in ms. Each leader may add one, since it reads clocks in whole milliseconds. */
const ROUNDING = 100;

export class ExactlyOnce extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S18',
    name: 'Sessions execute exactly once',
    definition:
      "A session's command is executed at most once, and its duplicates get the same result. All members agree on the outcome of each entry, and no session expires early.",
    antecedent:
      'duplicates answered from the session table, and commands of expired sessions refused',
    catches: ['M16', 'M17', 'M18', 'EXPIRY-OWN-CLOCK', 'CLOCK-IN-LOG'],
  };
  /** Index at which a command was executed, by session and sequence. */
  readonly #executed = new Map<number, Map<number, Index>>();
  /** Results by index, as first reported. */
  readonly #results: ({ readonly result: unknown; readonly by: MemberId } | undefined)[] = [];

  onSession(
    shadow: MemberShadow,
    sessionId: number,
    sequence: number,
    kind: SessionOutcome['kind'],
    index: Index,
  ): void {
    if (kind !== 'executed') this.checks += 1;
    if (sequence === 0) this.#onExpiry(shadow, sessionId, index);
    else if (!this.#isKnown(shadow, sessionId, sequence, kind, index)) {
      this.ledger.session(index, { sessionId, sequence, kind, by: shadow.id });
      if (kind === 'executed') this.#onExecution(shadow, sessionId, sequence, index);
      else if (kind === 'duplicate') this.#onDuplicate(shadow, sessionId, sequence, index);
    }
  }

  onApply(shadow: MemberShadow, entry: Entry, result: unknown): void {
    if (entry.kind !== 'command') return;
    this.#checkTime(shadow);
    const { index } = entry;
    const known = this.#results[index];
    if (known !== undefined) {
      if (isEqual(known.result, result)) return;
      throw this.violation(
        msg`${shadow} and ${ref.member(known.by)} returned different results for the command at index ${ref.index(index)}`,
      );
    }

    put(this.#results, index, { result, by: shadow.id });
    const outcome = this.ledger.sessions[index];
    if (outcome === undefined || outcome.kind !== 'duplicate') return;
    const executed = this.#executed.get(outcome.sessionId)?.get(outcome.sequence) ?? 0;
    const first = this.#results[executed];
    if (first === undefined || isEqual(first.result, result)) return;

    throw this.violation(
      msg`${shadow} answered the duplicate at index ${ref.index(index)} (${ref.command(outcome.sessionId, outcome.sequence)}) with a result that differs from that of its execution at index ${ref.index(executed)}`,
    );
  }

  /**
   * Cluster time began at 0 with the first member, and no estimate of it may gain on true time
   * except by drift and rounding.
   */
  #checkTime(shadow: MemberShadow): void {
    const { now, config, clocksKeepBound } = this.ledger;
    if (!clocksKeepBound) return;
    const shown = shadow.view.replica?.clusterTime ?? 0;
    const elapsed = now / 1000;
    if (shown <= elapsed * (1 + config.clockDriftBound) + ROUNDING) return;
    throw this.violation(
      msg`${shadow} has a cluster time of ${shown} ms, but only ${Math.round(elapsed)} ms have passed since the cluster began: keys and sessions expire too early`,
    );
  }

  /** Compares the result with that of the first member that reported it. */
  #isKnown(
    shadow: MemberShadow,
    sessionId: number,
    sequence: number,
    kind: SessionOutcome['kind'],
    index: Index,
  ): boolean {
    const known = this.ledger.sessions[index];
    if (known === undefined) return false;
    if (known.kind === kind && known.sessionId === sessionId && known.sequence === sequence) {
      return true;
    }
    throw this.violation(
      msg`${shadow} treats the command at index ${ref.index(index)} as ${kind} (${ref.command(sessionId, sequence)}), but ${ref.member(known.by)} treated it as ${known.kind} (${ref.command(known.sessionId, known.sequence)})`,
    );
  }

  #onExecution(shadow: MemberShadow, sessionId: number, sequence: number, index: Index): void {
    const bySequence = this.#executed.get(sessionId) ?? new Map<number, Index>();
    const executed = bySequence.get(sequence);
    if (executed !== undefined) {
      throw this.violation(
        msg`${shadow} executed ${ref.command(sessionId, sequence)} at index ${ref.index(index)}, but it had been executed at index ${ref.index(executed)}`,
      );
    }
    bySequence.set(sequence, index);
    this.#executed.set(sessionId, bySequence);
  }

  #onDuplicate(shadow: MemberShadow, sessionId: number, sequence: number, index: Index): void {
    if (this.#executed.get(sessionId)?.has(sequence) === true) return;
    throw this.violation(
      msg`${shadow} treated index ${ref.index(index)} (${ref.command(sessionId, sequence)}) as a duplicate, but that command was never executed`,
    );
  }

  /** Checks the expiry of a whole session, which is reported with sequence 0. */
  #onExpiry(shadow: MemberShadow, sessionId: number, index: Index): void {
    const { expired } = this.ledger;
    const known = expired.get(sessionId) ?? index;
    expired.set(sessionId, known);
    if (known === index) return;
    throw this.violation(
      msg`${shadow} let session ${sessionId} expire at index ${ref.index(index)}, but on another member it expired at index ${ref.index(known)}`,
    );
  }
}
