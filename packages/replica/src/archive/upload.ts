/**
 * One member's part in the archive of one history: which of its entries the archive lacks, and the
 * segment that comes next. archiver.ts decides when to ask the store.
 */
import type { Entry, Index } from '../../../core/src/index.ts';
import type { ArchiveStatus } from '../contract/archive.ts';
import type { History } from '../contract/cluster-state.ts';
import { decodeEnvelope, timestampOf } from '../contract/envelope.ts';
import type { StateMachine } from '../contract/ports.ts';
import type { Member } from '../member.ts';
import { PendingEntries } from './pending-entries.ts';
import {
  type ArchivedEntry,
  codeOf,
  digestOf,
  fingerprintOf,
  type Segment,
  toArchived,
} from './segment.ts';
import type { SegmentName } from './segment-name.ts';

/** These are shares of `maxLogBytes`, which is 64 MiB by default. */
const MAX_PENDING = 1 / 2;
const MAX_SEGMENT = 1 / 16;
/** A replayed definition hashes its whole state, which would pause the member beyond this size. */
const MAX_HASHED_BYTES = 1 << 20;
/** For this many ms, cluster time and wall clock are trusted not to drift apart within a term. */
const MAX_EXTRAPOLATION = 3_600_000;

/** The log at this member's start. */
export interface RecoveredLog {
  /**
   * The entries that its snapshot covers, until that is loaded. The core drops the first of them at
   * once, and may drop the others meanwhile.
   */
  kept: readonly Entry[];
  readonly lastIndex: Index;
}

export class Upload {
  readonly history: History;
  readonly pending = new PendingEntries();
  /** `foreign` means that this member may belong to a copy of the cluster that owns the archive. */
  claim: 'unknown' | 'missing' | 'own' | 'foreign' = 'unknown';
  archivedIndex: Index = 0;
  breakIndex: Index = 0;
  gap: ArchiveStatus['gap'] = null;
  /** When the first entry of the gap was applied. */
  gapSince = Infinity;
  readonly #member: Member;
  readonly #machine: StateMachine;
  readonly #code: number;
  readonly #recovered: RecoveredLog;
  #lastIndex: Index;
  /**
   * As the leader of this term, the member lacked an archived entry. So it belongs to a copy, or it
   * has been deposed, and then cannot commit a fork.
   */
  #overtakenTerm = -1;
  /** The last archived command of which this member knows the date. */
  #dated: { readonly term: number; readonly time: number; readonly date: number } | null = null;

  constructor(member: Member, machine: StateMachine, history: History, recovered: RecoveredLog) {
    this.#member = member;
    this.#machine = machine;
    this.#code = codeOf(machine);
    this.history = history;
    this.#recovered = recovered;
    this.#lastIndex = history.firstIndex;
  }

  get isForeign(): boolean {
    return this.claim === 'foreign' || this.#overtakenTerm === this.#member.raft.currentTerm;
  }

  addApplied(entry: Entry): void {
    // A state on disk can be ahead of the log at the start, which then has caught up only now.
    this.addKept(entry.index - 1);
    this.#add(entry, this.#member.state.time.now);
  }

  #add(entry: Entry, time: number): void {
    if (entry.index <= this.#lastIndex) return;
    const { pending } = this;
    const { now, config } = this.#member;
    this.#lastIndex = entry.index;
    pending.add(entry, now, time);
    while (pending.bytes > config.maxLogBytes * MAX_PENDING && pending.count > 1) {
      const from = pending.firstIndex;
      const to = from + pending.head(config.maxLogBytes * MAX_SEGMENT).length - 1;
      if (to > this.archivedIndex) {
        this.gap = { from: this.gap?.from ?? from, to };
        this.gapSince = Math.min(this.gapSince, pending.firstAppliedAt);
      }
      pending.dropThrough(to);
    }
  }

  /**
   * Adds the entries that the log has kept before a snapshot, since none of them is applied again.
   */
  addKept(last: Index): void {
    const { raft, state } = this.#member;
    if (last <= this.#lastIndex) return;
    const entries = this.#recovered.kept.filter(({ index }) => index <= last);
    if (raft.log.entryAt(state.index)?.term === state.term) {
      const first = Math.max(raft.log.firstIndex, (entries.at(-1)?.index ?? 0) + 1);
      for (let index = first; index <= last; index += 1) entries.push(raft.log.entryAt(index)!);
    }
    let time = 0;
    for (const entry of entries) {
      if (entry.kind === 'command') time = Math.max(time, timestampOf(entry.data));
      this.#add(entry, time);
    }
  }

  /** Takes a segment that is in the archive. `before` is the one that precedes it in a listing. */
  note(name: SegmentName, before?: SegmentName): void {
    const { first, last, kind, date, code } = name;
    const { raft, state, isLeader } = this.#member;
    const own = kind === 'expired' ? undefined : this.pending.get(last);
    if (isLeader && last > raft.log.lastIndex) this.#overtakenTerm = raft.currentTerm;
    if (own && fingerprintOf(this.#archived(own)) !== name.fingerprint) {
      this.claim = 'foreign';
      return;
    }

    if (own?.kind === 'command') {
      const time = this.pending.timeAt(last);
      // The date in a segment's name is normally that of its last command. For a machine with
      // tables, 0.6.0 used the last command that ran a handler, so the date is trusted only if this
      // one did.
      const isDated = !this.#machine.evaluation || decodeEnvelope(own).evaluated;
      // Cluster time stands still while a leader's timestamps are behind it.
      if (isDated && time === timestampOf(own.data)) this.#dated = { term: own.term, time, date };
      // No copy could have got a command of its current leader into this archive.
      const isCurrent = own.term === raft.currentTerm && raft.leader !== 0;
      if (isCurrent && this.claim === 'foreign') this.claim = 'missing';
    }
    const isDeployment = before !== undefined && before.kind !== 'expired' && before.code !== code;
    if (kind === 'after-gap' || isDeployment)
      this.breakIndex = Math.max(this.breakIndex, first - 1);
    if (last >= (this.gap?.to ?? Infinity)) [this.gap, this.gapSince] = [null, Infinity];
    this.archivedIndex = Math.max(this.archivedIndex, last);
    // A segment's entries are released only once its last one could be compared.
    if (first <= this.pending.firstIndex && last <= state.index) this.pending.dropThrough(last);
  }

  /** Builds the segment that begins with the first pending entry, between two listed ones. */
  nextSegment(before: SegmentName | undefined, after: SegmentName | undefined): Segment {
    const { state, config } = this.#member;
    const first = this.pending.firstIndex;
    const entries = this.pending
      .head(config.maxLogBytes * MAX_SEGMENT, after?.first)
      .map((entry) => this.#archived(entry));
    const last = entries.at(-1)!;
    const follows = before !== undefined || first === this.history.firstIndex + 1;
    const name: SegmentName = {
      first,
      last: last.index,
      date: entries.findLast(({ date }) => date > 0)?.date ?? 0,
      fingerprint: fingerprintOf(last),
      code: this.#code,
      kind: follows ? 'segment' : 'after-gap',
    };
    const hasDigest =
      last.index === state.index &&
      !state.isHeld &&
      (!state.definition || state.size <= MAX_HASHED_BYTES);
    return {
      history: this.history.id,
      name,
      previous: before === undefined || before.kind === 'expired' ? null : before.fingerprint,
      digest: hasDigest ? digestOf(this.#machine, state) : '',
      entries,
    };
  }

  #archived(entry: Entry): ArchivedEntry {
    const { evaluation } = this.#machine;
    return toArchived(entry, evaluation, this.#dateOf(entry), this.#member.state.isSkipped(entry));
  }

  /**
   * Cluster time stands still while all members are down, so marks date earlier entries too late.
   */
  #dateOf({ index, term }: Entry): number {
    const time = this.pending.timeAt(index);
    const marked = time + this.pending.offsetAt(index);
    const dated = this.#dated;
    if (index > this.#recovered.lastIndex || dated?.term !== term) return marked;
    const isNear = time - dated.time <= MAX_EXTRAPOLATION;
    return isNear ? Math.min(marked, dated.date + time - dated.time) : marked;
  }
}
