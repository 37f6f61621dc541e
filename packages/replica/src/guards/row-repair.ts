/**
 * Checks the rows of keys and tables against their digest, and replaces corrupt ones.
 *
 * Several members can be wrong together, so none deletes its rows because they fail. It serves none
 * of them, and says so in its digests (state-comparison.ts), which makes the others check theirs.
 * Once another member has passed, it takes the rows of that member (replacement.ts).
 *
 * If no member passes, all keep their rows until an operator accepts those of one. That member then
 * rebuilds its rows from a snapshot of themselves, and passes.
 */
import type { MemberId } from '../../../core/src/index.ts';
import type { CheckStatus } from '../contract/messages.ts';
import type { Member } from '../member.ts';
import type { FrozenRows } from '../rows/frozen-rows.ts';
import { RowScan } from '../rows/row-scan.ts';
import type { StateOnDisk } from '../rows/state-on-disk.ts';
import type { Snapshots } from '../snapshots/snapshots.ts';
import type { Replacement } from './replacement.ts';
import { chooseSource, type Round } from './rounds.ts';

export interface Corruption {
  /** Whether the member applies no entry. */
  readonly isSuspended: boolean;
  /** The member whose rows are replacing these, or 0. It is this one if they were accepted. */
  readonly source: MemberId;
}

export class RowRepair {
  readonly #member: Member;
  readonly #disk: StateOnDisk;
  readonly #snapshots: Snapshots;
  readonly #replacement: Replacement;
  #scan: RowScan | null = null;
  /** Whether a check has passed since other members gave a reason for one. */
  #hasPassed = false;
  /** True while corrupt rows are being replaced. */
  #isRepairing = false;
  /** True once the accepted rows are being copied into a snapshot. */
  #isCopyingOwn = false;

  constructor(member: Member, snapshots: Snapshots, replacement: Replacement) {
    this.#member = member;
    this.#disk = member.state.disk!;
    this.#snapshots = snapshots;
    this.#replacement = replacement;
    replacement.onEnded = (): void => this.#end();
  }

  get status(): CheckStatus {
    if (this.#disk.isCorrupt) return 'failed';
    return this.#hasPassed ? 'passed' : 'unchecked';
  }

  /** Null unless the rows are corrupt or are being replaced for that reason. */
  get corruption(): Corruption | null {
    if (!this.#disk.isCorrupt && !this.#isRepairing) return null;
    const { source } = this.#replacement;
    return { isSuspended: source !== 0 || this.#disk.isUnusable, source };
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
    else if (scan.isFast && !this.#isRepairing) {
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

  /**
   * Takes over the verdict of an earlier start, and checks the rows again. That start may have ended
   * just after it had replaced them.
   */
  resumeCorrupt(): void {
    if (this.#disk.saved === null || this.#disk.isUnusable) return;
    this.#disk.isCorrupt = true;
    this.#scanFast();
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

  /** Called when a digest has been added to a round that has this member's digest too. */
  onRound(round: Round): void {
    if (!this.#disk.isCorrupt) return;
    const source = chooseSource(this.#member.id, round, this.#member.raft.configuration);
    if (source !== 0 && this.#replacement.begin(source)) this.#begin();
  }

  /** Makes corrupt rows the state of this member, unless they are being replaced. */
  accept(): void {
    if (!this.#disk.isCorrupt || this.#replacement.source !== 0) return;
    this.#replacement.beginOwn(() => this.#rebuild());
    this.#begin();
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
      if (!this.#snapshots.isReplacing) this.#replacement.giveUp();
    } else if (!state.isSuspended || !disk.isSaved(state.index)) {
      if (disk.isRefused) this.#replacement.giveUp();
      else if (!disk.isWriting) disk.hurry();
    } else if (this.#scan === null) this.#scanFast();
    else if (result) {
      const { firstChunk } = result;
      const copy = (): FrozenRows => Object.assign(disk.freeze(), { check: null, firstChunk });
      this.#isCopyingOwn = this.#snapshots.replaceState(disk.saved!.snapshot, copy);
    }
  }

  #begin(): void {
    this.#endScan();
    this.#isRepairing = true;
  }

  #end(): void {
    this.#endScan();
    this.#isRepairing = false;
    this.#isCopyingOwn = false;
    this.#hasPassed = false;
  }
}
