/**
 * During the search for a leader only one request is sent at a time, since the others would be
 * refused with it.
 *
 * Behind slow links its reply can take many seconds, whereas a refusal comes at once. So the other
 * requests follow as soon as the member has evidently accepted it. If they waited, they would queue
 * twice, and an overloaded leader would not see its load and hand over.
 */
import type { Connection } from './connection.ts';
import type { Links } from './links.ts';
import type { Unit } from './unit.ts';

export class SearchRequest {
  readonly #links: Links;
  readonly #refusalTime: number;
  #unit: Unit | null = null;
  /** The attempt to reach the leader (`Links.epoch`) in which a request was accepted. */
  #acceptedIn = 0;

  /** A member that refuses a request does so within `refusalTime` ms. */
  constructor(links: Links, refusalTime: number) {
    this.#links = links;
    this.#refusalTime = refusalTime;
  }

  /** Notes a request for the leader. */
  onSent(unit: Unit): void {
    if (!this.#isAccepted) this.#unit = unit;
  }

  /** Stops waiting for this unit's reply. */
  abandon(unit: Unit): void {
    if (this.#unit === unit) this.#unit = null;
  }

  /** Whether the client is searching, and this member has not answered the request yet. */
  isOpen(connection: Connection): boolean {
    return this.#links.isSearching && this.#unit?.connection === connection;
  }

  /**
   * Whether other requests for this member have to wait. The request counts as accepted once the
   * member has sent something since a refusal was due.
   */
  holds(connection: Connection): boolean {
    if (!this.isOpen(connection) || this.#isAccepted) return false;
    const { leader, member, quietSince } = connection;
    const { kind, sentAt } = this.#unit!;
    // A follower that serves a read may still refuse writes.
    const takesWrites = leader === member || (leader !== 0 && kind !== 'query');
    // A request from before the member was too busy does not show that it has room again.
    const isRecent = sentAt > this.#links.pausedAt;
    if (!takesWrites || !isRecent || quietSince - sentAt < this.#refusalTime) return true;
    this.#acceptedIn = this.#links.epoch;
    return false;
  }

  get #isAccepted(): boolean {
    return this.#acceptedIn === this.#links.epoch;
  }
}
