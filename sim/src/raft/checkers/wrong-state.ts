/**
 * Tracks what a member has learned about its state, over all its boots. It checks that a member
 * which must know that its state is wrong answers nothing from it and takes no lead, and that a
 * sound member never stops serving. The digests that the member hears pass through here, since a
 * fault or an upgrade may change them.
 */
import {
  type Effects,
  type Index,
  type InstallSnapshot,
  isVoterIn,
  type Message,
  type SnapshotMetadata,
} from '../../../../packages/core/src/index.ts';
import type {
  AskedRequest,
  ClientReply,
  MemberMessage,
} from '../../../../packages/replica/src/index.ts';
import type { Evidence } from '../../engine/fault.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import type { CheckId } from '../../violations/checks.ts';
import { msg, ref, type Text } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';
import type { World } from '../world.ts';

type StateDigest = Extract<MemberMessage, { type: 'StateDigest' }>;

const FROM_STATE: readonly string[] = ['Query', 'Command', 'Batch'];

const hasHashedSnapshot = ({ results, digest }: StateDigest): boolean =>
  results !== undefined && /[^0]/.test(digest);

/** Other hashes, which are equal only for equal hashes and salts. The salt is 1 to 255. */
function salted(message: StateDigest, salt: number): StateDigest {
  const { digest, results } = message;
  const first = Number.parseInt(digest.slice(0, 2), 16) ^ salt;
  const other = first.toString(16).padStart(2, '0') + digest.slice(2);
  if (results === undefined) return { ...message, digest: other };
  const hash = results.hash === null ? null : (results.hash ^ salt) >>> 0;
  return {
    ...message,
    digest: hasHashedSnapshot(message) ? other : digest,
    results: { ...results, hash },
  };
}

/** Members whose states descend from one another share this. A sound state has the salt 0. */
interface Descent {
  salt: number;
}

export class WrongState {
  /** The index of the last snapshot that the member had outside a dispute. */
  compacted = 0;
  /** Whether an operator has accepted the state while the member reported it as wrong. */
  isAccepted = false;
  /** Whether a fault has ever given the member evidence of that kind. */
  readonly hasSeen = { corrupt: false, disputed: false, outvoted: false };
  readonly #member: SimMember;
  readonly #world: World;
  /** The fault that changes the digests which the member hears. */
  #digestFault: Evidence | null = null;
  #descent: Descent = { salt: 0 };
  /** The last snapshot of which another member has sent a part. */
  #offered: { readonly index: Index; readonly descent: Descent } | null = null;
  /** Whether the member has never told the others that its state was accepted. */
  #isAcceptanceUntold = true;
  /** Why the member must know that its state is wrong. */
  #isCorrupt = false;
  #hasStopped = false;
  #differingRounds = 0;
  /** The indexes of the member's own digest, and of another voter's, in the current round. */
  #ownIndex: Index = -1;
  #otherIndex: Index = -2;

  constructor(member: SimMember, world: World) {
    this.#member = member;
    this.#world = world;
  }

  get #mustKnow(): boolean {
    if (this.isAccepted) return false;
    return this.#isCorrupt || this.#hasStopped || this.#differingRounds >= BOUNDS.disputedRounds;
  }

  /** Two members see equal digests only if they have the same salt. */
  get salt(): number {
    return this.#descent.salt;
  }

  /** Called when an operator leaves the order to accept the state. */
  onAcceptOrder(): void {
    if (this.#member.replica?.whyWrong != null) this.isAccepted = true;
  }

  /** See `RaftFaultWorld.mislead`. */
  mislead(kind: Evidence): (() => void) | null {
    const member = this.#member;
    if (member.status !== 'up' || this.#digestFault !== null) return null;
    if (kind === 'diverged') {
      const descent = { salt: 1 + (member.id % 255) };
      this.#descent = descent;
      return () => {
        descent.salt = 0;
      };
    }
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
      return { ...salted(message, salt), ...check };
    }

    const apart = this.salt ^ this.#world.roster.member(from).checks.wrongState.salt;
    if (apart !== 0) {
      rows?.wanted();
      this.hasSeen.disputed = true;
      this.hasSeen.outvoted = true;
      return salted(message, apart);
    }

    // In memory, builds with other levels stand for versions of a class with other digests.
    const otherLevel = this.#world.roster.member(from).level;
    if (otherLevel === level || this.#world.plan.state !== undefined) return message;
    this.#world.note('digest:other-class');
    return { ...salted(message, otherLevel), version: (version ^ otherLevel) >>> 0 };
  }

  onChunk({ from, snapshot }: InstallSnapshot): void {
    const sender = this.#world.roster.member(from).checks.wrongState;
    this.#offered = { index: snapshot.lastIncludedIndex, descent: sender.#descent };
  }

  onSendChunk({ to }: InstallSnapshot): void {
    if (!this.#member.replica?.dispute) return;
    this.#fail(
      'S23.dispute-copy',
      msg`${this.#member} sends its disputed state to ${ref.member(to)}`,
    );
  }

  onSend(message: StateDigest): void {
    if (message.isAccepted) this.#onAcceptance();
    if (hasHashedSnapshot(message)) this.#world.note('digest:snapshot');
    // The rows have passed a later check.
    if (message.check !== undefined && message.check !== 'failed') this.#isCorrupt = false;
    this.#noteDigest(message);
  }

  #onAcceptance(): void {
    this.#isAcceptanceUntold = false;
    if (this.isAccepted) return;
    this.#fail(
      'S23.accept',
      msg`${this.#member} takes its state as accepted, although no operator has ordered that while it reported a wrong state`,
    );
  }

  /** Counts the rounds in which the member and another voter have had different, checked digests. */
  #noteDigest({ from, index, digest, check = 'passed', results }: StateDigest): void {
    // A class without a digest differs only in rounds that follow new results.
    if (this.#digestFault !== 'disputed' || results !== undefined) return;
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

  onRestore({ lastIncludedIndex }: SnapshotMetadata): void {
    this.#isCorrupt = false;
    if (this.#offered?.index !== lastIncludedIndex) return;
    this.#descent = this.#offered.descent;
    this.#offered = null;
  }

  /** Called when the member has stopped, because a majority contradicts it. */
  onOutvoted(): void {
    this.#hasStopped = this.#digestFault !== null;
  }

  /** A start checks its rows again, and counts its rounds anew unless it has a verdict. */
  onBoot(): void {
    // A start discards an order that the member has not carried out.
    const isLost = this.#isAcceptanceUntold && !this.#member.verdicts.includes('accepted');
    if (isLost) this.isAccepted = false;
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
    const { replica, store } = this.#member;
    if (replica?.dispute === null)
      this.compacted = Math.max(replica.raft.snapshot?.lastIncludedIndex ?? 0, store!.sealedIndex);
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
