/** Keeps what the guards have found across restarts, and ends the watches of a wrong state. */
import type { Verdict, VerdictStore } from '../contract/ports.ts';
import type { Member } from '../member.ts';
import type { Dispute } from './dispute.ts';
import type { RowRepair } from './row-repair.ts';

export class Verdicts {
  readonly #member: Member;
  readonly #dispute: Dispute;
  readonly #store: VerdictStore;
  #kept: readonly Verdict[];
  #wasWrong = false;
  /** When a failed write may be repeated, on the local clock. */
  #retryAt = 0;

  constructor(member: Member, dispute: Dispute, repair: RowRepair | null, store: VerdictStore) {
    this.#member = member;
    this.#dispute = dispute;
    this.#store = store;
    this.#kept = store.kept;
    // A crash in the middle of a change may leave both.
    if (this.#kept.includes('disputed')) dispute.condemn(0);
    else dispute.isAccepted = this.#kept.includes('accepted');
    if (this.#kept.includes('corrupt')) repair?.resumeCorrupt();
  }

  afterInput(): void {
    const { state, now, config } = this.#member;
    const { isWrong } = state;
    if (!isWrong && !this.#wasWrong && this.#kept.length === 0) return;
    // Code in the member's own process can begin a watch at any time.
    if (isWrong || this.#wasWrong) state.watches.loseAll();
    this.#wasWrong = isWrong;

    const verdicts: Verdict[] = [];
    if (state.disk?.isCorrupt) verdicts.push('corrupt');
    if (state.isDisputed) verdicts.push('disputed');
    if (this.#dispute.isAccepted) verdicts.push('accepted');
    if (`${verdicts}` === `${this.#kept}` || now < this.#retryAt) return;
    if (!this.#store.keep(verdicts)) this.#retryAt = now + config.electionTimeoutMax;
    else this.#kept = verdicts;
  }
}
