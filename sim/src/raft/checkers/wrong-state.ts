/**
 * Tracks what a member has learned about its state, over all its boots. It checks that a member
 * which must know that its state is wrong answers nothing from it and takes no lead, and that a
 * sound member never stops serving. The digests that the member hears pass through here, since a
 * fault or an upgrade may change them.
 */
import {
  type Effects,
  type Index,
  isVoterIn,
  type Message,
} from '../../../../packages/core/src/index.ts';
import type {
  AskedRequest,
  ClientReply,
  MemberMessage,
} from '../../../../packages/replica/src/index.ts';
import { BOUNDS, type CheckId } from '../../violations/checks.ts';
import { msg, type Text } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { MemberWorld, SimMember } from '../member.ts';

export type Evidence = 'corrupt' | 'disputed' | 'outvoted';
type StateDigest = Extract<MemberMessage, { type: 'StateDigest' }>;

const FROM_STATE: readonly string[] = ['Query', 'Command', 'Batch'];

/** Another digest, which is equal only for equal digests and salts. The salt is 1 to 255. */
function salted(digest: string, salt: number): string {
  const first = Number.parseInt(digest.slice(0, 2), 16) ^ salt;
  return first.toString(16).padStart(2, '0') + digest.slice(2);
}

export class WrongState {
  /** Whether a fault has ever given the member evidence of that kind. */
  readonly hasSeen = { corrupt: false, disputed: false, outvoted: false };
  readonly #member: SimMember;
  readonly #world: MemberWorld;
  /** The fault that changes the digests which the member hears. */
  #digestFault: Evidence | null = null;
  /** Why the member must know that its state is wrong. */
  #isCorrupt = false;
  #hasStopped = false;
  #differingRounds = 0;
  /** The indexes of the member's own digest, and of another voter's, in the current round. */
  #ownIndex: Index = -1;
  #otherIndex: Index = -2;

  constructor(member: SimMember, world: MemberWorld) {
    this.#member = member;
    this.#world = world;
  }

  get #mustKnow(): boolean {
    return this.#isCorrupt || this.#hasStopped || this.#differingRounds >= BOUNDS.disputedRounds;
  }

  /** See `RaftFaultWorld.mislead`. */
  mislead(kind: Evidence): (() => void) | null {
    const member = this.#member;
    if (member.status !== 'up' || this.#digestFault !== null) return null;
    if (kind === 'corrupt' && !member.rows?.isUsed) return null;
    this.hasSeen[kind] = true;
    if (kind === 'corrupt') {
      member.replica!.rowsMisread(member.clock());
      member.arm();
      return () => {};
    }
    this.#digestFault = kind;
    return () => {
      this.#digestFault = null;
      this.#hasStopped = false;
      this.#differingRounds = 0;
    };
  }

  /** Returns the message as the member is to hear it. */
  hear(message: StateDigest): StateDigest {
    const { rows, level } = this.#member;
    const { from, digest, version } = message;
    this.#noteDigest(message);
    if (digest === '') return message;
    if (this.#digestFault !== null) {
      rows?.wanted();
      const salt = this.#digestFault === 'disputed' ? 1 + (from % 255) : 1;
      // The others see no difference, so they would never check their rows.
      const check = message.check === 'unchecked' ? ({ check: 'passed' } as const) : {};
      return { ...message, ...check, digest: salted(digest, salt) };
    }

    // In memory, builds with other levels stand for versions of a class with other digests.
    const otherLevel = this.#world.roster?.member(from).level ?? level;
    if (otherLevel === level || this.#world.plan.state !== undefined) return message;
    this.#world.note?.('digest:other-class');
    return {
      ...message,
      version: (version ^ otherLevel) >>> 0,
      digest: salted(digest, otherLevel),
    };
  }

  onSend(message: StateDigest): void {
    // The rows have passed a later check.
    if (message.check !== undefined && message.check !== 'failed') this.#isCorrupt = false;
    this.#noteDigest(message);
  }

  /** Counts the rounds in which the member and another voter have had different, checked digests. */
  #noteDigest({ from, index, digest, check = 'passed' }: StateDigest): void {
    if (this.#digestFault !== 'disputed') return;
    const { id, raft } = this.#member;
    if (digest === '') {
      if (this.#ownIndex === this.#otherIndex) this.#differingRounds += 1;
      this.#forgetRound();
    } else if (check === 'passed' && isVoterIn(raft!.configuration, from)) {
      if (from === id) this.#ownIndex = index;
      else this.#otherIndex = index;
    }
  }

  #forgetRound(): void {
    this.#ownIndex = -1;
    this.#otherIndex = -2;
  }

  onCorruption(): void {
    this.#isCorrupt = true;
  }

  onRestore(): void {
    this.#isCorrupt = false;
  }

  /** Called when the member has stopped, because a majority contradicts it. */
  onOutvoted(): void {
    this.#hasStopped = this.#digestFault !== null;
  }

  /** A start checks its rows again, and counts its rounds anew unless it has a verdict. */
  onBoot(): void {
    this.#isCorrupt = false;
    if (!this.#mustKnow) this.#differingRounds = 0;
    this.#forgetRound();
    // Clients have left a member that has stopped, and may not ask it before the next round.
    if (!this.#hasStopped || this.#member.replica!.whyWrong !== null) return;
    this.#fail(
      'S23.wrong-state',
      msg`${this.#member} starts ready to serve, although a majority has contradicted its state`,
    );
  }

  onReply({ type }: AskedRequest['request'], reply: ClientReply): void {
    if (!this.#mustKnow || reply.type !== 'Ok' || !FROM_STATE.includes(type)) return;
    this.#fail(
      'S23.wrong-state',
      msg`${this.#member} answers a ${type}, although it must know that its state is wrong`,
    );
  }

  onStep(message: Message, { events }: Effects): void {
    if (message.type !== 'Receive' || message.rpc.type !== 'TimeoutNow') return;
    if (!events.some((event) => event.type === 'BecameRole' && event.role === 'candidate')) return;
    const isRestoring = this.#member.isAt('snapshot-loading');
    if (!isRestoring && !this.#mustKnow) return;
    this.#fail(
      'S26.unfit',
      msg`${this.#member} takes over the lead, although its state is ${isRestoring ? 'being restored' : 'wrong'}`,
    );
  }

  #fail(check: CheckId, text: Text): void {
    if (this.#world.rules?.includes(check.split('.')[0]!) ?? true) throw violated(check, text);
  }

  onIdle(): void {
    if (!this.#member.replica?.dispute || this.hasSeen.disputed || this.hasSeen.outvoted) return;
    this.#fail(
      'S23.false-alarm',
      msg`${this.#member} stops serving because other members' digests differ from its own, although its state is sound`,
    );
  }
}
