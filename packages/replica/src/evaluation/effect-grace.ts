/**
 * A planned handover first lets the running effects finish, since the next leader would repeat or
 * abandon them. Meanwhile commands go on, and no attempt starts. The wait ends when all outcomes are
 * committed, after `effectGrace`, or when this member cannot commit them.
 */
import type { MemberId } from '../../../core/src/index.ts';
import type { Effects } from '../contract/evaluation.ts';
import type { Member } from '../member.ts';

/** Lets attempts start again. A transfer that has begun holds them back by itself. */
export type Release = () => void;

export class EffectGrace {
  /** In ms. */
  readonly length: number;
  readonly #member: Member;
  readonly #effects: () => Effects;
  readonly #mayCommit: () => boolean;
  /** The handovers that wait, and the end of their wait on the local clock. */
  #waiting: (() => void)[] = [];
  #until = Infinity;
  /** How many handovers have not released the effects. */
  #holds = 0;
  #isHeld = false;
  /**
   * The core hands over to a preferred voter by itself, once it is not `isBusy`. This is the time up
   * to which it may do so: Infinity during the wait, and null if it has not asked.
   */
  #yieldsUntil: number | null = null;
  #seenOfferAt = -Infinity;

  constructor(member: Member, effects: () => Effects, mayCommit: () => boolean, length: number) {
    this.#member = member;
    this.#effects = effects;
    this.#mayCommit = mayCommit;
    this.length = length;
  }

  /** On the local clock. */
  get dueAt(): number {
    return Math.min(this.#until, this.#yieldsUntil ?? Infinity);
  }

  /** Whether a handover would interrupt effects that this member could finish. */
  get hasWork(): boolean {
    return this.#effects().areRunning() && this.#mayCommit();
  }

  /** See `Fitness.isBusy`. Without priorities it is false, which spares the core the news. */
  get isBusy(): boolean {
    const hasPriorities = this.#member.raft.configuration.members.some(({ priority }) => priority);
    return hasPriorities && (this.#yieldsUntil ?? Infinity) === Infinity && this.hasWork;
  }

  /** No attempt starts until the returned function is called. */
  hold(): Release {
    this.#holds += 1;
    this.update();
    return () => {
      this.#holds -= 1;
    };
  }

  /** Calls `handOver` when the wait has ended, and at once if there is nothing to wait for. */
  finishThen(handOver: (release: Release) => void): void {
    const release = this.hold();
    if (!this.hasWork) {
      handOver(release);
      return;
    }
    this.#until = Math.min(this.#until, this.#member.now + this.length);
    this.#waiting.push(() => handOver(release));
  }

  /** Sends the core an order to transfer the lead. One that it would refuse does not wait. */
  transfer(id: number, target: MemberId): void {
    const member = this.#member;
    const order = (release?: Release): void => {
      member.put({ type: 'TransferLeadership', at: member.now, id, target });
      release?.();
    };
    // The latest order wins, so none may overtake one that waits.
    if (this.#waiting.length > 0 || member.raft.wouldTransfer(target)) this.finishThen(order);
    else order();
  }

  afterInput(): void {
    this.#followPreference();
    if (this.#waiting.length > 0 && (this.#member.now >= this.#until || !this.hasWork)) {
      this.#until = Infinity;
      for (const handOver of this.#waiting.splice(0)) handOver();
    }
    this.update();
  }

  #followPreference(): void {
    const member = this.#member;
    const { deferredOfferAt, isTransferring } = member.raft;
    const until = this.#yieldsUntil;
    if (until !== null && until < Infinity && (member.now >= until || isTransferring))
      this.#yieldsUntil = null;
    if (deferredOfferAt === this.#seenOfferAt) return;
    this.#seenOfferAt = deferredOfferAt;
    if (this.#yieldsUntil !== null) return;
    this.#yieldsUntil = Infinity;
    this.finishThen((release) => {
      this.#yieldsUntil = member.now + member.config.electionTimeoutMax;
      release();
    });
  }

  /** Tells the effects whether they are held. */
  update(): void {
    const { isLeader, raft } = this.#member;
    const isHeld =
      this.#holds > 0 || (isLeader && (raft.isTransferring || this.#yieldsUntil !== null));
    if (isHeld === this.#isHeld) return;
    this.#isHeld = isHeld;
    this.#effects().hold(isHeld);
  }
}
