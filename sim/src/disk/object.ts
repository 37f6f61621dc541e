/**
 * A simulated disk that stores objects by reference, without encoding them. It has the order,
 * grouping and durability of the real store: one fsync at a time, later operations form the next
 * group, and a crash keeps or loses the current group as a whole. It supports all faults but damage
 * to bytes, for which it returns false.
 *
 * Invariants: when an operation completes, all earlier ones are durable; recovery returns exactly
 * the durable state.
 */

import { allocateOffHeap } from '../../../packages/codec/src/index.ts';
import type {
  Configuration,
  Entry,
  HardState,
  Index,
  Persist,
  SnapshotMetadata,
} from '../../../packages/core/src/index.ts';
import type { RowStore } from '../../../packages/replica/src/index.ts';
import { assertStore, rowsInForce, withRows } from '../../../packages/store/src/index.ts';
import type { DiskFault, RowStep } from '../plan/observer.ts';
import type { Disk, DiskHost, DiskOptions, Recovery } from './disk.ts';
import { resolveCrash, TransientFault } from './disk-faults.ts';
import { SimulatedRows } from './rows.ts';

type Operation =
  | Persist
  | { readonly seq: -1; readonly kind: 'write'; readonly id: string; readonly end: number }
  | {
      readonly seq: -1;
      readonly kind: 'seal';
      readonly metadata: SnapshotMetadata;
      readonly compactTo: Index;
      readonly storedFrom: Index;
    }
  | { readonly seq: -1; readonly kind: 'bootstrap'; readonly configuration: Configuration };

interface SnapshotBytes {
  bytes: Uint8Array;
  size: number;
}

export function createObjectDisk(options: DiskOptions): Disk {
  return new ObjectDisk(options);
}

class ObjectDisk implements Disk {
  readonly #options: DiskOptions;
  readonly #host: DiskHost;
  readonly #faults: TransientFault;

  // Durable state.
  #bootstrap: Configuration;
  #hardState: HardState;
  #snapshot: SnapshotMetadata | null;
  /** The index before `#entries[0]`. */
  #floor: Index;
  readonly #entries: Entry[];
  /** Recovery leaves out the entries up to here. */
  #compactedTo: Index = 0;

  /** Snapshots by id. They are readable at once, and a crash drops all but the one in force. */
  readonly #snapshots = new Map<string, SnapshotBytes>();
  #dropped: string[] = [];

  #queue: Operation[] = [];
  #flight: Operation[] = [];
  /** Set by an error after which the disk cannot be used; only a crash clears it. */
  #broken: string | null = null;
  /** After NO_SPACE, the write that must be repeated first; later ones are ignored until then. */
  #refusedFrom = 0;
  readonly #onGroupEnd = (): void => this.#endGroup();

  readonly #rows: SimulatedRows | null;

  constructor(options: DiskOptions) {
    const { core } = options.bootstrap;
    this.#options = options;
    this.#host = options.host;
    this.#faults = new TransientFault(options.host, options.knobs);
    this.#rows = options.hasRows ? new SimulatedRows(options, this.#faults, null) : null;
    this.#bootstrap = core.configuration;
    this.#hardState = core.hardState;
    this.#snapshot = core.snapshot;
    this.#entries = [...core.entries];
    const before = core.snapshot?.lastIncludedIndex ?? 0;
    this.#floor = this.#entries.length > 0 ? this.#entries[0]!.index - 1 : before;
  }

  get rowStep(): RowStep | null {
    return this.#rows?.step ?? null;
  }

  get storedRows(): SimulatedRows['stored'] {
    return this.#rows?.stored ?? null;
  }

  openRows(): RowStore | null {
    return this.#rows?.open() ?? null;
  }

  get pending(): boolean {
    return this.#flight.length + this.#queue.length > 0;
  }

  get willFailRead(): boolean {
    return this.#faults.willFailRead;
  }

  get isIdle(): boolean {
    return !this.pending && !this.#rows?.isBusy;
  }

  get storedSnapshot(): string | undefined {
    return this.#snapshot?.size ? this.#snapshot.id : undefined;
  }

  audit(usesRows: boolean): void {
    this.#rows?.audit(usesRows);
  }

  get tainted(): boolean {
    return false;
  }

  persist(write: Persist): void {
    if (this.#broken !== null) {
      this.#host.persistFailed(write.seq, this.#broken);
      return;
    }
    if (this.#refusedFrom !== 0) {
      if (write.seq !== this.#refusedFrom) return;
      this.#refusedFrom = 0;
    }
    this.#enqueue(write);
  }

  writeSnapshot(id: string, offset: number, bytes: Uint8Array): void {
    if (this.#broken !== null) {
      this.#host.snapshotFailed(id, this.#broken);
      return;
    }

    let snapshot = this.#snapshots.get(id);
    if (snapshot === undefined || offset === 0) {
      snapshot = { bytes: allocateOffHeap(bytes.length), size: 0 };
      this.#snapshots.set(id, snapshot);
    }

    if (offset !== snapshot.size) {
      this.#host.snapshotFailed(id, 'GAP');
      return;
    }

    const end = offset + bytes.length;
    if (end > snapshot.bytes.length) {
      const larger = new Uint8Array(Math.max(end, snapshot.bytes.length * 2));
      larger.set(snapshot.bytes.subarray(0, offset));
      snapshot.bytes = larger;
    }

    snapshot.bytes.set(bytes, offset);
    snapshot.size = end;
    this.#dropped = this.#dropped.filter((dropped) => dropped !== id);
    this.#enqueue({ seq: -1, kind: 'write', id, end });
  }

  sealSnapshot(metadata: SnapshotMetadata, compactTo: Index, storedFrom = Infinity): void {
    const isWhole = (this.#snapshots.get(metadata.id)?.size ?? 0) === metadata.size;
    const refusal = this.#broken ?? (isWhole ? null : 'SNAPSHOT_INCOMPLETE');
    if (refusal !== null) this.#host.snapshotFailed(metadata.id, refusal);
    else this.#enqueue({ seq: -1, kind: 'seal', metadata, compactTo, storedFrom });
  }

  readSnapshot(id: string, offset: number, length: number): void {
    const read = (): void => {
      if (this.#faults.holds(read)) return;
      const failed = this.#faults.takeReadFailure();
      const snapshot = this.#snapshots.get(id);
      if (failed || snapshot === undefined) {
        this.#host.snapshotFailed(id, failed ? 'EIO' : 'UNKNOWN_SNAPSHOT');
        return;
      }
      const end = Math.min(offset + length, snapshot.size);
      this.#host.snapshotRead(id, offset, snapshot.bytes.subarray(Math.min(offset, end), end));
    };
    this.#host.after(this.#faults.readDelay(), read);
  }

  readEntries(from: Index, maxEntries: number): void {
    const read = (): void => {
      if (this.#faults.holds(read)) return;
      const isThere = !this.#faults.takeReadFailure() && from > this.#floor;
      const first = from - this.#floor - 1;
      this.#host.entriesRead?.(from, isThere ? this.#entries.slice(first, first + maxEntries) : []);
    };
    this.#host.after(this.#faults.readDelay(), read);
  }

  dropSnapshot(id: string): void {
    this.#dropped.push(id);
    if (!this.pending) this.#forgetDropped();
  }

  writeBootstrap(configuration: Configuration): void {
    if (this.#broken !== null) this.#host.bootstrapFailed(this.#broken);
    else this.#enqueue({ seq: -1, kind: 'bootstrap', configuration });
  }

  heal(latency: number): void {
    this.#faults.heal(latency);
  }

  inject(fault: DiskFault): boolean {
    return this.#faults.inject(fault);
  }

  crash(how: 'kept' | 'dropped' | 'torn' | 'drawn'): void {
    const fate = resolveCrash(how, this.#host, this.#options.knobs);
    // A group is one record with one checksum, so a torn group is lost.
    if (fate === 'kept') for (const operation of this.#flight) this.#apply(operation);
    this.#flight = [];
    this.#queue = [];
    this.#dropped = [];
    this.#broken = null;
    this.#refusedFrom = 0;
    this.#faults.crash();
    this.#rows?.crash(fate);
  }

  recover(): Recovery {
    for (const id of this.#snapshots.keys()) {
      if (id !== this.#snapshot?.id) this.#snapshots.delete(id);
    }
    const core = {
      hardState: this.#hardState,
      snapshot: this.#snapshot,
      entries: this.#entries.slice(Math.max(0, this.#compactedTo - this.#floor)),
      configuration: this.#bootstrap,
      applied: this.#snapshot?.lastIncludedIndex ?? 0,
      repairUntil: this.#options.bootstrap.core.repairUntil,
    };
    const { incarnation } = this.#options;
    const rows = this.#rows?.recover() ?? null;
    const inForce = rowsInForce(rows?.saved.snapshot, core.snapshot ? [core.snapshot] : []);
    const member = withRows({ core, incarnation }, inForce);
    return { outcome: 'intact', member: this.#rows?.attachTo(member, rows) ?? member };
  }

  #enqueue(operation: Operation): void {
    this.#queue.push(operation);
    if (this.#flight.length === 0) this.#startGroup();
  }

  #startGroup(): void {
    const empty = this.#flight;
    this.#flight = this.#queue;
    this.#queue = empty;
    const delay = this.#faults.writeDelay() + this.#faults.fsyncDelay();
    this.#host.after(delay, this.#onGroupEnd);
  }

  #endGroup(): void {
    if (this.#faults.holds(this.#onGroupEnd)) return;
    const failure = this.#faults.takeWriteFailure();
    if (failure !== null) {
      // Nothing of it was written, so it must not survive a crash.
      const refused = this.#flight;
      this.#flight = [];
      this.#fail(refused, failure);
    } else if (this.#faults.takeFsyncFailure()) {
      // Written, but not synced: the crash decides whether it survives, so it stays in progress.
      this.#fail(this.#flight, 'FSYNC_FAILED');
    } else {
      this.#completeGroup();
    }
  }

  #completeGroup(): void {
    const group = this.#flight;
    let seq = -1;
    for (let i = 0; i < group.length; i += 1) {
      const operation = group[i]!;
      this.#apply(operation);
      if (operation.seq > seq) seq = operation.seq;
    }

    if (seq >= 0) {
      this.#host.durable(seq);
      this.#host.persisted(seq);
    }

    for (let i = 0; i < group.length; i += 1) this.#report(group[i]!);
    while (group.length > 0) group.pop();
    if (this.#dropped.length > 0) this.#forgetDropped();
    if (this.#queue.length > 0) this.#startGroup();
  }

  #apply(operation: Operation): void {
    if (!('kind' in operation)) {
      this.#applyPersist(operation);
    } else if (operation.kind === 'bootstrap') {
      this.#bootstrap = operation.configuration;
    } else if (operation.kind === 'seal') {
      this.#snapshot = operation.metadata;
      const { compactTo, storedFrom } = operation;
      this.#compactedTo = Math.max(this.#compactedTo, compactTo);
      const drop = Math.min(
        Math.min(compactTo, storedFrom - 1) - this.#floor,
        this.#entries.length,
      );
      if (drop > 0) {
        this.#entries.splice(0, drop);
        this.#floor += drop;
      }
    }
  }

  #applyPersist(write: Persist): void {
    const entries = this.#entries;
    if (write.snapshot !== null) {
      const stored = this.#snapshots.get(write.snapshot.id);
      assertStore(
        (stored?.size ?? 0) === write.snapshot.size,
        'an installed snapshot is stored whole',
      );
      this.#snapshot = write.snapshot;
      this.#floor = write.snapshot.lastIncludedIndex;
      entries.length = 0;
    }

    if (write.truncateFrom !== 0) {
      const kept = write.truncateFrom - this.#floor - 1;
      assertStore(kept >= 0, 'nothing at or before the base is truncated');
      if (kept < entries.length) entries.length = kept;
    }

    for (let i = 0; i < write.entries.length; i += 1) {
      const entry = write.entries[i]!;
      assertStore(entry.index === this.#floor + entries.length + 1, 'the log has no gap');
      entries.push(entry);
    }
    this.#hardState = write.hardState;
  }

  #report(operation: Operation): void {
    if (!('kind' in operation)) return;
    if (operation.kind === 'write') this.#host.snapshotWritten(operation.id, operation.end);
    else if (operation.kind === 'seal') this.#host.snapshotSealed(operation.metadata.id);
    else this.#host.bootstrapWritten();
  }

  /** Reports a failed group. One persistFailed covers its seq and all later ones. */
  #fail(group: readonly Operation[], code: string): void {
    const refused = group.concat(this.#queue);
    this.#queue = [];
    const first = refused.find((operation) => operation.seq >= 0);
    if (code !== 'NO_SPACE') this.#broken = code;
    else if (first !== undefined) this.#refusedFrom = first.seq;

    if (first !== undefined) this.#host.persistFailed(first.seq, code);
    for (const operation of refused) {
      if (!('kind' in operation)) continue;
      if (operation.kind === 'bootstrap') {
        this.#host.bootstrapFailed(code);
        continue;
      }
      const id = operation.kind === 'write' ? operation.id : operation.metadata.id;
      this.#host.snapshotFailed(id, code);
    }
  }

  #forgetDropped(): void {
    for (const id of this.#dropped) if (id !== this.#snapshot?.id) this.#snapshots.delete(id);
    this.#dropped = this.#dropped.filter((id) => id === this.#snapshot?.id);
  }
}
