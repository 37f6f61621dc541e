/**
 * The addresses of members, and the order in which to try them: the leader if it is known,
 * otherwise one after the other. Addresses from the user are kept permanently. Addresses from
 * members are replaced whenever they send new ones, so that a cluster can move away from all its
 * first addresses.
 */

import { parseAddress } from './address.ts';
import type { Rejection } from './rejection.ts';

/**
 * A leader's address that has just failed is ignored for this long, since followers continue to
 * name a failed leader until the next election.
 */
const IGNORE_FAILED_MS = 200;

export class AddressBook {
  readonly #given: readonly string[];
  #addresses: string[];
  #position: number;
  #hint: string | null = null;
  #reported: readonly string[] = [];
  readonly #failedAt = new Map<string, number>();
  /** Members that reject this client, with the reason. */
  readonly #rejections = new Map<string, Rejection>();
  #isKnown = false;

  /**
   * `start` is the position of the first address to try, so that clients that start together do not
   * all connect to the same member.
   */
  constructor(given: readonly string[], position: number) {
    this.#given = given;
    this.#addresses = [...new Set(given)];
    this.#position = position % this.#addresses.length;
  }

  get addresses(): readonly string[] {
    return this.#addresses;
  }

  get size(): number {
    return this.#addresses.length;
  }

  /**
   * Replaces the learned addresses with those of the configuration. Port 0, which a member that
   * listens on any free port may report, is skipped.
   */
  learn(reported: readonly string[]): void {
    // Every connection reports the same list.
    const before = this.#reported;
    const isNew = before.length !== reported.length || reported.some((one, n) => one !== before[n]);
    if (isNew) this.#replace(reported);
    for (const address of this.#failedAt.keys()) {
      if (!this.#addresses.includes(address)) this.#failedAt.delete(address);
    }
  }

  #replace(reported: readonly string[]): void {
    this.#reported = reported;
    const dialable = reported.filter((address) => parseAddress(address) !== null);
    this.#addresses = [...new Set([...this.#given, ...dialable])];
    this.#position %= this.#addresses.length;
  }

  /** Takes the leader's address as reported by a member. Returns false if it is ignored for now. */
  suggest(at: number, address: string): boolean {
    if (parseAddress(address) === null) return false;
    const failedAt = this.#failedAt.get(address);
    if (failedAt !== undefined && at - failedAt < IGNORE_FAILED_MS) return false;
    this.#hint = address;
    return true;
  }

  /** Whether `take` can return this address. */
  has(address: string): boolean {
    return address === this.#hint || this.#addresses.includes(address);
  }

  forget(address: string): void {
    if (this.#hint === address) this.#hint = null;
  }

  /** Returns the next address to try. */
  take(): string {
    if (this.#hint !== null) {
      const found = this.#addresses.indexOf(this.#hint);
      if (found >= 0) this.#position = (found + 1) % this.#addresses.length;
      return this.#hint;
    }
    const address = this.#addresses[this.#position]!;
    this.#position = (this.#position + 1) % this.#addresses.length;
    return address;
  }

  failed(at: number, address: string): void {
    this.forget(address);
    this.#failedAt.set(address, at);
  }

  welcomed(address: string): void {
    this.#isKnown = true;
    this.#failedAt.delete(address);
    this.#rejections.delete(address);
  }

  /** Records that the member at this address rejects the client. */
  rejected(address: string, rejection: Rejection): void {
    this.#rejections.set(address, rejection);
  }

  /**
   * Returns why no member can serve this client, or null if one still may. Until some member has
   * accepted the client, a rejection outweighs unreachable members. The next attempt tries all
   * again.
   */
  verdict(): Rejection | null {
    let last: Rejection | null = null;
    if (this.#rejections.size === 0) return null;
    for (const known of this.#addresses) {
      const rejection = this.#rejections.get(known);
      if (rejection !== undefined) last = rejection;
      else if (this.#isKnown || !this.#failedAt.has(known)) return null;
    }
    this.#rejections.clear();
    return last;
  }
}
