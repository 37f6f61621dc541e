/**
 * S8, indexes in order (Figure 2: commitIndex and lastApplied increase monotonically). Within one
 * boot neither decreases, entries are applied one by one, purged <= snapshot <= commit <= last, and
 * applied <= commit. A member's own snapshot covers only applied entries.
 *
 * Entries that only left the memory are not purged, since the member can still send them from its
 * disk. A member that cannot read them or its snapshot from a bad disk discards them and takes
 * another snapshot; until then it must not purge more. Counted: steps in which commitIndex moved.
 */

import type { Compact, Entry, Index, SnapshotMetadata } from '../../../packages/core/src/index.ts';
import type { Part } from '../violations/text.ts';
import { msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

export class IndexesInOrder extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S8',
    name: 'Indexes in order',
    definition:
      'Commit, applied and durable indexes never decrease, entries are applied in order, and purged <= snapshot <= applied <= commit <= last. No member relies on entries that it has deleted.',
    antecedent: 'steps in which commitIndex moved',
    catches: ['M11', 'M15', 'COMPACT-AHEAD'],
  };
  readonly #lastApplied: number[] = [];
  readonly #durable: Index[] = [];
  /** First index of its log when everything before it could last be read. */
  readonly #firstIndex: number[] = [];

  onBoot(shadow: MemberShadow): void {
    this.#lastApplied[shadow.id] = 0;
    this.#firstIndex[shadow.id] = 1;
    this.#durable[shadow.id] = 0;
  }

  onStep(step: CoreStep): void {
    const { shadow, raft, commit } = step;
    if (commit !== shadow.commit) {
      this.checks += 1;
      if (commit < shadow.commit)
        fail(shadow, msg`moved its commitIndex from ${shadow.commit} back to ${ref.index(commit)}`);
    }

    const { log, snapshot, lastApplied } = raft;
    const before = this.#lastApplied[shadow.id]!;
    if (lastApplied !== before) {
      if (lastApplied < before)
        fail(shadow, msg`moved its lastApplied from ${before} back to ${ref.index(lastApplied)}`);
      if (lastApplied > commit)
        fail(shadow, msg`lastApplied ${lastApplied} above commit ${commit}`);
      this.#lastApplied[shadow.id] = lastApplied;
    }

    this.#checkDurable(step);
    if (step.message.type === 'Compact') this.#checkStored(step, step.message);
    const { lastIndex, firstIndex } = log;
    if (commit > lastIndex)
      fail(shadow, msg`commitIndex ${commit} above its last index ${ref.index(lastIndex)}`);

    const covered = snapshot === null ? 0 : snapshot.lastIncludedIndex;
    if (covered > commit)
      fail(shadow, msg`a snapshot up to ${ref.index(covered)} above commitIndex ${commit}`);
    const isOnDisk = log.storedFrom > 0 && log.storedFrom <= covered + 1;
    if (firstIndex - 1 <= covered || isOnDisk) {
      this.#firstIndex[shadow.id] = firstIndex;
    } else if (step.member.diskFaults === 'none' || firstIndex > this.#firstIndex[shadow.id]!) {
      fail(
        shadow,
        msg`purged its log up to ${ref.index(firstIndex - 1)}, but its snapshot ends at ${covered}`,
      );
    }
  }

  /** The durable index must not decrease, or committed entries would wait for a finished write. */
  #checkDurable({ shadow, raft, effects }: CoreStep): void {
    const before = this.#durable[shadow.id]!;
    const { durableIndex } = raft;
    this.#durable[shadow.id] = durableIndex;
    if (durableIndex >= before) return;
    const { persist } = effects;
    if (persist !== null && (persist.truncateFrom > 0 || persist.snapshot !== null)) return;
    fail(
      shadow,
      msg`moved its durable index from ${before} back to ${ref.index(durableIndex)}, although its log has not changed`,
    );
  }

  /** Only a member that fails to read entries may stop serving them from its disk. */
  #checkStored({ shadow, member, raft }: CoreStep, { storedFrom, snapshot }: Compact): void {
    if (storedFrom !== 0 || !this.ledger.world.plan.snapshot.storedBytes) return;
    if (member.diskFaults !== 'none' || snapshot.id !== raft.snapshot?.id) return;
    fail(shadow, 'stopped using the log entries on its disk, although that disk has no fault');
  }

  onApply(shadow: MemberShadow, entry: Entry): void {
    if (entry.index !== shadow.applied + 1) {
      fail(shadow, msg`applied ${entry.index} right after ${shadow.applied}`);
    }
    if (entry.index > shadow.commit) {
      fail(shadow, msg`applied ${entry.index} above commitIndex ${shadow.commit}`);
    }
  }

  onSealed(shadow: MemberShadow, snapshot: SnapshotMetadata): void {
    const { lastIncludedIndex } = snapshot;
    if (lastIncludedIndex > shadow.applied) {
      fail(
        shadow,
        msg`a snapshot up to ${ref.index(lastIncludedIndex)}, but has applied only up to ${ref.index(shadow.applied)}`,
      );
    }
  }
}

function fail(shadow: MemberShadow, what: Part): never {
  throw new Violation('S8', msg`${shadow} has ${what}`);
}
