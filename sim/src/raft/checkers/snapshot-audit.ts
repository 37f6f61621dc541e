/**
 * Compares the snapshots that a member keeps with those that it needs (S22.old-snapshots). Whether
 * the store then deletes what the member drops is checked in disk/record-audit.ts.
 */

import type {
  Effects,
  InstallSnapshot,
  MemberId,
  PeerMessage,
  SnapshotMetadata,
  Status,
} from '../../../../packages/core/src/index.ts';
import type { Plan } from '../../plan/plan.ts';
import { longestTimeout } from '../../plan/settings.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';

/** Audits one boot. Times are on the member's clock. */
export class SnapshotAudit {
  readonly #member: SimMember;
  readonly #retained: number;
  /** The newest snapshot that the member knows to be durable, and since when. */
  #base: string | undefined;
  #replacedAt = -Infinity;
  #installing: { readonly seq: number; readonly id: string } | null = null;
  #incoming: SnapshotMetadata | null = null;
  /** Whether a member has asked for the state since the last snapshot. The next one is for it. */
  #isFetchWaiting = false;
  readonly #sentAt = new Map<string, number>();
  /** The snapshot that each follower was sent last. */
  readonly #sentTo = new Map<MemberId, SnapshotMetadata>();
  /** A snapshot that cannot be read stays on the disk for a manual repair. */
  readonly #unreadable = new Set<string>();

  constructor(member: SimMember, plan: Plan) {
    this.#member = member;
    this.#retained = BOUNDS.snapshotTimeouts * longestTimeout(plan);
    this.#base = member.disk!.storedSnapshot;
    if (this.#base !== undefined) member.store!.snapshots.add(this.#base);
  }

  get isInstalling(): boolean {
    return this.#installing !== null;
  }

  onStep({ persist, snapshotChunk }: Effects): void {
    if (snapshotChunk !== null) this.#incoming = snapshotChunk.snapshot;
    if (persist?.snapshot) this.#installing = { seq: persist.seq, id: persist.snapshot.id };
  }

  onSend({ id }: SnapshotMetadata): void {
    this.#sentAt.set(id, this.#member.clock());
  }

  onFetch(): void {
    this.#isFetchWaiting = true;
  }

  /** The core repeats chunks for as long as a follower is down, and those need no snapshot. */
  onSendToFollower({ to, snapshot }: InstallSnapshot): void {
    this.#sentTo.set(to, snapshot);
    if ((this.#follower(to)?.silentFor ?? 0) <= this.#retained) this.onSend(snapshot);
  }

  /** On a slow link, chunks arrive long after they were sent, and lost ones are sent again. */
  onReceive(rpc: PeerMessage): void {
    if (rpc.type !== 'Receipt' && rpc.type !== 'InstallSnapshotReply') return;
    const snapshot = this.#sentTo.get(rpc.from);
    if (snapshot === undefined || this.#follower(rpc.from)?.state !== 'snapshot') return;
    if (rpc.type === 'Receipt' || rpc.offset < snapshot.size) this.onSend(snapshot);
  }

  #follower(id: MemberId): Status['followers'][number] | undefined {
    return this.#member.raft?.status().followers.find((one) => one.id === id);
  }

  onFailed(id: string, code: string): void {
    if (code !== 'NO_SPACE' && this.#sentAt.has(id)) this.#unreadable.add(id);
  }

  onPersisted(seq: number): void {
    const installing = this.#installing;
    if (installing === null || seq < installing.seq) return;
    this.#installing = null;
    this.onReplaced(installing.id);
  }

  onReplaced(by: string): void {
    this.#base = by;
    this.#replacedAt = this.#member.clock();
    if (this.#isFetchWaiting) this.#sentAt.set(by, this.#replacedAt);
    this.#isFetchWaiting = false;
    this.check();
  }

  check(): void {
    const member = this.#member;

    const needless = [...member.store!.snapshots].filter((id) => !this.#isNeeded(id));
    if (needless.length === 0) return;
    throw violated(
      'S22.old-snapshots',
      msg`${ref.store(member.name, member.name)} keeps snapshots that nothing needs: ${needless.join(', ')}`,
    );
  }

  /** Checks that an idle member, which has had time to clean up, does not store its state twice. */
  checkAtRest(): void {
    const member = this.#member;
    const stored = member.disk!.storedSnapshot;
    if (stored === undefined || !member.rows?.isUsed || member.raft!.snapshot?.size !== 0) return;
    throw violated(
      'S22.old-snapshots',
      msg`${ref.store(member.name, member.name)} keeps the snapshot ${stored}, although its rows have replaced it`,
    );
  }

  #isNeeded(id: string): boolean {
    const { store, raft } = this.#member;
    if (id === this.#base || id === this.#installing?.id || store!.isWriting(id)) return true;
    if (this.#unreadable.has(id)) return true;
    const incoming = this.#incoming;
    if (id === incoming?.id && incoming.lastIncludedIndex > raft!.lastApplied) return true;
    const sentAt = this.#sentAt.get(id);
    return sentAt !== undefined && sentAt >= this.#replacedAt - this.#retained;
  }
}
