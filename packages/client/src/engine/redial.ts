/**
 * Looks for another member behind an address that may be a load balancer's. If the member there
 * stays without a leader or without committed entries, the client dials the same address again,
 * with a backoff, and moves only if the new member has both. The old connection stays until its
 * requests are answered.
 *
 * Members do not forward an operator's requests, so for those the new member must be the leader.
 */
import type { Call } from './call.ts';
import type { Connection } from './connection.ts';
import type { LinkOptions, Links } from './links.ts';

/** The first and the longest delay, as multiples of the timeout `silence`. */
const FIRST_DELAY = 0.5;
const MAX_DELAY = 2;

/** Requests the status of a connection's member. */
type Identify = (at: number, connection: Connection) => void;

export class Redial {
  readonly #links: Links;
  readonly #options: LinkOptions;
  readonly #identify: Identify;
  /** The second connection, until its member is judged. */
  #second: Connection | null = null;
  /** An operator's call that a follower has refused. */
  #redirected: Call | undefined;
  #attempts = 0;
  #nextAt = Infinity;
  #isWanted = false;
  /**
   * Whether requests have waited for the leader since a member could last serve the client. It
   * outlasts those requests, because their timeouts may be shorter than the delay.
   */
  #needsLeader = false;

  constructor(links: Links, options: LinkOptions, identify: Identify) {
    this.#links = links;
    this.#options = options;
    this.#identify = identify;
  }

  get deadline(): number {
    return this.#isWanted && this.#second === null ? this.#nextAt : Infinity;
  }

  onRedirected(call: Call | undefined): void {
    this.#redirected = call;
  }

  /** Takes the next step. Returns the connection that the client has left, if it has moved. */
  advance(at: number, hasCalls: boolean, needsLeader: boolean): Connection | undefined {
    this.#needsLeader ||= needsLeader;
    if (this.#second !== null) return this.#judge(at, this.#second);

    const stuck = this.#stuck();
    this.#isWanted = hasCalls && stuck.some((one) => this.#links.isSearching || one.hasWatches);
    if (stuck.length === 0) {
      this.#nextAt = Infinity;
      this.#attempts = 0;
      this.#needsLeader = false;
    } else if (this.#nextAt === Infinity) this.#backOff(at);
    else if (this.#isWanted && at >= this.#nextAt) {
      // A member may have caught up since the last request for the leader timed out.
      for (const one of stuck) if (one.standing === 'behind') this.#identify(at, one);
      this.#second = this.#links.dial(at, stuck[this.#attempts++ % stuck.length]!.address);
    }
    return undefined;
  }

  #judge(at: number, second: Connection): Connection | undefined {
    const isOpen = second.state !== 'closed';
    if (isOpen && (second.state !== 'ready' || second.isProbing)) return undefined;

    this.#second = null;
    this.#backOff(at);
    const isBetter = second.standing === 'own' && this.#serves(second) && !this.#isServed();
    if (isBetter) return this.#links.moveTo(second);
    if (isOpen) this.#links.dismiss(second);
    return undefined;
  }

  /** The connections to possible balancers, unless some member can serve the client. */
  #stuck(): readonly Connection[] {
    if (this.#isServed()) return NONE;
    return [...this.#links.all].filter(
      (one) => one.isTrusted && one.mayBeBalanced && this.#links.isListed(one),
    );
  }

  /**
   * A connection takes no new requests for the leader if the client has left it, or if members no
   * longer report its address. So it does not count.
   */
  #isServed(): boolean {
    for (const one of this.#links.all)
      if (this.#serves(one) && this.#links.isCandidate(one)) return true;
    return false;
  }

  /**
   * A member that lacks committed entries gets no requests for the leader until it catches up. The
   * client asks whether it has caught up only while such requests wait.
   */
  #serves({ isTrusted, standing, isSilent, leader, member }: Connection): boolean {
    if (!isTrusted || isSilent || (standing === 'behind' && this.#needsLeader)) return false;
    return this.#redirected?.open ? leader === member : leader !== 0;
  }

  #backOff(at: number): void {
    const { timeouts, random } = this.#options;
    // A follower will not become the leader by waiting, so the delay does not grow for it.
    const doublings = this.#redirected?.open ? 0 : this.#attempts;
    const longest =
      timeouts.silence * Math.min(MAX_DELAY, FIRST_DELAY * (1 << Math.min(doublings, 8)));
    this.#nextAt = at + Math.ceil(longest * (0.5 + random() / 2));
  }
}

const NONE: readonly Connection[] = [];
