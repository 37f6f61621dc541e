/**
 * What the client knows of its cluster and its history, and what follows for each connection.
 *
 * A name does not identify a cluster, and a session's id is a log index, which means another session
 * in another history. So a new connection is used only once its member's status shows an incarnation
 * that the client knows, and a log that reaches every index that the client had seen committed.
 */
import type { MemberStatus } from 'seedraft/wire';
import { incarnationsOf } from '#wire';
import type { Connection, Standing } from './connection.ts';

/**
 * A deposed leader lacks committed entries too, until it steps down. So a leader that may be one gets
 * this many ms before the client concludes that the entries are lost.
 */
const DEPOSED_MS = 5000;

/** The entries that a member has not yet been seen to have. */
interface RequiredEntries {
  readonly index: number;
  /** When the client first saw that index committed. */
  readonly seenAt: number;
  /** False if it lacked them, and has had no leader since that could have sent them. */
  mayHave: boolean;
  /** Since when its leader is known to lack them, or Infinity. */
  lackedSince: number;
}

export class Identity {
  /** The incarnations of present and former members. */
  readonly #incarnations = new Set<string>();
  #required = new WeakMap<Connection, RequiredEntries>();
  /** The highest index that the client has seen committed, and when it first saw it. */
  #committed = 0;
  #committedAt = -Infinity;
  /** By term, a committed index that its leader lacked. It was deposed, or rolled back. */
  readonly #lackedInTerm = new Map<number, number>();
  /** When a leader of the client's own history last answered, and an index that its log had. */
  #confirmed = { at: -Infinity, index: 0 };
  /** When a member last sent a frame. A host may vanish long before its connections end. */
  #heardAt = Infinity;
  /** When the client lost contact, until a member is found that was running then. */
  #disconnectedAt = Infinity;
  /** False while the client has met only members that wait to bootstrap or to join. */
  isSettled = false;

  get isKnown(): boolean {
    return this.#incarnations.size > 0;
  }

  /** Notes the index of an answer from the client's own history. */
  onCommitted(at: number, index: number, isFromLeader: boolean): void {
    if (isFromLeader && index >= this.#committed) this.#confirmed = { at, index };
    if (index <= this.#committed) return;
    this.#committed = index;
    this.#committedAt = at;
  }

  /** Must be called before the connection's first status is requested. */
  challenge(connection: Connection): void {
    connection.standing = 'unknown';
    this.#required.set(connection, {
      index: this.#committed,
      seenAt: this.#committedAt,
      mayHave: true,
      lackedSince: Infinity,
    });
  }

  /** Notes the leader that a member has announced. Returns whether to ask for its status again. */
  onNews(connection: Connection, leader: number): boolean {
    const required = this.#required.get(connection);
    if (required !== undefined && leader !== 0 && leader !== connection.member)
      required.mayHave = true;
    // If the leader is the same, the news is a change of membership.
    const hasChanged = leader === connection.leader || !this.isSettled;
    return this.isKnown && (hasChanged || connection.standing === 'behind');
  }

  /** Judges a member by its status, and learns from it unless it is a stranger. */
  judge(at: number, connection: Connection, status: MemberStatus): Standing | 'rolled back' {
    const reported = incarnationsOf(status);
    if (this.isKnown && !reported.some((one) => this.#incarnations.has(one))) return 'stranger';
    this.#learn(status);
    const startedAt = at - status.uptime;
    if (!connection.isTrusted) this.#disconnectedAt = Math.min(this.#disconnectedAt, this.#heardAt);
    if (startedAt <= this.#disconnectedAt) this.#disconnectedAt = Infinity;
    this.onHeard(at);

    const required = this.#required.get(connection);
    const { role, term, leader, commitIndex, leaderCommitIndex = commitIndex } = status;
    const isLeader = role === 'leader';
    const lacked = this.#lackedInTerm.get(term);
    if (
      required === undefined ||
      (required.mayHave && lacked === undefined && status.lastIndex >= required.index)
    ) {
      if (isLeader) this.#confirmed = { at, index: status.lastIndex };
      this.#required.delete(connection);
      return 'own';
    }

    // A deposed leader may append up to the index that it lacked, but can never commit it.
    if (lacked !== undefined && commitIndex >= lacked) return 'rolled back';
    if (isLeader && lacked === undefined && status.lastIndex < required.index)
      this.#lackedInTerm.set(term, required.index);
    // A leader has every entry that was committed before its election, and so before its start.
    if (isLeader && startedAt > required.seenAt) return 'rolled back';
    required.mayHave = !isLeader && leader !== 0;
    const isLacked = isLeader || (leader !== 0 && leaderCommitIndex < required.index);
    // A leader has shown the entries since, so this member's view was merely stale.
    if (this.#confirmed.at >= required.lackedSince && this.#confirmed.index >= required.index)
      required.lackedSince = Infinity;
    required.lackedSince = isLacked ? Math.min(required.lackedSince, at) : Infinity;
    return at - required.lackedSince >= DEPOSED_MS ? 'rolled back' : 'behind';
  }

  /** Notes a frame from a member of the client's cluster. */
  onHeard(at: number): void {
    this.#heardAt = at;
  }

  /**
   * Returns, once, whether every member that the client has reached has restarted while it was
   * disconnected. Their logs may then have been rolled back, and have outgrown the old ones since.
   */
  takeRestart(): boolean {
    const hasRestarted = this.#disconnectedAt < Infinity;
    this.#disconnectedAt = Infinity;
    return hasRestarted;
  }

  /** Forgets the old history, and takes that of this member. */
  adopt(status: MemberStatus): void {
    this.#incarnations.clear();
    this.#required = new WeakMap();
    this.#committed = 0;
    this.#lackedInTerm.clear();
    this.#heardAt = Infinity;
    this.#disconnectedAt = Infinity;
    this.#learn(status);
  }

  #learn(status: MemberStatus): void {
    for (const incarnation of incarnationsOf(status)) this.#incarnations.add(incarnation);
    this.isSettled ||= hasBegun(status);
  }
}

/** Whether a member has taken part in a working cluster. */
export function hasBegun({ lastIndex, leader }: MemberStatus): boolean {
  return lastIndex > 0 || leader !== 0;
}

/** Whether the answer to a probe identifies its member, as that of every released version does. */
export function isIdentified(value: unknown): value is MemberStatus {
  const status = value as Partial<MemberStatus> | null;
  const members = status?.configuration?.members;
  return (
    typeof status?.incarnation === 'string' && Array.isArray(members) && members.every(Boolean)
  );
}
