/**
 * Handles an operator's requests: changes of members, transfers of leadership, snapshots, pauses
 * and feature levels. A method that begins one returns its reply, or null if that is sent later.
 */
import { crc32c } from '../../../codec/src/index.ts';
import {
  type MemberChange,
  type MemberId,
  memberOf,
  type Proposal,
  type RefusalCode,
  type SnapshotMetadata,
  type TransferOutcome,
} from '../../../core/src/index.ts';
import type { AskedRequest, ClientReply, SwitchRequest } from '../contract/request.ts';
import type { EffectGrace, Release } from '../evaluation/effect-grace.ts';
import type { Member } from '../member.ts';
import { MajorityGuard } from '../membership/majority-guard.ts';
import type { RaiseLevel } from '../membership/raise-level.ts';
import type { Snapshots } from '../snapshots/snapshots.ts';
import { whyInvalid } from './invalid-change.ts';
import { whyMalformed } from './malformed-change.ts';
import type { Proposals } from './proposals.ts';
import { refusal, type SendReply } from './reply.ts';
import { entryForSwitch } from './switch-request.ts';

type ChangeRequest = Extract<AskedRequest['request'], { type: 'ChangeMembership' }>;

type Answer = (reply: ClientReply) => void;

const UNSTORABLE = {
  reason: "The state holds a value that cannot be stored; the member's log names it.",
};

export class AdminRequests {
  readonly guard: MajorityGuard;
  readonly #member: Member;
  readonly #proposals: Proposals;
  readonly #snapshots: Snapshots;
  readonly #raiseLevel: RaiseLevel;
  readonly #checksReplay: boolean;
  readonly #answer: SendReply;
  /** Only a definition with tables has effects. */
  readonly #grace: EffectGrace | null;
  /** Requested membership changes, by proposal id. */
  readonly #changes = new Map<number, { changes: readonly MemberChange[]; release: Release }>();
  /** Requests to transfer leadership, by their id in the core. */
  readonly #transfers = new Map<number, { target: MemberId; answer: Answer }>();
  /** Requests that wait for the snapshot being taken. */
  #snapshotRequests: Answer[] = [];

  constructor(
    member: Member,
    proposals: Proposals,
    snapshots: Snapshots,
    raiseLevel: RaiseLevel,
    checksReplay: boolean,
    answer: SendReply,
    grace: EffectGrace | null,
  ) {
    this.#grace = grace;
    this.guard = new MajorityGuard(member);
    this.#member = member;
    this.#proposals = proposals;
    this.#snapshots = snapshots;
    this.#raiseLevel = raiseLevel;
    this.#checksReplay = checksReplay;
    this.#answer = answer;
  }

  changeMembership(at: number, requestId: number, request: ChangeRequest): ClientReply | null {
    const reason = whyMalformed(request.changes, request.mode);
    if (reason !== null) return { type: 'Refused', code: 'BAD_REQUEST', leader: 0, reason };
    if (this.#grace === null || !this.#endsLead(request))
      this.#change(at, requestId, request, () => {});
    else
      this.#grace.finishThen((release) =>
        this.#change(this.#member.now, requestId, request, release),
      );
    return null;
  }

  /** A change may also leave the joint configuration that has removed this member. */
  #endsLead({ changes }: ChangeRequest): boolean {
    const { id, raft, isLeader } = this.#member;
    const isOwn = (change: MemberChange): boolean =>
      (change.type === 'remove' || change.type === 'demote') && change.id === id;
    const staysVoter = memberOf(raft.configuration, id)?.role === 'voter';
    return isLeader && (changes.some(isOwn) || !staysVoter);
  }

  #change(at: number, requestId: number, request: ChangeRequest, release: Release): void {
    if (request.force === true) this.#propose(at, requestId, request, release);
    else {
      this.guard.check(at, request.changes, (refused) => {
        if (refused === null) return this.#propose(this.#member.now, requestId, request, release);
        release();
        this.#answer(requestId, refused);
      });
    }
  }

  #propose(at: number, requestId: number, request: ChangeRequest, release: Release): void {
    const changes = request.changes.map((change) =>
      change.type === 'demote' ? { ...change, lasting: true } : change,
    );
    const id = this.#member.nextId();
    this.#proposals.open(id, requestId, -1);
    this.#changes.set(id, { changes, release });
    this.#member.put({ type: 'ChangeMembership', at, id, changes, mode: request.mode });
  }

  /**
   * Called when the outcome of proposal `id` is known. If it was refused as an invalid change of
   * members, returns that refusal with the reason added. Otherwise returns null.
   */
  onDecided(id: number, reply: ClientReply | undefined): ClientReply | null {
    const { changes, release } = this.#changes.get(id) ?? {};
    this.#changes.delete(id);
    release?.();
    if (reply?.type !== 'Refused' || reply.code !== 'INVALID_CHANGE') return null;
    return { ...reply, ...whyInvalid(this.#member.raft.configuration, changes!) };
  }

  transfer(at: number, requestId: number, target: MemberId): null {
    this.handOver(at, target, (reply) => this.#answer(requestId, reply), this.#grace);
    return null;
  }

  /**
   * Transfers the lead for an operator or a graceful stop. A `target` of 0 means the best successor.
   * `grace` is null if running effects are not to be waited for.
   */
  handOver(at: number, target: MemberId, answer: Answer, grace: EffectGrace | null): void {
    const id = this.#member.nextId();
    this.#transfers.set(id, { target, answer });
    if (grace === null) this.#member.put({ type: 'TransferLeadership', at, id, target });
    else grace.transfer(id, target);
  }

  onTransferReply(id: number, result: TransferOutcome): void {
    const transfer = this.#transfers.get(id);
    if (transfer === undefined) return;
    const { target, answer } = transfer;
    this.#transfers.delete(id);
    const { commitIndex } = this.#member.raft;
    answer(
      result.outcome === 'rejected'
        ? {
            ...refusal(this.#member, result.code, result.leader),
            ...(result.code === 'TRANSFER_TIMEOUT' && this.#whyLate(target)),
          }
        : { type: 'Ok', index: commitIndex, value: result.to },
    );
  }

  /**
   * Explains a leadership transfer that timed out while entries were still in flight to its target.
   * A `target` of 0 means any follower.
   */
  #whyLate(target: MemberId): { readonly reason: string } | null {
    const { id, followers } = this.#member.raft.status();
    const [nearest] = followers
      .filter((follower) => target === 0 || follower.id === target)
      .sort((one, other) => other.matchIndex - one.matchIndex);
    if (nearest === undefined || nearest.inflightBytes === 0) return null;
    return {
      reason: `The target did not take over in time: it needs the whole log, and has not stored ${nearest.inflightBytes} bytes that were sent on the link from member ${id} to member ${nearest.id}. Check that link and the target's disk, and try again under less load.`,
    };
  }

  takeSnapshot(requestId: number): ClientReply | null {
    return this.#beginSnapshot((reply) => this.#answer(requestId, reply));
  }

  /** Takes a snapshot as for an operator, but for this member itself. */
  saveState(answer: Answer): void {
    const reply = this.#beginSnapshot(answer);
    if (reply !== null) answer(reply);
  }

  #beginSnapshot(answer: Answer): ClientReply | null {
    const snapshots = this.#snapshots;
    if (!snapshots.taker.isTaking) {
      const { index, isComplete } = this.#member.state;
      if (!snapshots.isReady || !isComplete) return refusal(this.#member, 'NOT_READY');
      // The code of a user's machine may change after this, and must not meet the entries again.
      if (this.#checksReplay) snapshots.compaction.dropApplied();
      const isTaken = snapshots.base?.lastIncludedIndex === index;
      if (isTaken && !snapshots.compaction.needsSnapshot) return takenReply(snapshots.base);
      snapshots.taker.take();
      if (!snapshots.taker.isTaking)
        return { ...refusal(this.#member, 'MACHINE_ERROR'), ...UNSTORABLE };
    }
    this.#snapshotRequests.push(answer);
    return null;
  }

  onSnapshotTaken(snapshot: SnapshotMetadata): void {
    const requests = this.#snapshotRequests;
    this.#snapshotRequests = [];
    for (const answer of requests) answer(takenReply(snapshot));
  }

  /** Refuses the requests that waited for a snapshot that has failed. */
  onSnapshotFailed(code: RefusalCode): void {
    const requests = this.#snapshotRequests;
    this.#snapshotRequests = [];
    for (const answer of requests) answer(refusal(this.#member, code));
  }

  /** A switch is proposed alone, so that it does not wait for the evaluation of commands. */
  switch(at: number, requestId: number, request: SwitchRequest): ClientReply | null {
    const data = entryForSwitch(this.#member, request);
    if ('type' in data) return data;
    const id = this.#member.nextId();
    this.#proposals.open(id, requestId, -1);
    this.#member.put({ type: 'Propose', at, proposals: [{ id, data, checksum: crc32c(data) }] });
    return null;
  }

  raise(at: number, requestId: number, proposals: Proposal[]): ClientReply | null {
    const { state, isLeader } = this.#member;
    if (!isLeader) return refusal(this.#member, 'NOT_LEADER');
    if (this.#raiseLevel.isPossible) {
      const id = this.#member.nextId();
      this.#proposals.open(id, requestId, -1);
      proposals.push(this.#raiseLevel.proposal(at, id));
      return null;
    }
    if (this.#raiseLevel.heldBackBy.length > 0) return refusal(this.#member, 'LEVEL_HELD_BACK');
    return { type: 'Ok', index: state.index, value: state.level };
  }
}

function takenReply(snapshot: SnapshotMetadata): ClientReply {
  return { type: 'Ok', index: snapshot.lastIncludedIndex, value: snapshot.id };
}
