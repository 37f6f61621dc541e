/**
 * An operator's backup: copies the state of a running member piece by piece. Restored elsewhere,
 * the copy must have the digest that the member reported (S19).
 */

import { hexOf } from '../../../packages/codec/src/index.ts';
import type { SnapshotMetadata } from '../../../packages/core/src/index.ts';
import {
  type Capture,
  ClusterTime,
  ReplicatedState,
  type StateMachine,
} from '../../../packages/replica/src/index.ts';
import { closeMachine } from '../machine/checked-class.ts';
import type { SpacedMachine } from '../machine/system.ts';
import { FUTURE_LEVEL } from '../plan/settings.ts';
import { EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import { msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import type { SimMember } from './member.ts';
import type { World } from './world.ts';

export interface CopiedState {
  readonly snapshot: SnapshotMetadata;
  readonly bytes: Uint8Array;
}

export function restoreCopy(
  { snapshot, bytes }: CopiedState,
  machine: StateMachine,
): ReplicatedState {
  const state = new ReplicatedState(
    machine,
    new ClusterTime(0),
    snapshot.configuration,
    undefined,
    FUTURE_LEVEL,
  );
  state.restore(snapshot, [bytes], 0);
  return state;
}

export class Backup {
  /** Called with the copied state, or with null if the backup has failed or its rows are corrupt. */
  onEnd: ((copy: CopiedState | null, isCorrupt: boolean) => void) | undefined;
  outcome: 'complete' | 'failed' | 'cut off' | null = null;
  readonly #world: World;
  readonly #member: SimMember;
  readonly #boots: number;
  readonly #createMachine: () => StateMachine;
  /** Delay until the operator reads the next piece. */
  readonly #pause: Micros;
  readonly #pieces: Uint8Array[] = [];
  readonly #omittedDigests: boolean | undefined;

  constructor(world: World, member: SimMember, createMachine: () => StateMachine, pause: Micros) {
    this.#world = world;
    this.#member = member;
    this.#boots = member.boots;
    this.#createMachine = createMachine;
    this.#pause = pause;
    this.#omittedDigests = world.spacedStates?.omitsDigests;
  }

  read(capture: Capture): void {
    const { replica, boots } = this.#member;
    if (replica === null || boots !== this.#boots) {
      this.#end('cut off');
      return;
    }

    let piece: Uint8Array | null | undefined;
    try {
      piece = capture.next();
    } catch {
      // A snapshot has replaced the state.
      this.#end('failed');
      return;
    }

    if (piece === undefined) capture.more(() => this.#readLater(capture, 0));
    // Only a faulty disk gets this far with corrupt rows, and the operator is warned of them.
    else if (piece === null && capture.isCorrupt) this.#end('failed', true);
    else if (piece === null) this.#check(capture);
    else {
      this.#pieces.push(piece);
      this.#readLater(capture, this.#pause);
    }
  }

  /** Gives up another capture of the same member, after its first piece. */
  abandon(capture: Capture): void {
    capture.next();
    capture.release();
    this.#close();
  }

  #end(outcome: NonNullable<Backup['outcome']>, isCorrupt = false): void {
    this.outcome = outcome;
    this.#world.note(`operator:backup ${outcome}`);
    if (outcome !== 'cut off') this.#close();
    if (outcome !== 'complete') this.onEnd?.(null, isCorrupt);
  }

  #close(): void {
    const { rows } = this.#member;
    if (rows?.isUsed) rows.backupEnded();
  }

  #readLater(capture: Capture, pause: Micros): void {
    this.#world.defer(pause, EventKind.Later, this.#member.id, () => this.read(capture));
  }

  #check({ about, size, checksum }: Capture): void {
    const { index, term, configuration, configurationIndex, stateDigest } = about;
    const position = { lastIncludedIndex: index, lastIncludedTerm: term };
    const snapshot = {
      id: 'backup',
      ...position,
      configuration,
      configurationIndex,
      size,
      checksum,
    };
    const bytes = new Uint8Array(size);
    let end = 0;
    for (const piece of this.#pieces) {
      bytes.set(piece, end);
      end += piece.length;
    }

    const machine = this.#createMachine();
    const { hi, lo } = restoreCopy({ snapshot, bytes }, machine).digest();
    const { spacedStates } = this.#world;
    const isComparable = spacedStates?.omitsDigests === this.#omittedDigests;
    const isSound = !isComparable || hexOf(hi) + hexOf(lo) === stateDigest;
    if (isSound) spacedStates?.compare('a restored backup', index, machine as SpacedMachine);
    closeMachine(machine);
    this.#end('complete');
    if (isSound) {
      this.onEnd?.({ snapshot, bytes }, false);
      return;
    }

    throw new Violation(
      'S19',
      msg`a backup of ${this.#member} at index ${ref.index(index)} restores a state that differs from the member's state at that index`,
    );
  }
}
