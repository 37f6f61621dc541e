/**
 * Compares the states of a user's machine in a run with sampled checks, where no digest is taken
 * after each command. A member's state is noted when it has been restored, before a snapshot or a
 * crash destroys it, and at the end. `FinalReplay` then checks these states.
 */

import type {
  Configuration,
  Entry,
  Index,
  SnapshotMetadata,
} from '../../../packages/core/src/index.ts';
import type { MemberView, Observer } from '../plan/observer.ts';
import { blaming, FinalReplay } from './final-replay.ts';
import type { SampledMachine } from './system.ts';

/** What it needs of a Raft cluster. */
interface Cluster {
  readonly members: readonly MemberView[];
  readonly acting: MemberView | null;
  readonly roster: { readonly bootstrap: Configuration };
  readonly choices: { mix(word: number): void };
}

export class SampledStates implements Observer {
  readonly #world: Cluster;
  readonly #replay: FinalReplay;
  /** The machine that restores a snapshot. During a boot its member does not have it yet. */
  #restoring: SampledMachine | null = null;

  constructor(world: Cluster, createReplay: () => SampledMachine) {
    this.#world = world;
    this.#replay = new FinalReplay(createReplay);
  }

  beforeRestore(machine: SampledMachine): void {
    this.#restoring = machine;
    const member = this.#world.acting;
    if (member?.machine === machine) this.#noteRunning(member);
  }

  onRestore(member: MemberView, { lastIncludedIndex }: SnapshotMetadata): void {
    // Several members may be in the middle of a streamed restore.
    const machine = member.machine as SampledMachine | null;
    this.#note(member, lastIncludedIndex, machine ?? this.#restoring!);
  }

  onCrash(member: MemberView): void {
    this.#noteRunning(member);
  }

  onApply(_member: MemberView, entry: Entry): void {
    this.#replay.noteEntry(entry);
  }

  onEnd(): void {
    for (const member of this.#world.members) this.#noteRunning(member);
    this.#replay.check(this.#world.roster.bootstrap);
  }

  #noteRunning(member: MemberView): void {
    const { replica, machine } = member;
    if (replica !== null) this.#note(member, replica.appliedIndex, machine as SampledMachine);
  }

  #note(member: MemberView, index: Index, machine: SampledMachine): void {
    const { hi, lo } = blaming(member.name, () => machine.stateDigest());
    this.#replay.noteState({ member, index, digest: { hi, lo } });
    this.#world.choices.mix(hi);
    this.#world.choices.mix(lo);
  }
}
