/**
 * S28, the key-value store matches a reference model. Members with the same bug agree with each
 * other, and the linearizability models know only a few commands. So where clients send arbitrary
 * commands, set ttls or watch, the log is also applied to the model (kv-model.ts). Counted:
 * commands compared.
 */

import type { Entry, Index } from '../../../packages/core/src/index.ts';
import { type KvCommand, KvMachine, type KvResult } from '../../../packages/kv/src/index.ts';
import { BATCH, COMMAND, ISOLATION_LEVEL } from '../../../packages/replica/src/index.ts';
import { readEnvelope } from '../plan/envelope.ts';
import { Randomness } from '../time/random.ts';
import { isEqual } from '../values/equality.ts';
import { msg, ref } from '../violations/text.ts';
import { KvModel, withoutReasons } from './kv-model.ts';
import { type Ledger, put } from './ledger.ts';
import { LocalWatches } from './local-watches.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { MemberShadow } from './shadow.ts';
import { brief, type Change } from './watch-oracle.ts';

export class StoreMatchesModel extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S28',
    name: 'The store matches its model',
    definition:
      'The key-value store answers every command as a simple reference model does, and a watch receives every change after its index.',
    antecedent: 'commands compared with the model, in workloads with arbitrary commands',
    catches: [
      'RING-REVISION',
      'TORN-WATCH',
      'FIRST-GUARD',
      'HALF-A-TRANSFER',
      'HIDDEN-DELETION',
      'WATCH-LENGTH',
      'WATCH-RESTORED',
    ],
  };
  readonly steps = ['Applied'] as const;
  readonly #model = new KvModel();
  #applied: Index = 0;
  readonly #watches = new Map<MemberShadow, LocalWatches>();
  #latestChange: Change | undefined;
  readonly #isWanted: boolean;

  constructor(ledger: Ledger) {
    super(ledger);
    const { kind, mix, watchers } = ledger.world.plan.workload;
    this.#isWanted = !!(mix.any || mix.expire || watchers) || kind === 'expiry' || kind === 'locks';
  }

  /** Only odd members get watches, so that the others are tested without any. */
  onBoot(shadow: MemberShadow): void {
    if (!this.#isChecked(shadow) || shadow.id % 2 === 0) return;
    const stream = new Randomness(this.ledger.world.plan.root).stream(
      'watches',
      shadow.id,
      this.#applied,
    );
    this.#watches.set(shadow, new LocalWatches(shadow.view.replica!, stream));
  }

  /** Starts watches after each Applied, which also occurs while an entry waits for its rows. */
  onStep({ message, shadow, raft }: CoreStep): void {
    if (message.type !== 'Applied') return;
    this.#watches.get(shadow)?.turn(this.#latestChange, message.index < raft.commitIndex);
  }

  onApply(shadow: MemberShadow, entry: Entry, result: unknown): void {
    if (!this.#isChecked(shadow)) return;
    const { index } = entry;
    const { changes, deadlines } = this.ledger;
    if (index === this.#applied + 1) {
      this.#applied = index;
      if (entry.kind === 'command') this.#apply(shadow, entry, result);
      this.#latestChange = this.#model.changes.at(-1) ?? this.#latestChange;
      put(changes, index, this.#model.changes.splice(0));
      put(deadlines, index, this.#model.nextDeadline());
    }

    const mismatch = this.#watches.get(shadow)?.check(index, changes[index]) ?? null;
    if (mismatch !== null) throw this.violation(msg`a watch at ${shadow} ${mismatch}`);
  }

  #isChecked({ view }: MemberShadow): boolean {
    return this.#isWanted && view.machine?.constructor === KvMachine;
  }

  #apply({ id, view }: MemberShadow, entry: Entry, result: unknown): void {
    const { index } = entry;
    const time = view.replica!.clusterTime;
    this.#model.onTime(time);
    this.#model.isIsolated = view.replica!.level >= ISOLATION_LEVEL;
    const { kind, sessionId, body } = readEnvelope(entry);
    if (kind !== COMMAND && kind !== BATCH) return;

    const outcome = this.ledger.sessions[index];
    if (sessionId !== 0 && outcome?.kind !== 'executed') return;
    if ((result as { refused?: string } | undefined)?.refused === 'COMMANDS_PAUSED') return;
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
