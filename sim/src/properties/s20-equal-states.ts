/**
 * S20, equal states (the replicated state machine property, section 2): members that have applied
 * the same index have the same state machine, sessions and cluster time.
 *
 * The digest covers all replicated state, so any non-determinism (iteration order, a local clock, a
 * floating-point result) shows at the first entry where it matters, and so does a restart whose
 * replay gives another state. Half of the members have watchers, which must receive the same
 * changes and change nothing. Counted: entries applied whose resulting state is known from another
 * member.
 */

import type { Entry, Index } from '../../../packages/core/src/index.ts';
import type { KvChange } from '../../../packages/kv/src/index.ts';
import type { Digest } from '../plan/observer.ts';
import { isEqual } from '../values/equality.ts';
import { msg, ref } from '../violations/text.ts';
import { put } from './ledger.ts';
import { type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

/** The namespaces that clients of the key-value store write to. */
const WATCHED = ['default', 'any'];

export class EqualStates extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S20',
    name: 'Equal states at equal applied index',
    definition:
      'Members that have applied the same index have the same state, sessions and cluster time, and have sent watchers the same changes.',
    antecedent: 'entries applied whose resulting state is known from another member',
    catches: ['M16', 'M33', 'OWN-CLOCK', 'SESSION-RENEWED'],
  };

  /** The changes by index, as the first member reported them. */
  readonly #changes: (readonly KvChange[] | undefined)[] = [];
  /** By member: the changes of the entry that it is applying. */
  readonly #events = new Map<MemberShadow, KvChange[]>();

  onBoot(shadow: MemberShadow): void {
    this.#watch(shadow);
  }

  onRestore(shadow: MemberShadow): void {
    this.#watch(shadow);
  }

  onReset(shadow: MemberShadow): void {
    this.#watch(shadow);
  }

  onApply(shadow: MemberShadow, entry: Entry, _result: unknown, digest: Digest): void {
    this.#checkChanges(shadow, entry.index);
    const expected = this.ledger.digests[entry.index];
    if (expected === undefined) return;
    if (expected.by !== shadow.id) this.checks += 1;
    if (expected.digest.hi === digest.hi && expected.digest.lo === digest.lo) return;
    const other =
      expected.by === shadow.id ? 'its own earlier state' : msg`that of ${ref.member(expected.by)}`;
    throw this.violation(
      msg`after applying ${ref.entry(entry.index, entry.term)} the state of ${shadow} differs from ${other}`,
    );
  }

  #watch(shadow: MemberShadow): void {
    const { machine } = shadow.view;
    const { workload } = this.ledger.world.plan;
    if (!machine?.watch || shadow.id % 2 === 0 || !workload.mix.any) return;
    const changes: KvChange[] = [];
    this.#events.set(shadow, changes);
    for (const namespace of WATCHED) {
      const query = ['watch', namespace, '', { previous: true, conflicts: true }];
      machine.watch(query, (_, change) => changes.push(change as KvChange));
    }
  }

  #checkChanges(shadow: MemberShadow, index: Index): void {
    const events = this.#events.get(shadow);
    if (events === undefined) return;
    // Keys that expire together do so in any order.
    const changes = events.splice(0).sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
    const known = this.#changes[index];
    if (known === undefined) put(this.#changes, index, changes);
    else if (!isEqual(known, changes)) {
      throw this.violation(
        msg`${shadow} and another member sent watchers different changes at index ${ref.index(index)}`,
      );
    }
  }
}
