/**
 * Checks the rows of keys and tables against their digest, and replaces corrupt ones.
 *
 * Several members can be wrong together, so none deletes its rows because they fail. It says so in
 * its digests (state-comparison.ts), which makes the others check theirs, and it hands leadership
 * over. Once another member has passed, it stops applying entries, fetches a snapshot from that
 * member, and stores it. Only then are the rows replaced. It keeps its log and its vote throughout,
 * so any number of members can do this at once.
 *
 * If no member passes, all keep their rows until an operator accepts those of one. That member then
 * rebuilds its rows from a snapshot of themselves, and passes.
 */
import { type InstallSnapshot, isVoterIn, type MemberId } from '#core';
import type { CheckStatus } from '../contract/messages.ts';
import type { Member } from '../member.ts';
import type { IndexJump } from '../membership/index-jump.ts';
import type { FrozenRows } from '../rows/frozen-rows.ts';
import { RowScan } from '../rows/row-scan.ts';
import type { StateOnDisk } from '../rows/state-on-disk.ts';
import { FetchedSnapshot } from '../snapshots/fetched-snapshot.ts';
import type { Snapshots } from '../snapshots/snapshots.ts';
import { chooseSource, type Round } from './rounds.ts';

export interface Corruption {
  /** Whether the member applies no entry and serves no request. */
  readonly isSuspended: boolean;
  /** The member whose rows are replacing these, or 0. It is this one if they were accepted. */
  readonly source: MemberId;
}

/** A source is given up after this many ms without a chunk or a digest. */
const SOURCE_TIMEOUT = 30_000;
/**
 * A source that answers may still be unable to take a snapshot, while the log grows here. It has
 * this many ms for each chunk, and twice as many at each new attempt, since the state may be large.
 */
const CHUNK_TIMEOUT = 600_000;
/** The pause after a failed attempt doubles up to this many ms. An attempt can fill the disk. */
const MAX_RETRY_DELAY = 600_000;
/** A transfer of leadership holds writes back, so it is tried once in this many timeouts. */
const HANDOVER_ELECTION_TIMEOUTS = 4;

export class RowRepair {
  /** Called when entries can be applied again, although the rows were not replaced. */
  onResumed: () => void = () => {};
  readonly #member: Member;
  readonly #disk: StateOnDisk;
  readonly #snapshots: Snapshots;
  readonly #jump: IndexJump;
  #scan: RowScan | null = null;
  /** Whether a check has passed since other members gave a reason for one. */
  #hasPassed = false;
  #fetch: FetchedSnapshot | null = null;
  /** See `Corruption`. */
  #source: MemberId = 0;
  /** True once the accepted rows are being copied into a snapshot. */
  #isCopyingOwn = false;
  #heardAt = 0;
  #chunkAt = 0;
  /** It doubles with each failed attempt. */
  #backoff = 1;
  #retryAt = 0;
  /** When to look at the progress of a repair, on the local clock. */
  #pollAt = Infinity;
  #handOverAt = 0;

  constructor(member: Member, snapshots: Snapshots, jump: IndexJump) {
    this.#member = member;
    this.#disk = member.state.disk!;
    this.#snapshots = snapshots;
    this.#jump = jump;
  }

  get status(): CheckStatus {
    if (this.#disk.isCorrupt) return 'failed';
    return this.#hasPassed ? 'passed' : 'unchecked';
  }

  /** Null unless the rows are corrupt or are being replaced for that reason. */
  get corruption(): Corruption | null {
    if (!this.#disk.isCorrupt && this.#source === 0) return null;
    const source = this.#source;
    return { isSuspended: source !== 0 || this.#disk.isUnusable, source };
  }

  get dueAt(): number {
    return Math.min(this.#pollAt, this.#fetch?.dueAt ?? Infinity);
  }

  // --- checks

  /** Reads the next page of the slow check. Returns true if that check is over. */
  step(): boolean {
    if (this.#scan?.isFast) return true;
    if (this.#scan?.result || !this.#canCheck()) {
      this.#endScan();
      return true;
    }
    this.#scan ??= new RowScan(this.#disk, false);
    this.#scan.step();
    return false;
  }

  /** Checks the rows at full speed, unless they have a result already. */
  checkNow(): void {
    if (this.#hasPassed || this.#scan?.isFast || !this.#canCheck()) return;
    this.#scanFast();
  }

  /** Forgets a passed check, since it says nothing about the next difference. */
  onAgreement(): void {
    this.#hasPassed = false;
  }

  /** Called after each read and each write of rows. */
  onRows(): void {
    const scan = this.#scan;
    if (scan === null) return;
    const { result } = scan;
    if (this.#disk.saved === null) this.#endScan();
    else if (result === null) scan.begin();
    else if (scan.isFast && this.#source === 0) {
      this.#endScan();
      this.#hasPassed = result.hasPassed!;
      if (result.hasPassed) this.#disk.isCorrupt = false;
      else if (result.hasDeletedStrays) this.#scanFast(true);
    }
  }

  /** A scan deletes stray rows, so a later one may pass without the help of another member. */
  onCorruption(mayBeStray: boolean): void {
    this.#hasPassed = false;
    if (mayBeStray) this.#scanFast(true);
    else this.#endScan();
  }

  #canCheck(): boolean {
    return this.#disk.saved !== null && !this.#disk.isCorrupt && this.#snapshots.isReady;
  }

  #scanFast(savesFirst = false): void {
    this.#endScan();
    this.#scan = new RowScan(this.#disk, true, savesFirst);
    this.#scan.begin();
  }

  #endScan(): void {
    this.#scan?.end();
    this.#scan = null;
  }

  // --- repair

  /** Called when a digest of `from` has been added to a round that has this member's digest too. */
  onDigest(from: MemberId, round: Round): void {
    const { id, raft, isLeader, now } = this.#member;
    if (!this.#disk.isCorrupt) return;
    if (from === this.#fetch?.source) {
      if (round.get(from)!.check === 'failed') this.#giveUp();
      else this.#heardAt = now;
    }
    if (this.#source !== 0 || this.#jump.isPending) return;
    if (isLeader) {
      this.#handOver(round);
      return;
    }
    const source = chooseSource(id, round, raft.configuration);
    if (source === 0 || now < this.#retryAt) return;
    this.#suspend(source);
    this.#fetch = new FetchedSnapshot(this.#member, source);
    this.#fetch.ask();
  }

  /** A leader must be able to send snapshots, and to apply entries while others are repaired. */
  #handOver(round: Round): void {
    const { raft, now: at, config } = this.#member;
    const others = [...round].filter(
      ([id, { check }]) => check !== 'failed' && isVoterIn(raft.configuration, id),
    );
    const [target] = others.find(([, { check }]) => check === 'passed') ?? others[0] ?? [];
    if (target === undefined || at < this.#handOverAt) return;
    this.#handOverAt = at + HANDOVER_ELECTION_TIMEOUTS * config.electionTimeoutMax;
    this.#member.put({ type: 'TransferLeadership', at, id: this.#member.nextId(), target });
  }

  /** Takes a chunk that was fetched. */
  receive(chunk: InstallSnapshot): void {
    const fetch = this.#fetch;
    if (fetch?.source !== chunk.from) return;
    const { raft, state, now } = this.#member;
    const { snapshot } = chunk;
    if (fetch.snapshot === null) {
      // The log must hold the entries after the snapshot, and the state must not go back.
      const index = snapshot.lastIncludedIndex;
      const fits = state.isSuspended && index >= state.index && index <= raft.deliveredIndex;
      if (!fits || chunk.offset !== 0 || snapshot.size === 0) return;
      this.#snapshots.replaceRows(snapshot, () => Object.assign(fetch, { snapshot }));
    }
    this.#heardAt = now;
    if (fetch.snapshot === null) return;
    this.#chunkAt = now;
    // Another snapshot means that the source no longer has the one that was begun.
    const isNewer = snapshot.lastIncludedIndex >= fetch.snapshot.lastIncludedIndex;
    if (snapshot.id === fetch.snapshot.id ? !fetch.take(chunk) : isNewer) this.#giveUp();
  }

  /** Makes corrupt rows the state of this member, unless they are being replaced. */
  accept(): void {
    if (this.#disk.isCorrupt && this.#source === 0) this.#suspend(this.#member.id);
  }

  runDue(at: number): void {
    if (at < this.dueAt) return;
    const { id, isLeader, config } = this.#member;
    this.#pollAt = at + config.heartbeatInterval;
    const fetch = this.#fetch;
    if (!this.#disk.isCorrupt) this.#fetch = null;
    else if (this.#source === id) this.#rebuild();
    else if (fetch === null) this.#giveUp();
    else {
      const hasFailed = fetch.snapshot !== null && !this.#snapshots.isReplacing;
      const isLate =
        at - this.#heardAt > SOURCE_TIMEOUT || at - this.#chunkAt > CHUNK_TIMEOUT * this.#backoff;
      if (hasFailed || isLeader || isLate) this.#giveUp();
      else if (fetch.dueAt <= at) fetch.ask();
    }
  }

  /**
   * Reads the rows twice, since the first chunk of tables records the sum of all later ones. If the
   * copy cannot be stored, the rows stay as they are.
   */
  #rebuild(): void {
    const disk = this.#disk;
    const { state } = this.#member;
    const result = this.#scan?.result;
    if (this.#isCopyingOwn) {
      if (!this.#snapshots.isReplacing) this.#giveUp();
    } else if (!state.isSuspended || !disk.isSaved(state.index)) {
      if (disk.isRefused) this.#giveUp();
      else if (!disk.isWriting) disk.hurry();
    } else if (this.#scan === null) this.#scanFast();
    else if (result) {
      const { firstChunk } = result;
      const copy = (): FrozenRows => Object.assign(disk.freeze(), { check: null, firstChunk });
      this.#isCopyingOwn = this.#snapshots.replaceRows(disk.saved!.snapshot, copy);
    }
  }

  #suspend(source: MemberId): void {
    const { state, now } = this.#member;
    this.#endScan();
    this.#source = source;
    this.#heardAt = now;
    this.#chunkAt = now;
    this.#pollAt = now;
    state.awaitsRepair = true;
  }

  /** Goes on with the corrupt rows. A later round of digests begins the next attempt. */
  #giveUp(): void {
    this.#fetch = null;
    if (!this.#snapshots.keepRows()) return;
    const { now, config } = this.#member;
    const backoff = 2 * this.#backoff;
    this.end();
    this.#backoff = backoff;
    this.#retryAt = now + Math.min(config.electionTimeoutMax * backoff, MAX_RETRY_DELAY);
    this.onResumed();
  }

  /** Ends a repair. Call it when a snapshot has replaced the state, wherever that came from. */
  end(): void {
    this.#endScan();
    this.#fetch = null;
    this.#source = 0;
    this.#backoff = 1;
    this.#isCopyingOwn = false;
    this.#hasPassed = false;
    this.#pollAt = Infinity;
    this.#member.state.awaitsRepair = false;
  }
}
