/**
 * A simulated disk of bytes: the production store over a simulated LevelDB over simulated files.
 * Faults change only bytes, and the production code must notice them. This file decides when things
 * happen, and does not interpret the bytes.
 *
 * Two combinations are left out, since no store on one disk can notice them. The first is a power
 * loss together with damage to the last commits, under `durability: default` (half of the disks use
 * `paranoid`). So after damage the tail marker survives the next crash, and after a crash that lost
 * its last change nothing is damaged until recovery has run.
 *
 * The second is stale or misplaced sectors together with other damage: older bytes look valid, so
 * the log and the tail marker could both return to the same older state. So between two recoveries
 * there is either one fault of this kind, or any number of others.
 */

import type { Configuration, Persist, SnapshotMetadata } from '../../../packages/core/src/index.ts';
import type { RowStore } from '../../../packages/replica/src/index.ts';
import {
  type Batch,
  type BatchPolicy,
  CURRENT_FILE,
  createDirectory,
  type Engine,
  type FreshDirectory,
  MemberStore,
  type Resumption,
  recover,
  SLOT_OFFSETS,
  type Slot,
  scanLevelDirectory,
  TAIL_MARKER_BYTES,
  TAIL_MARKER_FILE,
  type Verdict,
} from '../../../packages/store/src/index.ts';
import type { DiskFault, RowStep } from '../plan/observer.ts';
import type { Disk, DiskHost, DiskOptions, Recovery } from './disk.ts';
import { resolveCrash, TransientFault } from './disk-faults.ts';
import { SimulatedFiles } from './files.ts';
import { flipBit } from './flip-bit.ts';
import { repairManifest, SimulatedLevel } from './leveldb.ts';
import { LogReadBack } from './log-read-back.ts';
import { RecordAudit } from './record-audit.ts';
import { SimulatedRows } from './rows.ts';
import { StoreEfficiencyRules } from './store-efficiency-rules.ts';
import { StoreParts } from './store-parts.ts';
import { storeViolation } from './store-violation.ts';

/** Delay until an unsynced change of the tail marker is synced, as in the production engine. */
const TAIL_MARKER_DELAY = 100_000;

/**
 * Sizes of LevelDB's write buffer. The real one has 4 MiB, which no run fills. With small ones
 * LevelDB switches logs, writes tables and merges them all the time, which costs as much as many
 * commits. So most disks have a medium one, and some member of most runs has a small one.
 */
const WRITE_BUFFERS: readonly number[] = [1 << 13, 1 << 15, 1 << 17, 1 << 17, 1 << 19, 1 << 19];

/** Small limits, so that short runs reach them. */
const BATCHES: BatchPolicy = { groupBytes: 2000, chunkBytes: 2000, deletes: 8, reclaimedChunks: 5 };

/**
 * Groups of files, so that damage affects the few bytes of CURRENT as often as the many of a table.
 */
const FILE_GROUPS: readonly ((name: string) => boolean)[] = [
  (name) => name.endsWith('.log'),
  (name) => name.endsWith('.ldb'),
  (name) => name.startsWith('MANIFEST'),
  (name) => name === CURRENT_FILE,
  (name) => name === TAIL_MARKER_FILE,
];

export function createByteDisk(options: DiskOptions): Disk {
  return new ByteDisk(options);
}

export class ByteDisk implements Disk, Engine {
  readonly #options: DiskOptions;
  readonly #host: DiskHost;
  readonly #faults: TransientFault;
  /** For tests that inspect or damage bytes directly. */
  readonly files: SimulatedFiles;
  readonly #writeBuffer: number;
  readonly #durability: 'default' | 'paranoid';
  readonly #rows: SimulatedRows | null;
  readonly #parts: StoreParts;
  #level: SimulatedLevel | null = null;
  #store: MemberStore | null = null;
  #efficiencyRules!: StoreEfficiencyRules;
  #audit!: RecordAudit;
  #readBack!: LogReadBack;
  /** The number of operations in progress. */
  #operations = 0;
  #chain!: Resumption['chain'];
  isDeleting = false;
  /** True from a failed write until one succeeds. The store cannot delete meanwhile. */
  #hasWriteFailed = false;
  /** A bit will flip in the next entry with data. */
  #corruptsNextEntry = false;
  /** True while the store is being asked to sync its tail marker. */
  #isAskedToSync = false;
  #tainted = false;
  /** True if a crash lost the last change of the tail marker, and recovery has not run since. */
  #isTailMarkerLost = false;
  /** A fault left older bytes that look valid. */
  #hasStaleBytes = false;
  #isWorking = false;
  #isFlushing = false;

  constructor(options: DiskOptions) {
    const { host, knobs, bootstrap, incarnation } = options;
    this.#options = options;
    this.#host = host;
    this.#faults = new TransientFault(host, knobs);
    this.files = new SimulatedFiles((purpose) => host.draw(purpose));
    this.#writeBuffer = WRITE_BUFFERS[host.draw('disk/write-buffer') % WRITE_BUFFERS.length]!;
    this.#durability = host.draw('disk/durability') % 2 === 0 ? 'default' : 'paranoid';
    this.#rows = options.hasRows
      ? new SimulatedRows(options, this.#faults, this.#writeBuffer)
      : null;
    this.#parts = new StoreParts(host, this.files, this.#rows, this.#writeBuffer);
    this.#format(createDirectory(bootstrap, incarnation));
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
    return this.#store?.pending ?? false;
  }

  get isIdle(): boolean {
    return !this.pending && !this.#rows?.isBusy;
  }

  get storedSnapshot(): string | undefined {
    return this.#chain.snapshot?.size ? this.#chain.snapshot.id : undefined;
  }

  audit(usesRows: boolean): void {
    if (!this.#hasWriteFailed) this.#audit.checkAtRest();
    this.#readBack.checkEntries(this.#running());
    this.#rows?.audit(usesRows);
  }

  get tainted(): boolean {
    return this.#tainted;
  }

  // --- calls of the store

  persist(write: Persist): void {
    if (write.snapshot !== null) this.#audit.onReplace(write.snapshot.id, Infinity);
    this.#readBack.onPersist(write);
    this.#running().persist(this.#corruptsNextEntry ? this.#corrupted(write) : write);
    this.#checkAwake();
  }

  #corrupted(write: Persist): Persist {
    const at = write.entries.findLastIndex(({ data }) => data.length > 0);
    if (at < 0) return write;
    this.#corruptsNextEntry = false;
    this.#hasWriteFailed = true;
    const entry = write.entries[at]!;
    const data = flipBit(entry.data, this.#host.draw('disk/bit'));
    return { ...write, entries: write.entries.with(at, { ...entry, data }) };
  }

  writeSnapshot(id: string, offset: number, bytes: Uint8Array): void {
    this.#efficiencyRules.onSnapshotWrite(id);
    this.#audit.onSnapshotWrite(id, offset + bytes.length);
    this.#readBack.onSnapshotWrite(id, offset, bytes);
    this.#running().writeSnapshot(id, offset, bytes);
    this.#checkAwake();
  }

  sealSnapshot(metadata: SnapshotMetadata, compactTo: number, storedFrom?: number): void {
    const upTo = Math.min(compactTo, (storedFrom ?? Infinity) - 1);
    this.#efficiencyRules.onSeal(metadata.id, upTo);
    this.#audit.onReplace(metadata.id, upTo);
    this.#readBack.onRelease(upTo);
    this.#running().sealSnapshot(metadata, compactTo, storedFrom);
    this.#checkAwake();
  }

  readSnapshot(id: string, offset: number, length: number): void {
    this.#running().readSnapshot(id, offset, length);
  }

  readEntries(from: number, maxEntries: number, maxBytes: number): void {
    this.#running().readEntries(from, maxEntries, maxBytes);
  }

  dropSnapshot(id: string): void {
    this.#efficiencyRules.onDrop(id);
    this.#audit.onDrop(id);
    this.#readBack.onDrop(id);
    this.#running().dropSnapshot(id);
    this.#checkAtRest();
  }

  #checkAwake(): void {
    if (this.#operations > 0 || this.#hasWriteFailed || !this.pending) return;
    throw storeViolation(
      this.#host,
      'S23.wake-up',
      'leaves a write waiting, although its disk is idle',
    );
  }

  #checkAtRest(): void {
    if (!this.#hasWriteFailed && !this.pending) this.#efficiencyRules.checkSnapshots();
  }

  writeBootstrap(configuration: Configuration): void {
    this.#running().writeBootstrap(configuration);
  }

  #running(): MemberStore {
    if (this.#store === null) throw new Error('a disk is used only between recover and crash');
    return this.#store;
  }

  // --- crash and recovery

  crash(how: 'kept' | 'dropped' | 'torn' | 'drawn'): void {
    const fate = resolveCrash(how, this.#host, this.#options.knobs);
    const isTailMarkerKept = this.#tainted || fate === 'kept';
    this.#isTailMarkerLost = !isTailMarkerKept && this.files.hasDirty(TAIL_MARKER_FILE);
    if (fate === 'torn') this.#level?.interruptWork();
    this.files.crash((name) => (name === TAIL_MARKER_FILE && isTailMarkerKept ? 'kept' : fate));
    this.#faults.crash();
    this.#rows?.crash(fate);
    this.#store = null;
    this.#operations = 0;
    this.isDeleting = false;
    this.#level = null;
    this.#isWorking = false;
    this.#isFlushing = false;
    this.#corruptsNextEntry = false;
  }

  recover(): Recovery {
    const rows = this.#rows?.recover() ?? null;
    const scan = scanLevelDirectory(this.files);
    const verdict = recover(scan, rows?.saved.snapshot ?? null);
    this.files.disarm();
    this.#tainted = false;
    this.#hasStaleBytes = false;
    this.#isTailMarkerLost = false;
    if (verdict.outcome === 'empty') return { outcome: 'damaged', sentence: 'the disk is empty' };
    if (verdict.outcome === 'damaged' || verdict.outcome === 'refused') {
      return { outcome: 'damaged', sentence: verdict.sentence };
    }

    const records = verdict.rewrite?.puts ?? scan.records;
    this.#readBack = new LogReadBack(this.#host, records, verdict.member.core);
    this.#open(verdict);
    const keys = records.map(({ key }) => key);
    this.#audit = new RecordAudit(this.#host, keys, verdict.resumption, BATCHES.deletes);
    this.#chain = verdict.resumption.chain;
    this.#serve(verdict.resumption);
    this.#readBack.checkEntries(this.#running());
    const member = this.#rows?.attachTo(verdict.member, rows) ?? verdict.member;
    if (verdict.outcome === 'intact') return { outcome: 'intact', member };
    return { outcome: 'repairable', member, sentence: verdict.sentence };
  }

  #open(verdict: Extract<Verdict, { outcome: 'intact' | 'repairable' }>): void {
    if (verdict.rewrite !== null) {
      this.#format(verdict.rewrite);
      return;
    }
    if (verdict.cut !== null) this.files.truncate(verdict.cut.file, verdict.cut.offset);
    if (verdict.tailMarker !== null) {
      const { slot, bytes } = verdict.tailMarker;
      this.#writeSlot(slot, bytes);
      this.files.fsync(TAIL_MARKER_FILE);
    }
    repairManifest(this.files);
    this.#level = SimulatedLevel.open(this.files, this.#writeBuffer);
  }

  /**
   * Replaces the directory. It is created elsewhere and renamed, so a crash leaves either the old
   * or the new one.
   */
  #format({ puts, witness: tailMarker }: FreshDirectory): void {
    // Read the values first, since they may be in files that are about to be deleted.
    const read = puts.map(({ key, value }) => ({ key, value }));
    this.files.clear();
    this.#level = SimulatedLevel.create(this.files, this.#writeBuffer, read);
    const bytes = new Uint8Array(TAIL_MARKER_BYTES);
    for (const offset of SLOT_OFFSETS.flat()) bytes.set(tailMarker, offset);
    this.files.create(TAIL_MARKER_FILE);
    this.files.append(TAIL_MARKER_FILE, bytes);
    this.files.fsync(TAIL_MARKER_FILE);
    this.files.syncNames();
  }

  #serve(resumption: Resumption): void {
    const durability = this.#durability;
    this.#efficiencyRules = new StoreEfficiencyRules(this.#host, resumption, BATCHES);
    this.#store = new MemberStore({
      engine: this,
      events: this.#readBack.eventsFor(this.#host),
      resumption,
      durability,
      policy: BATCHES,
    });
  }

  // --- faults

  heal(latency: number): void {
    this.#faults.heal(latency);
  }

  copy(): () => void {
    const log = this.files.copy();
    const rows = this.#rows?.copy();
    return () => {
      log();
      rows?.();
      this.#parts.forgetCopies();
    };
  }

  inject(fault: DiskFault): boolean {
    switch (fault.kind) {
      case 'copy-store':
        return this.#parts.copy(fault.store);
      case 'old-store':
        return !this.#tainted && this.#injectStale(() => this.#parts.rollBack(fault.store));
      case 'lost-store':
        return !this.#tainted && this.#damage(() => this.#parts.lose(fault.store));
      case 'bit-rot':
        return this.#damage(() => this.#rotRow() || this.files.rot((names) => this.#pick(names)));
      case 'record-rot':
        return this.#damage(() => this.#rotRecord());
      case 'state-rot':
        return this.#damage(() => this.#rows?.rotRowOrContent() ?? false);
      case 'memory-rot':
        this.#corruptsNextEntry = this.#store !== null;
        return this.#corruptsNextEntry;
      case 'misdirected-write':
        return !this.#tainted && this.#injectStale(() => this.files.armMisdirected());
      case 'stale-read':
        return !this.#tainted && this.#injectStale(() => this.files.armStale());
      case 'read-error':
        return this.#damage(() => this.files.makeSectorUnreadable((names) => this.#pick(names)));
      case 'short-read':
        return this.files.armShortRead();
      default:
        return this.#faults.inject(fault);
    }
  }

  #rotRow(): boolean {
    if (this.#rows === null || this.#host.draw('disk/rows') % 2 === 0) return false;
    this.#rows.rot();
    return true;
  }

  /**
   * Damages a record and writes it with valid checksums, as a compaction would. No other write may
   * be in progress, or this sync would make it durable too.
   */
  #rotRecord(): boolean {
    if (this.#level === null || this.pending) return false;
    const keys = [...this.#level.keys()];
    const key = keys[this.#host.draw('disk/record') % keys.length];
    const value = key === undefined ? null : this.#level.read(key);
    if (!(value instanceof Uint8Array)) return false;
    const puts = [{ key: key!, value: flipBit(value, this.#host.draw('disk/bit')) }];
    this.#level.append({ deletes: [], puts });
    this.#level.syncLog();
    this.files.syncNames();
    return true;
  }

  #damage(damage: () => boolean): boolean {
    if (this.#isTailMarkerLost || this.#hasStaleBytes || !damage()) return false;
    this.#tainted = true;
    return true;
  }

  /** Injects a fault that leaves older bytes, which look valid. */
  #injectStale(damage: () => boolean): boolean {
    this.#hasStaleBytes = this.#damage(damage);
    return this.#hasStaleBytes;
  }

  /** Picks a random group that has files, then a file in it. */
  #pick(names: readonly string[]): string | null {
    const groups = FILE_GROUPS.map((isIn) => names.filter(isIn)).filter((list) => list.length > 0);
    if (groups.length === 0) return null;
    const group = groups[this.#host.draw('disk/stratum') % groups.length]!;
    return group[this.#host.draw('disk/file') % group.length]!;
  }

  // --- calls of the storage engine

  write(token: number, batch: Batch): void {
    const failure = this.#faults.takeWriteFailure();
    this.#hasWriteFailed = failure !== null;
    this.isDeleting = failure === null && batch.deletes.length > 0;
    if (failure === null) this.#live().append(batch);
    else if (failure === 'EIO') this.#live().appendPartly(batch);

    const delay = this.#faults.writeDelay();
    if (failure !== null) {
      this.#later(delay, () => this.#running().writeFailed(token, failure));
      return;
    }

    this.#later(delay + this.#faults.fsyncDelay(), () => {
      if (this.#faults.takeFsyncFailure()) {
        this.#hasWriteFailed = true;
        this.#live().failSyncLog();
        this.#running().writeFailed(token, 'FSYNC_FAILED');
      } else {
        this.#live().syncLog();
        // The log file may be new.
        this.files.syncNames();
        this.#efficiencyRules.onWritten(batch);
        this.isDeleting = false;
        this.#running().written(token);
        this.#efficiencyRules.checkLog();
        this.#audit.onWritten(batch);
        this.#readBack.onWritten(batch, this.#running(), this.#chain.snapshot);
        this.#checkAtRest();
        this.#work();
      }
    });
  }

  writeWitness(token: number, slot: Slot, bytes: Uint8Array, sync: boolean): void {
    this.#writeSlot(slot, bytes);
    if (!sync) {
      this.#flushSoon();
      this.#running().tailMarkerWritten(token);
      return;
    }

    this.#efficiencyRules.onTailMarkerSync(
      bytes,
      this.#isAskedToSync || this.#durability === 'paranoid',
    );
    this.#later(this.#faults.fsyncDelay(), () => {
      if (this.#faults.takeFsyncFailure()) {
        this.#hasWriteFailed = true;
        this.files.failFsync(TAIL_MARKER_FILE);
        this.#running().tailMarkerFailed(token, 'FSYNC_FAILED');
      } else {
        this.files.fsync(TAIL_MARKER_FILE);
        this.#running().tailMarkerWritten(token);
      }
    });
  }

  #writeSlot(slot: Slot, bytes: Uint8Array): void {
    for (const offset of SLOT_OFFSETS[slot]) this.files.write(TAIL_MARKER_FILE, offset, bytes);
  }

  read(token: number, key: string): void {
    if (this.#readBack.takesRead(token, key)) return;
    this.#later(this.#faults.readDelay(), () => {
      const value = this.#live().read(key);
      if (value === 'EIO') this.#running().readFailed(token, 'EIO');
      else this.#running().valueRead(token, value);
    });
  }

  /** Only checks the request, since the simulated LevelDB compacts on its own schedule. */
  reclaim(first: string, last: string): void {
    const [kept] = this.#live().keys(first, last);
    this.#efficiencyRules.onReclaim(first, last, kept);
  }

  #live(): SimulatedLevel {
    if (this.#level === null) throw new Error('a database is used only while it is open');
    return this.#level;
  }

  /** Runs LevelDB's background steps one by one; each takes a write and a sync. */
  #work(): void {
    if (this.#isWorking || !this.#live().hasWork) return;
    this.#isWorking = true;
    this.#later(this.#faults.writeDelay() + this.#faults.fsyncDelay(), () => {
      this.#isWorking = false;
      if (!this.#faults.isFull) this.#live().work();
      this.#work();
    });
  }

  #flushSoon(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    this.#host.after(TAIL_MARKER_DELAY, () => {
      this.#isFlushing = false;
      this.#isAskedToSync = true;
      if (!this.#running().flush()) this.#flushSoon();
      this.#isAskedToSync = false;
    });
  }

  #later(delay: number, action: () => void): void {
    this.#operations += 1;
    const act = (): void => {
      if (this.#faults.holds(act)) return;
      this.#operations -= 1;
      action();
      this.#checkAwake();
    };
    this.#host.after(delay, act);
  }
}
