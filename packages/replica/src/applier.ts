/**
 * Applies committed entries to the state. Entries wait in the backlog while a snapshot is loaded or
 * rows are read or written, and the store's completions resume them.
 */

import { type Entry, type Index, InvariantError } from '../../core/src/index.ts';
import { Backlog } from './backlog.ts';
import type { Clients } from './clients/clients.ts';
import type { Components } from './components.ts';
import type { Row } from './contract/rows.ts';
import { rowsUnreadable } from './contract/stopped.ts';
import type { Member } from './member.ts';
import type { Snapshots } from './snapshots/snapshots.ts';

/**
 * A few bytes of an entry with tables change a row, so one input applies only this many. The next
 * tick goes on.
 */
const MAX_BYTES_OF_ROWS = 32 * 1024;

export class Applier {
  readonly #components: Components;
  readonly #member: Member;
  readonly #snapshots: Snapshots;
  readonly #clients: Clients;
  readonly #backlog: Backlog;
  /** When to go on with entries that wait for nothing but another input, on the local clock. */
  dueAt = Infinity;

  constructor(components: Components) {
    this.#components = components;
    this.#member = components.member;
    this.#snapshots = components.snapshots;
    this.#clients = components.clients;
    this.#backlog = new Backlog(components.member);
    components.replacement.onResumed = (): void => this.#resume();
  }

  /** Applies newly committed entries, or leaves them in the backlog. */
  commit(entries: readonly Entry[]): void {
    const mustWait = !this.#backlog.isEmpty || !this.#isReady();
    this.#backlog.add(entries);
    this.#snapshots.receiver.committed();
    if (!mustWait) this.#apply(entries);
  }

  runDue(): void {
    if (this.dueAt === Infinity) return;
    this.dueAt = Infinity;
    if (this.#isReady()) this.#apply(this.#backlog);
  }

  /** Notifies everything that depends on the state, including the core. */
  onStateChanged(): void {
    const { member, tasks, limits, archiver } = this.#components;
    tasks.onStateChanged();
    archiver?.onStateChanged();
    this.#clients.queries.serveReads();
    limits.onStateChanged();
    this.#clients.window?.onStateChanged();

    const index = member.isAheadOfLog ? member.raft.deliveredIndex : member.state.index;
    member.put({ type: 'Applied', at: member.now, index });
    this.#snapshots.takeIfDue();
  }

  /** Called when a snapshot has replaced the state. */
  onRestored(): void {
    const wasReplacing = this.#member.state.awaitsRepair;
    this.#components.replacement.end();
    this.#clients.onRestored();
    this.#components.comparison.onRestored(wasReplacing);
    this.onStateChanged();
    if (this.#isReady()) this.#apply(this.#backlog);
    if (wasReplacing) this.#snapshots.restored();
  }

  onEntriesRead(from: Index, entries: readonly Entry[]): void {
    if (this.#backlog.arrived(from, entries)) this.#resume();
    else this.#snapshots.compaction.entriesRead(from, entries);
  }

  onRowsRead(token: number, rows: readonly Row[], isLast: boolean): void {
    if (this.#snapshots.loader.rowsRead(token, rows, isLast)) {
      this.onRestored();
      return;
    }

    const { disk } = this.#member.state;
    if (disk === null) return;
    disk.read(token, rows, isLast);
    this.#components.repair?.onRows();
    this.#resume();
  }

  onRowsWritten(token: number): void {
    const { disk } = this.#member.state;
    if (disk === null || !disk.written(token)) return;

    this.#components.repair?.onRows();
    this.#snapshots.saved();
    if (disk.saved !== null)
      this.#clients.queries.serveCaptures(disk.saved.snapshot.lastIncludedIndex);
    this.#resume();
  }

  onRowsFailed(at: number, token: number, code: string): void {
    const { id, state } = this.#member;
    const { disk } = state;
    if (disk === null) {
      if (!this.#snapshots.isReady) throw rowsUnreadable(id, code);
      return;
    }

    disk.failed(id, token, code, at);
    if (!disk.isRefused) return;
    this.#components.repair?.onRows();
    this.#clients.onRowsRefused();
    this.#clients.admin.onSnapshotFailed('NO_SPACE');
  }

  /**
   * Whether entries can be applied: no snapshot is pending, and no rows must be read or written
   * first.
   */
  #isReady(): boolean {
    const { disk, isFull } = this.#member.state;
    return this.#snapshots.isReady && (disk === null || !(isFull || disk.rows.isHeld));
  }

  /**
   * Figure 2, All Servers: if commitIndex > lastApplied, apply. Entries are applied once each, in
   * log order, and the requests that wait for them are answered.
   */
  #apply(entries: Iterable<Entry>): void {
    const { member, jump, replay, comparison, tables, archiver } = this.#components;
    const { state, tracer } = member;
    let bytes = 0;
    let endsScan = state.isHeld;
    for (const entry of entries) {
      // A snapshot that arrived since the commit already contains this entry.
      if (entry.index <= state.index) continue;
      if (entry.index !== state.index + 1) throw gap(state.index, entry.index);
      if (tables !== null && bytes >= MAX_BYTES_OF_ROWS) {
        this.dueAt = member.now;
        break;
      }
      bytes += entry.data.length;

      const outcome = state.isFull || state.isSuspended ? null : state.apply(entry, member.now);
      if (outcome === null) break;

      const traced = outcome.refused === null ? outcome.value : outcome;
      tracer?.onApply?.(entry, traced, state.digest());
      const hash = replay?.checkResult(entry, outcome) ?? 0;
      comparison.results?.history.add(entry.index, outcome.isRepeated ? 0 : hash);
      if (entry.index === comparison.awaitedIndex) comparison.report();
      if (state.isSkipped(entry)) this.#snapshots.compaction.dropApplied();
      this.#snapshots.noteApplied(entry);
      jump.noteApplied(entry);
      archiver?.noteApplied(entry);
      tables?.onApplied(entry);
      this.#clients.onApplied(entry, outcome);
      if (endsScan) this.#saveBetweenScans();
      endsScan = false;
    }
    this.onStateChanged();
  }

  /**
   * Rows cannot be saved during a scan. The loop saves them at the end of an input, but by then the
   * next read or command may have begun its scan, again and again.
   */
  #saveBetweenScans(): void {
    const { state, now } = this.#member;
    if (state.disk?.isSaveDue(now)) state.save(now);
  }

  /** Continues with the read or the entries that waited for the disk. */
  #resume(): void {
    this.#clients.queries.serveHeld();
    this.#saveBetweenScans();
    const isLoading = this.#member.state.disk?.rows.isLoading === true;
    if (this.#backlog.isEmpty || isLoading || !this.#snapshots.isReady)
      this.#clients.queries.serveReads();
    else this.#apply(this.#backlog);
  }
}

function gap(applied: number, index: number): InvariantError {
  return new InvariantError('S5', `entry ${index} was handed over to apply after entry ${applied}`);
}
