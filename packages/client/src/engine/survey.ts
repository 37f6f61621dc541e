/**
 * Decides whether another cluster has replaced the client's, as after a restore or a new bootstrap.
 * A "stranger" here is a member of another cluster that has the same name.
 *
 * When the client meets a stranger while looking for the leader, it starts a round in which it asks
 * every known address once. It switches clusters only if no member of its own cluster answers. In
 * addition, either most of its endpoints must belong to the other cluster, or only strangers must
 * have answered for ADOPT_AFTER_MS.
 */
import type { MemberStatus } from '#wire';
import { isSameCluster } from '#wire';
import { hasBegun } from './identity.ts';

/** The manual quotes this value, so change both together. */
const ADOPT_AFTER_MS = 30_000;
/**
 * The time between two answers from other clusters counts towards ADOPT_AFTER_MS, but only up to
 * this many ms. During a longer gap, the client's own cluster may have been reachable.
 */
const MAX_GAP_MS = 5000;

export const STRANGER = `it belongs to another cluster of the same name, which this client uses only if its own gives no answer for ${ADOPT_AFTER_MS / 1000} s`;

export class Survey {
  readonly #endpoints: readonly string[];
  /** The addresses that have neither answered nor failed in this round. */
  readonly #pending = new Set<string>();
  /** The members of other clusters that have answered in this round, by address. */
  readonly #strangers = new Map<string, MemberStatus>();
  /**
   * The status of the other cluster's member that made the client start its latest round of status
   * requests. Reset to null when the client's cluster answers.
   */
  #met: MemberStatus | null = null;
  /** For how many ms only other clusters have answered, and when that total was last updated. */
  #waited = 0;
  #countedAt = 0;
  /** Whether a member refused to report its status in this round, so its cluster is unknown. */
  #hasRefusal = false;
  /** Whether a known member has answered, but may be out of date (see `mayBeLeftBehind`). */
  #hasLeftover = false;

  constructor(endpoints: readonly string[]) {
    this.#endpoints = [...new Set(endpoints)];
  }

  get pending(): Iterable<string> {
    return this.#pending;
  }

  /** Begins a round, unless one is already in progress. */
  begin(at: number, status: MemberStatus, addresses: readonly string[]): void {
    this.#waited =
      this.#met === null ? 0 : this.#waited + Math.min(at - this.#countedAt, MAX_GAP_MS);
    this.#countedAt = at;
    if (this.#pending.size > 0 || this.#strangers.size > 0) return;
    this.#met = status;
    this.#hasRefusal = false;
    this.#hasLeftover = false;
    for (const address of addresses) this.#pending.add(address);
  }

  onStranger(address: string, status: MemberStatus): void {
    if (this.#pending.delete(address) && hasBegun(status)) this.#strangers.set(address, status);
  }

  onNoAnswer(address: string): void {
    this.#pending.delete(address);
  }

  onRefusal(): void {
    this.#hasRefusal = true;
  }

  onOwnMember(address: string, status: MemberStatus): void {
    if (this.#met !== null && mayBeLeftBehind(status, this.#met)) {
      this.#hasLeftover = true;
      this.#pending.delete(address);
    } else this.cancel();
  }

  cancel(): void {
    if (this.#met === null) return;
    this.#met = null;
    this.#pending.clear();
    this.#strangers.clear();
  }

  /**
   * Ends the round if no address is pending. Returns a member of the cluster to switch to, or null.
   */
  conclude(at: number): MemberStatus | null {
    if (this.#met === null || this.#pending.size > 0 || this.#strangers.size === 0) return null;
    const isOverdue = this.#waited + Math.min(at - this.#countedAt, MAX_GAP_MS) >= ADOPT_AFTER_MS;
    const best = [...this.#strangers.values()].reduce((one, other) =>
      this.#endpointsOf(other) > this.#endpointsOf(one) ? other : one,
    );
    const hasMost = !this.#hasRefusal && 2 * this.#endpointsOf(best) > this.#endpoints.length;
    this.#strangers.clear();
    if (this.#hasLeftover) return isOverdue ? this.#met : null;
    return hasMost || isOverdue ? best : null;
  }

  /** How many of the client's endpoints belong to the same cluster as this member. */
  #endpointsOf(status: MemberStatus): number {
    return this.#endpoints.filter((address) => {
      const answer = this.#strangers.get(address);
      return answer !== undefined && isSameCluster(answer, status);
    }).length;
  }
}

/**
 * Whether `own` may be an outdated member of the same cluster as `other`, even though the two
 * statuses have no incarnation (id of a data directory) in common. This happens if `own` was cut
 * off before its incarnation was added to the configuration, or if all members were replaced while
 * it was cut off. Answers from such a member may delay the client's switch to `other`, but must not
 * prevent it.
 */
function mayBeLeftBehind(own: MemberStatus, other: MemberStatus): boolean {
  const isBound = ({ id, configuration }: MemberStatus, wanted: number): boolean =>
    id === wanted ||
    configuration.members.some((member) => member.id === wanted && member.incarnation !== '');
  const { members, highestId } = other.configuration;
  return (
    own.leader === 0 &&
    other.lastIndex > own.commitIndex &&
    highestId >= own.configuration.highestId &&
    !members.some(({ id }) => isBound(own, id) && isBound(other, id))
  );
}
