/**
 * Checks that each connection leads to the client's own cluster, and that the cluster's log has not
 * been rolled back. `seedraft/client` and `seedraft/browser` both follow these rules.
 *
 * Two clusters can have the same name. A session id is a log index, so in a different log (another
 * "history") the same id may belong to another client. The client therefore uses a new connection
 * only after the member's status shows two things: a known incarnation (the random id of a data
 * directory) or history, and a log that reaches the highest index that the client has seen
 * committed.
 */

/** The fields of a member's status that identify its cluster and its log. */
export interface ClusterFacts {
  readonly incarnation: string;
  readonly configuration: {
    readonly members: readonly { readonly role: string; readonly incarnation: string }[];
  };
  readonly history?: { readonly id: string };
  readonly isDev?: true;
  readonly role: string;
  readonly term: number;
  readonly leader: number;
  readonly commitIndex: number;
  readonly leaderCommitIndex?: number;
  readonly lastIndex: number;
  readonly uptime: number;
}

/**
 * What the client has concluded from a member's status.
 *
 * `own`: the member belongs to the client's cluster. `behind`: it does too, but lacks committed
 * entries, so it gets only requests that any member can answer. `stranger`: it belongs to another
 * cluster of the same name. `unknown`: its status has not been checked yet. The last two get only
 * requests that the caller explicitly sends to their address.
 */
export type Standing = 'own' | 'behind' | 'unknown' | 'stranger';

/** A connection to a member. For the browser client, each request counts as one. */
export interface Peer {
  standing: Standing;
  readonly isTrusted: boolean;
  /** The member's id, and the leader that it named last; 0 if unknown. */
  readonly member: number;
  readonly leader: number;
}

/**
 * A leader that lacks committed entries may have been rolled back, or may be deposed without
 * knowing it yet. The client gives it this many ms to step down before suspecting that the entries
 * are lost.
 */
const DEPOSED_MS = 5000;

/**
 * What a status shows about its member. `rolled back` is proved. `suspect` is a guess, which a
 * deposed leader or a follower that is cut off can also cause.
 */
export type Finding = Exclude<Standing, 'unknown'> | 'suspect' | 'rolled back';

/** The committed entries, up to `index`, that a member must have before it is fully trusted. */
interface RequiredEntries {
  readonly index: number;
  /** When the client first saw that index committed. */
  readonly seenAt: number;
  /**
   * Whether the member's log may contain these entries. It becomes false when the member is found
   * to lack them, and true again once the member follows a leader, which can send them.
   */
  mayHave: boolean;
  /** When the client found that the member's leader also lacks the entries, or Infinity. */
  lackedSince: number;
}

export class Identity {
  /** The incarnations (ids of data directories) of present and former members. */
  readonly #incarnations = new Set<string>();
  /** The ids of the histories that those members have reported. */
  readonly #histories = new Set<string>();
  #hasAskedForHistory = false;
  /** Whether the client's cluster is the member of `seedraft dev`. */
  #isDev = false;
  #required = new WeakMap<Peer, RequiredEntries>();
  /** The highest index that the client has seen committed, and when it first saw it. */
  #committed = 0;
  #committedAt = -Infinity;
  /**
   * Maps a term to a committed index that the leader of that term lacked. Such a leader was either
   * deposed or rolled back.
   */
  readonly #lackedInTerm = new Map<number, number>();
  /** When a trusted leader last answered, and an index that its log contained at that time. */
  #confirmed = { at: -Infinity, index: 0 };
  /**
   * When the last frame arrived from a member. Loss of contact is dated from this time, because
   * connections to a dead host may stay open much longer.
   */
  #heardAt = Infinity;
  /**
   * When the client lost contact with the cluster. Reset to Infinity once it reaches a member that
   * has not restarted since that time.
   */
  #disconnectedAt = Infinity;
  /** False while the client has met only members that wait to bootstrap or to join. */
  #isSettled = false;
  /** Whether another cluster has answered since the client last heard from its own. */
  hasMetOtherCluster = false;

  get isKnown(): boolean {
    return this.#incarnations.size > 0;
  }

  /** Records a committed index, taken from the answer of a trusted member. */
  onCommitted(at: number, index: number, isFromLeader = false): void {
    if (isFromLeader && index >= this.#committed) this.#confirmed = { at, index };
    if (index <= this.#committed) return;
    this.#committed = index;
    this.#committedAt = at;
  }

  /** Marks a connection as unchecked. Call this before requesting its member's first status. */
  challenge(connection: Peer): void {
    connection.standing = 'unknown';
    this.#required.set(connection, {
      index: this.#committed,
      seenAt: this.#committedAt,
      mayHave: true,
      lackedSince: Infinity,
    });
  }

  /**
   * Notes the leader that a member has announced. Returns whether the client should request the
   * announcing member's status again.
   */
  onNews(connection: Peer, leader: number): boolean {
    const required = this.#required.get(connection);
    if (required !== undefined && leader !== 0 && leader !== connection.member)
      required.mayHave = true;
    // A member sends an update when the leader or the membership changes. So if the leader is the
    // same as before, the membership has changed.
    const hasChanged = leader === connection.leader || !this.#isSettled;
    return this.isKnown && (hasChanged || connection.standing === 'behind');
  }

  /**
   * Classifies a member by its status. If the member belongs to the client's cluster, the client
   * remembers the incarnations and the history in that status, which it requested at `askedAt`.
   */
  judge(at: number, askedAt: number, connection: Peer, status: ClusterFacts): Finding {
    if (this.isKnown && !this.#recognises(status)) return 'stranger';
    this.#learn(status);
    if (!connection.isTrusted) this.#disconnectedAt = Math.min(this.#disconnectedAt, this.#heardAt);
    if (at - status.uptime <= this.#disconnectedAt) this.#disconnectedAt = Infinity;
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

    // The leader of this term was seen without the committed entry at index `lacked`. If it were
    // merely deposed, it could never commit that index. So if it has, the log was rolled back.
    if (lacked !== undefined && commitIndex >= lacked) return 'rolled back';
    if (isLeader && lacked === undefined && status.lastIndex < required.index)
      this.#lackedInTerm.set(term, required.index);
    // This leader started, and so was elected, after the entries were committed. Raft guarantees
    // that it has them, unless the log was rolled back. The uptime counts back from the request,
    // since a delayed reply would make an old leader seem young.
    if (isLeader && askedAt - status.uptime > required.seenAt) return 'rolled back';
    required.mayHave = !isLeader && leader !== 0;
    const isLacked = isLeader || (leader !== 0 && leaderCommitIndex < required.index);
    // A leader has since reported that it has the entries, so this member was only out of date.
    if (this.#confirmed.at >= required.lackedSince && this.#confirmed.index >= required.index)
      required.lackedSince = Infinity;
    required.lackedSince = isLacked ? Math.min(required.lackedSince, at) : Infinity;
    return at - required.lackedSince >= DEPOSED_MS ? 'suspect' : 'behind';
  }

  /**
   * A known history identifies members that have replaced all known ones. A restored state has the
   * history of its backup until it jumps, so the member must also have the client's entries. A
   * parent history proves nothing, since a restore forks as a move can.
   */
  #recognises(status: ClusterFacts): boolean {
    if (incarnationsOf(status).some((one) => this.#incarnations.has(one))) return true;
    return this.#hasKnownHistory(status) && status.commitIndex >= this.#committed;
  }

  #hasKnownHistory({ history }: ClusterFacts): boolean {
    return history !== undefined && this.#histories.has(history.id);
  }

  /**
   * Whether a stranger's status shows another cluster. A member of the client's own cluster can be
   * a stranger for a moment: while it joins or catches up, or before the first leader has recorded
   * the incarnations.
   */
  isOfOtherCluster(status: ClusterFacts): boolean {
    const { members } = status.configuration;
    return (
      !this.#hasKnownHistory(status) &&
      members.some(({ incarnation }) => incarnation === status.incarnation) &&
      !members.some(({ role, incarnation }) => role === 'voter' && incarnation === '')
    );
  }

  /**
   * Whether the client may forget what it knows, and take this member's cluster for its own. It may
   * if it has met no working cluster yet, or if `seedraft dev` has replaced its data directory.
   */
  mayStartAfresh(status: ClusterFacts): boolean {
    return !this.#isSettled || (this.#isDev && status.isDev === true);
  }

  /**
   * Returns whether to request the status again, now that a leader has answered. It is true at most
   * once, for a client that connected before its new cluster had a history.
   */
  takeHistoryRequest(): boolean {
    if (this.#hasAskedForHistory || !this.isKnown) return false;
    this.#hasAskedForHistory = true;
    return this.#histories.size === 0;
  }

  /** Records when a frame arrived from a member of the client's cluster. */
  onHeard(at: number): void {
    this.#heardAt = at;
    this.hasMetOtherCluster = false;
  }

  /**
   * Returns whether all members reached so far restarted while the client was disconnected. If they
   * did, a rollback could go unnoticed, because the new log may already be longer than the old one.
   * Each such restart is reported only once.
   */
  takeRestart(): boolean {
    const hasRestarted = this.#disconnectedAt < Infinity;
    this.#disconnectedAt = Infinity;
    return hasRestarted;
  }

  /** Forgets the old cluster and log, and treats this member's cluster as the client's own. */
  startAfresh(status: ClusterFacts): void {
    this.#incarnations.clear();
    this.#histories.clear();
    this.#required = new WeakMap();
    this.#committed = 0;
    this.#lackedInTerm.clear();
    this.#heardAt = Infinity;
    this.#disconnectedAt = Infinity;
    this.#learn(status);
  }

  #learn(status: ClusterFacts): void {
    for (const incarnation of incarnationsOf(status)) this.#incarnations.add(incarnation);
    if (status.history?.id) this.#histories.add(status.history.id);
    this.#isDev = status.isDev === true;
    this.#isSettled ||= hasBegun(status);
  }
}

/**
 * Returns the incarnations (ids of data directories) that a member knows: its own, and those in its
 * cluster configuration.
 */
export function incarnationsOf(status: {
  readonly incarnation: string;
  readonly configuration: { readonly members: readonly { readonly incarnation: string }[] };
}): string[] {
  const members = status.configuration.members.map(({ incarnation }) => incarnation);
  return [status.incarnation, ...members].filter((one) => one !== '');
}

/** Whether a member has taken part in a working cluster. */
function hasBegun({ lastIndex, leader }: ClusterFacts): boolean {
  return lastIndex > 0 || leader !== 0;
}
