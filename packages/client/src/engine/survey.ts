/**
 * Decides whether a stranger has replaced the client's cluster, as after a restore or a new bootstrap.
 * When the search for a leader meets a stranger, every known address is asked once. The client adopts
 * another cluster only if no member of its own has answered, and either most of its endpoints have
 * answered as that cluster, or this has gone on for ADOPT_AFTER_MS.
 */
import type { MemberStatus } from 'seedraft/wire';
import { isSameCluster } from '#wire';
import { hasBegun } from './identity.ts';

/** The manual states this time. */
const ADOPT_AFTER_MS = 30_000;
/** The client's cluster may be back while nobody asks, so a pause counts for at most this many ms. */
const MAX_GAP_MS = 5000;

export const STRANGER = `it belongs to another cluster of the same name, which this client uses only if its own gives no answer for ${ADOPT_AFTER_MS / 1000} s`;

export class Survey {
  readonly #endpoints: readonly string[];
  /** The addresses that have neither answered nor failed in this round. */
  readonly #pending = new Set<string>();
  /** The strangers of this round, by address. */
  readonly #strangers = new Map<string, MemberStatus>();
  /** The latest stranger, if only strangers have answered since. */
  #met: MemberStatus | null = null;
  /** For how many ms only strangers have answered, and when that was last counted. */
  #waited = 0;
  #countedAt = 0;
  /** Whether a member, which may be the client's own, has refused its status in this round. */
  #hasRefusal = false;
  /** Whether a member has answered that this stranger's cluster may have left behind. */
  #hasLeftover = false;

  constructor(endpoints: readonly string[]) {
    this.#endpoints = [...new Set(endpoints)];
  }

  get pending(): Iterable<string> {
    return this.#pending;
  }

  /** Begins a round, unless one is going on. */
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

  /** Ends a complete round. Returns a member of the cluster to adopt, or null. */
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

  /** How many endpoints have answered as this member's cluster. */
  #endpointsOf(status: MemberStatus): number {
    return this.#endpoints.filter((address) => {
      const answer = this.#strangers.get(address);
      return answer !== undefined && isSameCluster(answer, status);
    }).length;
  }
}

/**
 * Whether `other` may be a later state of the cluster of `own`, although they share no incarnation:
 * `own` was cut off before its id was bound, or while all members were replaced. Such a member must
 * not keep the client from its cluster for ever.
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
