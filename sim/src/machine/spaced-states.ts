/**
 * Compares the states of a replayed definition, or of a class that has no digest, once one of them
 * is large. A state is then hashed only at indexes that are spaced by its size, where a member takes
 * or restores a snapshot, and at the end. If such a run fails, it may be repeated with a digest after
 * every command (run/sampled.ts). It then has the same events and hash, and stops at the first
 * command that is wrong.
 */

import type {
  Configuration,
  Entry,
  Index,
  SnapshotMetadata,
} from '../../../packages/core/src/index.ts';
import type { Digest, MemberView, Observer } from '../plan/observer.ts';
import { msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { blaming, type FinalReplay } from './final-replay.ts';
import { NO_DIGEST, type SpacedMachine, type Spacing } from './system.ts';

/** A state of up to this size is hashed after every command. */
const SMALL_BYTES = 4096;
/** A larger one is hashed after one entry for each so many of its bytes. */
const BYTES_PER_ENTRY = 256;

/** What it needs of a Raft cluster. */
interface Cluster {
  readonly members: readonly MemberView[];
  readonly roster: { readonly bootstrap: Configuration };
  readonly choices: { mix(word: number): void };
}

export class SpacedStates implements Spacing, Observer {
  /** Whether any member has had a large state. */
  isLarge = false;
  readonly #world: Cluster;
  readonly #onOmitting: (() => void) | undefined;
  /** A definition has one, which finds what the skipped checks of its steps would have found. */
  readonly #replay: FinalReplay | null;
  /** By index: the state of the member that was hashed there first. */
  readonly #states = new Map<Index, Digest & { readonly name: string }>();
  /** The index that a machine has reached. It has none during a restore. */
  readonly #positions = new WeakMap<object, { readonly name: string; readonly index: Index }>();
  /** A replica asks for the digest just before it reports an entry or a restore. */
  #asked: SpacedMachine | null = null;
  #dueIndex = 0;

  /** Replicas get a digest after every command, unless `onOmitting` is given and has been called. */
  constructor(world: Cluster, onOmitting: (() => void) | undefined, replay: FinalReplay | null) {
    this.#world = world;
    this.#replay = replay;
    this.#onOmitting = onOmitting;
  }

  get omitsDigests(): boolean {
    return this.isLarge && this.#onOmitting !== undefined;
  }

  digestOf(machine: SpacedMachine): Digest {
    this.#asked = machine;
    if (this.omitsDigests) return NO_DIGEST;
    const digest = machine.stateDigest();
    if (this.isLarge || machine.stateBytes <= SMALL_BYTES) return digest;
    this.isLarge = true;
    this.#onOmitting?.();
    return this.omitsDigests ? NO_DIGEST : digest;
  }

  beforeSnapshot(machine: SpacedMachine): void {
    const position = this.#positions.get(machine);
    if (position !== undefined) this.compare(position.name, position.index, machine);
  }

  beforeRestore(machine: SpacedMachine): void {
    this.#positions.delete(machine);
  }

  onApply({ name }: MemberView, entry: Entry): void {
    const { index } = entry;
    this.#replay?.noteEntry(entry);
    const machine = this.#asked;
    if (machine === null) return;
    this.#positions.set(machine, { name, index });
    // A member may restore a small state, or pass through it, after another has become large.
    if (!this.isLarge) this.#states.getOrInsert(index, { ...machine.stateDigest(), name });
    if (!this.isLarge || (index < this.#dueIndex && !this.#states.has(index))) return;
    this.compare(name, index, machine);
    if (index >= this.#dueIndex) this.#dueIndex = index + machine.stateBytes / BYTES_PER_ENTRY;
  }

  onRestore({ name }: MemberView, { lastIncludedIndex: index }: SnapshotMetadata): void {
    const machine = this.#asked;
    if (machine === null) return;
    this.#positions.set(machine, { name, index });
    this.compare(name, index, machine);
  }

  onEnd(): void {
    for (const { machine } of this.#world.members)
      if (machine !== null) this.beforeSnapshot(machine as SpacedMachine);
    if (this.omitsDigests) this.#replay?.check(this.#world.roster.bootstrap);
  }

  /** Throws a violation of S20 if another machine has had a different state at this index. */
  compare(name: string, index: Index, machine: SpacedMachine): void {
    if (!this.isLarge) return;
    const { hi, lo } = blaming(name, () => machine.stateDigest());
    this.#world.choices.mix(hi);
    this.#world.choices.mix(lo);
    if (!this.#states.has(index))
      this.#replay?.noteState({ member: name, index, digest: { hi, lo } });
    const first = this.#states.getOrInsert(index, { hi, lo, name });
    if (first.hi === hi && first.lo === lo) return;
    const other = first.name === name ? 'its own earlier state' : `that of ${first.name}`;
    throw new Violation(
      'S20',
      msg`at index ${ref.index(index)} the state of ${name} differs from ${other}`,
    );
  }
}
