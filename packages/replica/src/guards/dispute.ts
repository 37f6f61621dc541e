/**
 * Decides whether a member may still serve a state that differs from those of others, when no
 * majority tells which is right. A false alarm is an outage, so one difference proves nothing: the
 * digest that makes a majority may be late, and the member that differs may have stopped since.
 *
 * A state is *disputed* once, in several rounds, two voters whose reports count have differed at one
 * index, and no majority has had this member's digest since. That lasts until a majority has it, or
 * until an operator *accepts* the state of one member. The disputed members then fetch that state,
 * and serve again once their digest equals that of the accepted member.
 */
import { type Index, isVoterIn, type MemberId } from '../../../core/src/index.ts';
import type { Member } from '../member.ts';
import type { Replacement } from './replacement.ts';
import { majorityIn, type Report, type Round, votersIn } from './rounds.ts';

/** In how many rounds voters must have differed. */
const ROUNDS = 3;

export class Dispute {
  /** True from an operator's choice of this state until a majority has it. */
  isAccepted = false;
  readonly #member: Member;
  readonly #replacement: Replacement;
  readonly #counts: (report: Report) => boolean;
  /** The rounds in which voters have differed, and the index of the first; 0 if there is none. */
  #rounds = 0;
  #since: Index = 0;
  #hasDifferedInRound = false;
  /** The last index at which a majority had this member's digest. */
  #agreedIndex: Index = 0;
  /** The member whose state was accepted during this dispute, or 0. Others may take it sooner. */
  #chosen: MemberId = 0;

  constructor(member: Member, replacement: Replacement, counts: (report: Report) => boolean) {
    this.#member = member;
    this.#replacement = replacement;
    this.#counts = counts;
  }

  /** Whether a verdict, or its end, waits for the next round. */
  get isOpen(): boolean {
    return this.#hasDifferedInRound || this.#member.state.isDisputed;
  }

  /** Called when the leader asks for digests, which ends the previous round. */
  onRequest(): void {
    if (!this.#hasDifferedInRound) return;
    this.#hasDifferedInRound = false;
    this.#rounds += 1;
    if (this.#rounds >= ROUNDS && !this.isAccepted) this.#member.state.isDisputed = true;
  }

  /**
   * Called when the report of `from` has been added to a round that has this member's too. `from` is
   * null if the report may only speak for this state, and not against it.
   */
  onReport(from: MemberId | null, index: Index, round: Round): void {
    const { id, raft, state } = this.#member;
    const own = round.get(id)!.digest;
    // Any report will do in favour of a state, whatever its version and its check.
    const majority = majorityIn(round, raft.configuration, ({ check }) => check !== 'failed');
    const [by, accepted] = [...round].find(([other, one]) => other !== id && one.isAccepted) ?? [];
    if (majority === own || accepted?.digest === own) {
      this.#agreedIndex = Math.max(this.#agreedIndex, index);
      if (index >= this.#since) this.#settle(this.isAccepted && majority !== own);
      return;
    }
    if (from === null || index < this.#agreedIndex) return;

    if (this.#contradicts(from, round)) {
      this.#hasDifferedInRound = true;
      this.#since ||= index;
    }
    if (by !== undefined && (from === by || from === id)) {
      // Two accepted states are no choice.
      if (this.isAccepted) this.condemn(index);
      else if (state.isDisputed) this.#replacement.begin(by);
    } else if (this.isChosen(round, majority)) this.#replacement.begin(this.#chosen);
  }

  /** Called when another member says that its state was accepted. */
  onAccepted(by: MemberId): void {
    if (this.#member.state.isDisputed) this.#chosen = by;
  }

  /** Whether `digest` is that of the member whose state is to replace this one. */
  isChosen(round: Round, digest: string | null): boolean {
    return round.get(this.#chosen)?.digest === digest;
  }

  /** Whether `from` is a voter whose digest differs from that of another voter. */
  #contradicts(from: MemberId, round: Round): boolean {
    const { configuration } = this.#member.raft;
    const report = round.get(from)!;
    if (!isVoterIn(configuration, from) || !this.#counts(report)) return false;
    return votersIn(configuration).some((id) => {
      const other = round.get(id);
      return other !== undefined && this.#counts(other) && other.digest !== report.digest;
    });
  }

  /** Disputes the state at once, because of a difference at `index`. */
  condemn(index: Index): void {
    this.isAccepted = false;
    this.#since = Math.max(this.#since, index);
    this.#member.state.isDisputed = true;
  }

  /** Lets a disputed state serve, unless it is being replaced. Returns whether it does so. */
  accept(): boolean {
    const { id, state } = this.#member;
    const { source } = this.#replacement;
    if (!state.isDisputed || (source !== 0 && source !== id)) return false;
    this.#settle(true);
    return true;
  }

  #settle(isAccepted: boolean): void {
    this.isAccepted = isAccepted;
    this.#rounds = 0;
    this.#since = 0;
    this.#chosen = 0;
    this.#hasDifferedInRound = false;
    this.#member.state.isDisputed = false;
  }
}
