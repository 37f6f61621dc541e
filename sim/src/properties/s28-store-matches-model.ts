/**
 * S28, the key-value store matches a reference model. Members with the same bug agree with each
 * other, and the linearizability models know only a few commands. So where clients send arbitrary
 * commands or watch, the log is also applied to the model (kv-model.ts). Counted: commands
 * compared.
 */

import type { Entry, Index } from 'seedraft/core';
import { type KvChange, type KvCommand, KvMachine, type KvResult, type KvWatch } from 'seedraft/kv';
import { BATCH, COMMAND, decodeEnvelope } from 'seedraft/replica';
import { msg, ref } from '../violations/text.ts';
import { isEqual } from './equality.ts';
import { KvModel, withoutReasons } from './kv-model.ts';
import { type Ledger, put } from './ledger.ts';
import { type Hooks, Rule, type RuleDefinition, type Step } from './rule.ts';
import type { MemberShadow } from './shadow.ts';
import { anyWatch, brief, describeMismatch } from './watch-oracle.ts';

/** A watch inside a member's process, with the events of the current entry. */
interface LocalWatch {
  readonly query: KvWatch;
  readonly index: Index;
  readonly events: KvChange[];
  cancel(): void;
}

/** Watches of one member. Each new one replaces the oldest. */
const MAX_WATCHES = 6;

export class StoreMatchesModel extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S28',
    name: 'The store matches its model',
    definition:
      'The key-value store answers every command as a simple reference model does, and a watch receives every change after its index.',
    antecedent: 'commands compared with the model, in workloads with arbitrary commands',
    catches: ['RING-REVISION', 'TORN-WATCH', 'FIRST-GUARD'],
  };
  readonly steps = ['Applied'] as const;
  readonly #model = new KvModel();
  #applied: Index = 0;
  readonly #watches = new Map<MemberShadow, Set<LocalWatch>>();
  #begun = 0;
  readonly #isWanted: boolean;

  constructor(ledger: Ledger) {
    super(ledger);
    const { mix, watchers } = ledger.world.plan.workload;
    this.#isWanted = !!(mix.any || watchers);
  }

  /** Only odd members get watches, so that the others are tested without any. */
  onBoot(shadow: MemberShadow): void {
    if (this.#isChecked(shadow) && shadow.id % 2 === 1) this.#watches.set(shadow, new Set());
  }

  /** Starts watches after each Applied, which also occurs while an entry waits for its rows. */
  onStep({ message, shadow, raft }: Step): void {
    if (message.type !== 'Applied') return;
    const watches = this.#watches.get(shadow);
    if (watches === undefined) return;
    const count = message.index < raft.commitIndex ? MAX_WATCHES : 1;
    for (let n = 0; n < count; n += 1) this.#watch(shadow, watches);
  }

  onApply(shadow: MemberShadow, entry: Entry, result: unknown): void {
    if (!this.#isChecked(shadow)) return;
    const { index } = entry;
    const { changes } = this.ledger;
    if (index === this.#applied + 1) {
      this.#applied = index;
      if (entry.kind === 'command') this.#apply(shadow, entry, result);
      put(changes, index, this.#model.changes.splice(0));
    }

    for (const { query, index: first, events } of this.#watches.get(shadow) ?? []) {
      const mismatch = describeMismatch(query, events, index > first ? changes[index] : []);
      while (events.length > 0) events.pop();
      if (mismatch === null) continue;
      throw this.violation(
        msg`a watch at ${shadow} begins after index ${ref.index(first)}, and at index ${ref.index(index)} ${mismatch}`,
      );
    }
  }

  #isChecked({ view }: MemberShadow): boolean {
    return this.#isWanted && view.machine?.constructor === KvMachine;
  }

  #watch({ view }: MemberShadow, watches: Set<LocalWatch>): void {
    if (watches.size >= MAX_WATCHES) {
      const oldest = watches.values().next().value!;
      oldest.cancel();
      watches.delete(oldest);
    }

    const query = anyWatch(this.#begun++);
    const events: KvChange[] = [];
    const { index, cancel } = view.replica!.watches.begin(query, {
      onChange: (_, change) => events.push(change as KvChange),
      onLost: () => watches.delete(watch),
    })!;
    const watch = { query, index, events, cancel };
    watches.add(watch);
  }

  #apply({ id, view }: MemberShadow, entry: Entry, result: unknown): void {
    const { index } = entry;
    const time = view.replica!.clusterTime;
    this.#model.onTime(time);
    const { kind, sessionId, body } = decodeEnvelope(entry);
    if (kind !== COMMAND && kind !== BATCH) return;

    const outcome = this.ledger.sessions[index];
    if (sessionId !== 0 && outcome?.kind !== 'executed') return;
    const answers = (kind === BATCH ? result : [result]) as readonly KvResult[];
    for (const [position, command] of ((kind === BATCH ? body : [body]) as KvCommand[]).entries()) {
      const actual = withoutReasons(answers[position]!);
      // The client knows whether it was malformed.
      if (actual.status === 'refused' && actual.code === 'BAD_COMMAND') continue;
      this.checks += 1;
      const expected = this.#model.apply(command, index, time, actual);
      if (isEqual(actual, expected)) continue;
      throw this.violation(
        msg`${ref.member(id)} answers ${brief(command)} at index ${ref.index(index)} with ${brief(actual)}, but must answer ${brief(expected)}`,
      );
    }
  }
}
