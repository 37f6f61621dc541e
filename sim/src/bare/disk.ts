/**
 * A simulated disk that stores objects instead of bytes. Writes take time and complete in order,
 * and a crash loses the newest ones.
 */

import type {
  Entry,
  HardState,
  Index,
  Message,
  Persist,
  Recovered,
  SnapshotChunk,
  SnapshotMetadata,
} from '../../../packages/core/src/index.ts';
import type { Engine } from '../engine/engine.ts';
import type { Process } from '../engine/process.ts';
import type { CrashFate, DiskFault, MemberView } from '../plan/observer.ts';
import { EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import { type LatencyKnobs, sampleLatency } from '../time/latency.ts';
import type { Stream } from '../time/random.ts';
import { StreamDraw } from '../workloads/user-workload.ts';

/** Creates a message for the core. The timestamp is filled in when the member handles it. */
export type Input = (at: number) => Message;

/** All that survives a crash. */
export interface Contents {
  hardState: HardState;
  entries: Entry[];
  snapshot: SnapshotMetadata | null;
  repairUntil: Index;
}

export class BareDisk {
  /** The core's writes that are not durable yet, oldest first. */
  readonly pending: Persist[] = [];
  readonly #world: Engine<Process>;
  readonly #member: Process & MemberView;
  readonly #random: Stream;
  readonly #configuration: Recovered['configuration'];
  #contents: Contents;
  #latency: LatencyKnobs;
  #busyUntil: Micros = 0;
  #slowness = 1;

  constructor(world: Engine<Process>, member: Process & MemberView, stored: Recovered) {
    this.#world = world;
    this.#member = member;
    this.#random = world.randomness.own('disk', member.id, 0);
    this.#latency = world.plan.disk.fsync;
    this.#configuration = stored.configuration;
    const { hardState, entries } = stored;
    this.#contents = { hardState, entries: [...entries], snapshot: null, repairUntil: 0 };
  }

  get contents(): Readonly<Contents> {
    return this.#contents;
  }

  copy(): Contents {
    return { ...this.#contents, entries: [...this.#contents.entries] };
  }

  replace(contents: Contents): void {
    this.#contents = contents;
  }

  recover(promised: number): Recovered {
    const { hardState, snapshot, entries, repairUntil } = this.copy();
    const [configuration, applied] = [this.#configuration, snapshot?.lastIncludedIndex ?? 0];
    return { hardState, snapshot, entries, configuration, applied, repairUntil, promised };
  }

  persist(write: Persist): void {
    const { seq } = write;
    this.pending.push(write);
    this.#later(EventKind.Persisted, seq, () => {
      this.#store(this.pending.shift()!);
      for (const observer of this.#world.observers.durable) observer.onDurable(this.#member, seq);
      return (at) => ({ type: 'Persisted', at, seq });
    });
  }

  /** Damage shows once the snapshot is complete, as with a checksum. */
  storeChunk(
    { snapshot: { id, size }, offset: from, data }: SnapshotChunk,
    isDamaged: boolean,
  ): void {
    const offset = from + data.length;
    const complete = offset === size;
    this.#later(EventKind.SnapshotWritten, offset, () => (at) => {
      if (complete && isDamaged) return { type: 'SnapshotUnavailable', at, snapshotId: id };
      return { type: 'SnapshotStored', at, snapshotId: id, offset, complete };
    });
  }

  storeSnapshot(snapshot: SnapshotMetadata, keep: number): void {
    this.#later(EventKind.SnapshotSealed, snapshot.lastIncludedIndex, () => {
      const disk = this.#contents;
      disk.snapshot = snapshot;
      disk.entries = disk.entries.filter(({ index }) => index > snapshot.lastIncludedIndex);
      return (at) => ({ type: 'Compact', at, snapshot, keep });
    });
  }

  /** From now on every write takes at most `latency`, also those in progress. */
  heal(latency: Micros): void {
    this.#slowness = 1;
    this.#latency = { distribution: 'uniform', minimum: 0, mean: latency >> 1 };
    this.#busyUntil = Math.min(this.#busyUntil, this.#world.now + latency);
    this.#world.speedUpDisk(this.#member, latency);
  }

  crash(asked: CrashFate): void {
    const draw = new StreamDraw(this.#random);
    const { crash } = this.#world.plan.disk;
    const weights = crash.kept + crash.torn === 0 ? { ...crash, dropped: 1 } : crash;
    const fate = asked === 'drawn' ? draw.weighted(weights) : asked;
    const writes = this.pending.splice(0);
    const count = { kept: writes.length, dropped: 0, torn: draw.integer(0, writes.length) }[fate];
    for (const write of writes.slice(0, count)) this.#store(write);
  }

  inject(fault: DiskFault): boolean {
    if (fault.kind === 'slow') this.#slowness = fault.factor;
    else if (fault.kind === 'stall') this.#occupy(fault.duration);
    else return false;
    return true;
  }

  #store({ snapshot, truncateFrom, entries, hardState, repairUntil }: Persist): void {
    const disk = this.#contents;
    if (snapshot !== null) [disk.snapshot, disk.entries] = [snapshot, []];
    if (truncateFrom > 0) disk.entries = disk.entries.filter(({ index }) => index < truncateFrom);
    for (let n = 0; n < entries.length; n += 1) disk.entries.push(entries[n]!);
    disk.hardState = hardState;
    disk.repairUntil = repairUntil ?? disk.repairUntil;
  }

  /**
   * Calls `finish` when a write completes, and gives its result to the core. If the member crashes
   * first, `finish` is never called.
   */
  #later(kind: number, ordinal: number, finish: () => Input): void {
    const world = this.#world;
    this.#occupy(this.#slowness * sampleLatency(this.#latency, this.#random.uint32()));
    world.scheduleDisk(this.#member, this.#busyUntil - world.now, () =>
      world.completed(this.#member, kind, ordinal, finish()),
    );
  }

  #occupy(duration: Micros): void {
    this.#busyUntil = Math.max(this.#busyUntil, this.#world.now + duration);
  }
}
