/**
 * Compares the states of a user's machine in a run with sampled checks, where no digest is taken
 * after each command. A member's state is noted when it has been restored, before a snapshot or a
 * crash destroys it, and at the end. Then one more machine applies the whole log, and must pass
 * through each of these states.
 */

import type {
  Configuration,
  Entry,
  Index,
  SnapshotMetadata,
} from '../../../packages/core/src/index.ts';
import type { Digest, MemberView, Observer } from '../plan/observer.ts';
import { unhandledError } from '../properties/s22-bounds.ts';
import { msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { Replay } from './replay.ts';
import type { SampledMachine } from './system.ts';

/** What it needs of a Raft cluster. */
interface Cluster {
  readonly members: readonly MemberView[];
  readonly acting: MemberView | null;
  readonly roster: { readonly bootstrap: Configuration };
  readonly choices: { mix(word: number): void };
}

interface Sample {
  readonly member: MemberView;
  readonly index: Index;
  readonly digest: Digest;
}

/** The name of the machine that applies the whole log, in messages. */
const REPLAY = 'a replay of the log';

export class SampledStates implements Observer {
  readonly #world: Cluster;
  readonly #createReplay: () => SampledMachine;
  readonly #log: Entry[] = [];
  readonly #samples: Sample[] = [];
  /** The machine that restores a snapshot. During a boot its member does not have it yet. */
  #restoring: SampledMachine | null = null;

  constructor(world: Cluster, createReplay: () => SampledMachine) {
    this.#world = world;
    this.#createReplay = createReplay;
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
    if (entry.index === this.#log.length + 1) this.#log.push(entry);
  }

  onEnd(): void {
    for (const member of this.#world.members) this.#noteRunning(member);

    const replay = new Replay(this.#createReplay(), this.#world.roster.bootstrap);
    for (const { member, index, digest } of this.#samples.sort((a, b) => a.index - b.index)) {
      const expected = blaming(REPLAY, () => {
        while (replay.index < index) replay.apply(this.#log[replay.index]!);
        return replay.machine.stateDigest();
      });
      if (expected.hi === digest.hi && expected.lo === digest.lo) continue;
      throw new Violation(
        'S20',
        msg`at index ${ref.index(index)} the state of ${member} differs from that of ${REPLAY}`,
      );
    }
  }

  #noteRunning(member: MemberView): void {
    const { replica, machine } = member;
    if (replica !== null) this.#note(member, replica.appliedIndex, machine as SampledMachine);
  }

  #note(member: MemberView, index: Index, machine: SampledMachine): void {
    const { hi, lo } = blaming(member.name, () => machine.stateDigest());
    this.#samples.push({ member, index, digest: { hi, lo } });
    this.#world.choices.mix(hi);
    this.#world.choices.mix(lo);
  }
}

function blaming<T>(name: string, action: () => T): T {
  try {
    return action();
  } catch (thrown) {
    throw unhandledError(name, thrown);
  }
}
