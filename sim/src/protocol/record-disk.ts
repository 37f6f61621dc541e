/**
 * The disk of a protocol's member: records by key, written in groups like on the disks of Raft
 * members (disk/object.ts): one sync is in progress, and later writes form the next group. A crash
 * keeps the current group, drops it, or tears it, so that only its first few records are written. A
 * single record is written completely or not at all, as with a checksum; writes reported as durable
 * are kept. Reading returns a frozen copy, as if the records were stored as bytes.
 */

import { resolveCrash, TransientFault } from '../disk/disk-faults.ts';
import type { CrashFate, DiskFault } from '../plan/observer.ts';
import type { DiskKnobs } from '../plan/plan.ts';
import { asReceived, asSent } from './carried.ts';

/** The disk's interface to its process. Scheduled actions are dropped if the process crashes. */
export interface RecordDiskHost {
  after(delay: number, action: () => void): void;
  /** A random uint32, keyed by purpose. */
  draw(purpose: string): number;
  /** The write with this tag is durable. */
  persisted(tag: unknown): void;
  /** False while no write may fail, since too many members would then be down. */
  mayFail?(): boolean;
  /** Reports a failed write. The member must not continue until its process has restarted. */
  failed(code: string): void;
}

interface Write {
  readonly tag: unknown;
  readonly keys: readonly string[];
  /** Null in place of a value deletes the record. */
  readonly values: readonly unknown[];
}

const recordsIn = (writes: readonly Write[]): number =>
  writes.reduce((sum, { keys }) => sum + keys.length, 0);
const hasSeveral = ({ keys }: Write): boolean => keys.length > 1;

export class RecordDisk {
  readonly #host: RecordDiskHost;
  readonly #knobs: DiskKnobs;
  readonly #transientFault: TransientFault;
  readonly #durable = new Map<string, unknown>();
  readonly #damaged = new Set<string>();
  #queue: Write[] = [];
  #inFlight: Write[] = [];
  #isBroken = false;
  /** How many records have been written so far. */
  written = 0;
  /** Whether a fault has erased or damaged a durable record. */
  hasLostRecords = false;
  /**
   * Copies of the durable, undamaged records, except for the keys in #changed, which were
   * written since the last read.
   */
  readonly #view = new Map<string, unknown>();
  readonly #changed = new Set<string>();

  constructor(host: RecordDiskHost, knobs: DiskKnobs) {
    this.#host = host;
    this.#knobs = knobs;
    this.#transientFault = new TransientFault(host, knobs);
  }

  /** Whether a write is in progress. */
  get pending(): boolean {
    return this.#inFlight.length + this.#queue.length > 0;
  }

  /** True from a failed write until the member has stopped. */
  get isBroken(): boolean {
    return this.#isBroken;
  }

  /** The records that are durable and readable now; the map changes with the disk. */
  get records(): ReadonlyMap<string, unknown> {
    if (this.#changed.size === 0) return this.#view;
    for (const key of this.#changed) {
      const value = this.#damaged.has(key) ? undefined : this.#durable.get(key);
      if (value === undefined) this.#view.delete(key);
      else this.#view.set(key, asReceived(value));
    }
    this.#changed.clear();
    return this.#view;
  }

  /** Queues a write. The records must already be validated and frozen. */
  persist(records: Readonly<Record<string, unknown>>, tag: unknown): void {
    if (this.#isBroken) return;
    const keys = Object.keys(records);
    this.#queue.push({ tag, keys, values: keys.map((key) => records[key]) });
    if (this.#inFlight.length === 0) this.#startGroup();
  }

  /** Returns all readable records, and the keys of damaged ones, which are then removed. */
  recover(): {
    readonly records: ReadonlyMap<string, unknown>;
    readonly damaged: readonly string[];
  } {
    const damaged = [...this.#damaged];
    for (const key of damaged) this.#durable.delete(key);
    this.#damaged.clear();
    // The order of the view depends on when it was read.
    const { records } = this;
    const copies = new Map<string, unknown>();
    for (const key of this.#durable.keys()) copies.set(key, asSent(records.get(key)));
    return { records: copies, damaged };
  }

  crash(how: CrashFate): void {
    const fate = resolveCrash(how, this.#host, this.#knobs);
    const records = recordsIn(this.#inFlight);
    const kept = fate === 'kept' ? records : 0;
    const torn = fate === 'torn' ? this.#host.draw('record/torn') % (records + 1) : kept;
    this.keepRecords(torn, true);

    this.#inFlight = [];
    this.#queue = [];
    this.#isBroken = false;
    this.#transientFault.crash();
  }

  /**
   * The number of records in all pending writes. The fuzzer uses it to choose how many survive a
   * crash.
   */
  get pendingRecords(): number {
    return recordsIn(this.#inFlight) + recordsIn(this.#queue);
  }

  /** Whether a pending write has several records, so that a crash could keep only some of them. */
  get mayTear(): boolean {
    return this.#inFlight.some(hasSeveral) || this.#queue.some(hasSeveral);
  }

  /** For a schedule: makes the oldest pending write durable, and returns it. */
  completeOldest(): { readonly tag: unknown } | undefined {
    const write = this.#inFlight.shift() ?? this.#queue.shift();
    if (write !== undefined) this.#write(write);
    return write;
  }

  /**
   * Makes the first `count` pending records durable, so that they survive a crash. Unless `mayTear`
   * is set, the count is rounded up to whole writes.
   */
  keepRecords(count: number, mayTear: boolean): void {
    const end = this.written + count;
    for (const write of [...this.#inFlight, ...this.#queue]) {
      if (this.written < end) this.#write(write, mayTear ? end - this.written : Infinity);
    }
  }

  clear(): void {
    this.hasLostRecords = true;
    for (const key of this.#durable.keys()) this.#changed.add(key);
    this.#durable.clear();
    this.#damaged.clear();
  }

  heal(latency: number): void {
    this.#transientFault.heal(latency);
  }

  /** Injects a fault. Returns false if there is nothing that it can affect. */
  inject(fault: DiskFault): boolean {
    return fault.kind === 'bit-rot' ? this.#rot() : this.#transientFault.inject(fault);
  }

  #rot(): boolean {
    const intact = [...this.#durable.keys()].filter((key) => !this.#damaged.has(key)).sort();
    if (intact.length === 0) return false;
    const key = intact[this.#host.draw('record/rot') % intact.length]!;
    this.hasLostRecords = true;
    this.#damaged.add(key);
    this.#changed.add(key);
    return true;
  }

  readonly #onGroupEnd = (): void => this.#endGroup();

  #startGroup(): void {
    this.#inFlight = this.#queue;
    this.#queue = [];
    const delay = this.#transientFault.writeDelay() + this.#transientFault.fsyncDelay();
    this.#host.after(delay, this.#onGroupEnd);
  }

  #endGroup(): void {
    if (this.#transientFault.holds(this.#onGroupEnd)) return;
    const refused = this.#transientFault.takeWriteFailure();
    const fails = refused !== null || this.#transientFault.takeFsyncFailure();
    if (fails && this.#host.mayFail?.() !== false) {
      // Refused writes were not executed, so no crash may keep them; writes that were not synced
      // may be kept or lost.
      if (refused !== null) this.#inFlight = [];
      this.#isBroken = true;
      this.#host.failed(refused ?? 'FSYNC_FAILED');
      return;
    }

    const group = this.#inFlight;
    this.#inFlight = [];
    for (const write of group) this.#write(write);
    for (const { tag } of group) this.#host.persisted(tag);
    if (this.#queue.length > 0) this.#startGroup();
  }

  #write({ keys, values }: Write, most = keys.length): void {
    for (let n = 0; n < keys.length && n < most; n += 1) {
      const key = keys[n]!;
      const value = values[n];
      this.written += 1;
      if (this.#damaged.size > 0) this.#damaged.delete(key);
      this.#changed.add(key);
      if (value === null) this.#durable.delete(key);
      else this.#durable.set(key, value);
    }
  }
}
