/**
 * Compares the states of a class that has no digest, once one of them is large. Hashing such a state
 * takes a whole snapshot, so it is done only at indexes that are spaced by its size, where a member
 * takes or restores a snapshot, and at the end. A run that then fails is repeated with a digest after
 * every command. It has the same events and hash, and stops at the first command that is wrong.
 */

import type { Entry, Index, SnapshotMetadata } from '../../../packages/core/src/index.ts';
import type { Digest, MemberView, Observer } from '../plan/observer.ts';
import { unhandledError } from '../properties/s22-bounds.ts';
import { msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { type HashedClass, NO_DIGEST, type Spacing } from './system.ts';

/** A state of up to this size is hashed after every command. */
const SMALL_BYTES = 4096;
/** A larger one is hashed after one entry for each so many of its bytes. */
const BYTES_PER_ENTRY = 256;

/** What it needs of a Raft cluster. */
interface Cluster {
  readonly members: readonly MemberView[];
  readonly choices: { mix(word: number): void };
}

export class SpacedStates implements Spacing, Observer {
  /** Whether any member has had a large state. */
  isLarge = false;
  readonly #world: Cluster;
  readonly #onOmitting: (() => void) | undefined;
  /** By index: the state of the member that was hashed there first. */
  readonly #states = new Map<Index, Digest & { readonly name: string }>();
  /** The index that a machine has reached. It has none during a restore. */
  readonly #positions = new WeakMap<object, { readonly name: string; readonly index: Index }>();
  /** A replica asks for the digest just before it reports an entry or a restore. */
  #asked: HashedClass | null = null;
  #dueIndex = 0;

  /** Replicas get a digest after every command, unless `onOmitting` is given and has been called. */
  constructor(world: Cluster, onOmitting: (() => void) | undefined) {
    this.#world = world;
    this.#onOmitting = onOmitting;
  }

  get omitsDigests(): boolean {
    return this.isLarge && this.#onOmitting !== undefined;
  }

  digestOf(machine: HashedClass): Digest {
    this.#asked = machine;
    if (this.omitsDigests) return NO_DIGEST;
    const digest = machine.stateDigest();
    if (this.isLarge || machine.hashedBytes <= SMALL_BYTES) return digest;
    this.isLarge = true;
    this.#onOmitting?.();
    return this.omitsDigests ? NO_DIGEST : digest;
  }

  beforeSnapshot(machine: HashedClass): void {
    const position = this.#positions.get(machine);
    if (position !== undefined) this.compare(position.name, position.index, machine);
  }

  beforeRestore(machine: HashedClass): void {
    this.#positions.delete(machine);
  }

  onApply({ name }: MemberView, { index }: Entry): void {
    const machine = this.#asked;
    if (machine === null) return;
    this.#positions.set(machine, { name, index });
    // A member may restore a small state, or pass through it, after another has become large.
    if (!this.isLarge) this.#states.getOrInsert(index, { ...machine.stateDigest(), name });
    if (!this.isLarge || (index < this.#dueIndex && !this.#states.has(index))) return;
    this.compare(name, index, machine);
    if (index >= this.#dueIndex) this.#dueIndex = index + machine.hashedBytes / BYTES_PER_ENTRY;
  }

  onRestore({ name }: MemberView, { lastIncludedIndex: index }: SnapshotMetadata): void {
    const machine = this.#asked;
    if (machine === null) return;
    this.#positions.set(machine, { name, index });
    this.compare(name, index, machine);
  }

  onEnd(): void {
    for (const { machine } of this.#world.members)
      if (machine !== null) this.beforeSnapshot(machine as HashedClass);
  }

  /** Throws a violation of S20 if another machine has had a different state at this index. */
  compare(name: string, index: Index, machine: HashedClass): void {
    if (!this.isLarge) return;
    let digest: Digest;
    try {
      digest = machine.stateDigest();
    } catch (thrown) {
      throw unhandledError(name, thrown);
    }
    const { hi, lo } = digest;
    this.#world.choices.mix(hi);
    this.#world.choices.mix(lo);
    const first = this.#states.getOrInsert(index, { hi, lo, name });
    if (first.hi === hi && first.lo === lo) return;
    const other = first.name === name ? 'its own earlier state' : `that of ${first.name}`;
    throw new Violation(
      'S20',
      msg`at index ${ref.index(index)} the state of ${name} differs from ${other}`,
    );
  }
}
