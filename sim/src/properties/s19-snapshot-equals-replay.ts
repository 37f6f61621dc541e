/**
 * S19, snapshot and tail equal full replay (section 7 of the paper): a state machine restored from
 * a snapshot has the state that others reached by applying every entry up to its lastIncludedIndex;
 * a snapshot id always stands for the same content; and the snapshot contains the configuration in
 * force at lastIncludedIndex.
 *
 * Anything missing in a snapshot (sessions, cluster time, a version that was not frozen) shows when
 * it is restored. Counted: restores whose index another member had reached entry by entry.
 */

import type { Persist, SnapshotMetadata } from '../../../packages/core/src/index.ts';
import type { RecoveredMember } from '../../../packages/replica/src/index.ts';
import type { Digest } from '../plan/observer.ts';
import { msg, ref, type Text } from '../violations/text.ts';
import { isSameConfiguration, sameVoters } from './quorum.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

export class SnapshotEqualsReplay extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S19',
    name: 'Snapshot and tail equal full replay',
    definition:
      'Restoring a snapshot or a backup gives the state and the configuration that applying every entry up to its index gives.',
    antecedent: 'restores at an index that some member had reached entry by entry',
    catches: [
      'M15',
      'M16',
      'SNAPSHOT-HALF',
      'SESSIONS-CUT',
      'STATE-CUT',
      'FLUSH-IN-SNAPSHOT',
      'SNAPSHOT-LATEST-MEMBERS',
    ],
  };
  readonly #contents = new Map<string, { readonly checksum: number; readonly size: number }>();

  onRestore(shadow: MemberShadow, snapshot: SnapshotMetadata, digest: Digest): void {
    const { lastIncludedIndex, lastIncludedTerm } = snapshot;
    const expected = this.ledger.digests[lastIncludedIndex];
    if (expected === undefined) return;
    this.checks += 1;
    if (expected.digest.hi === digest.hi && expected.digest.lo === digest.lo) return;
    throw this.violation(
      msg`${shadow} restored a snapshot up to ${ref.entry(lastIncludedIndex, lastIncludedTerm)} into a state that differs from that of ${ref.member(expected.by)} after applying index ${ref.index(lastIncludedIndex)}`,
    );
  }

  onSealed(shadow: MemberShadow, snapshot: SnapshotMetadata): void {
    this.#checkContent(shadow, snapshot);
    this.#checkConfiguration(shadow, snapshot);
  }

  onPersist({ shadow }: CoreStep, { snapshot }: Persist): void {
    if (snapshot === null) return;
    this.#checkContent(shadow, snapshot);
    this.#checkConfiguration(shadow, snapshot);
  }

  onBoot(shadow: MemberShadow, { core: { snapshot } }: RecoveredMember): void {
    if (snapshot !== null) this.#checkConfiguration(shadow, snapshot);
  }

  /**
   * Compares with the committed entries, since the member may have its configuration from a wrong
   * snapshot.
   */
  #checkConfiguration(shadow: MemberShadow, snapshot: SnapshotMetadata): void {
    const { lastIncludedIndex, configurationIndex, configuration } = snapshot;
    const inForce = this.ledger.configurationAt(lastIncludedIndex);
    if (inForce === undefined) return;
    const has = (): Text =>
      msg`${shadow} has a snapshot up to ${ref.index(lastIncludedIndex)} with the configuration`;
    if (inForce.index !== configurationIndex) {
      throw this.violation(
        msg`${has()} of index ${ref.index(configurationIndex)}, but the configuration written at ${inForce.index} was in force at that point`,
      );
    }

    // In the bootstrap configuration, members know different incarnations of each other.
    const isSame = inForce.index === 0 ? sameVoters : isSameConfiguration;
    if (isSame(configuration, inForce.configuration)) return;
    throw this.violation(
      msg`${has()} ${ref.configuration(configuration)}, but the configuration in force at that point, of index ${ref.index(inForce.index)}, is ${ref.configuration(inForce.configuration)}`,
    );
  }

  #checkContent(shadow: MemberShadow, snapshot: SnapshotMetadata): void {
    const { id, checksum, size } = snapshot;
    const known = this.#contents.get(id);
    if (known === undefined) {
      this.#contents.set(id, { checksum, size });
      return;
    }
    if (known.checksum === checksum && known.size === size) return;
    throw this.violation(
      msg`${shadow} has a snapshot named ${id} of ${size} bytes, but the first snapshot with that name has ${known.size} bytes or other content`,
    );
  }
}
