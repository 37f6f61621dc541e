/**
 * Handles a connection that has ended or fallen silent. Each of its open requests is sent to another
 * member if that is safe, and fails otherwise.
 */

import type { Identity } from '../../../basics/src/index.ts';
import type { AddressBook } from './address-book.ts';
import type { LocalCode } from './call.ts';
import type { Connection } from './connection.ts';
import type { GiveUps } from './give-ups.ts';
import type { Ledger } from './ledger.ts';
import { LARGE_BYTES } from './link-meter.ts';
import type { LinkOptions, Links } from './links.ts';
import type { Outbox } from './outbox.ts';
import type { Parts } from './parts.ts';
import type { Port } from './port.ts';
import type { Rejection } from './rejection.ts';
import type { SessionKeeper } from './session-keeper.ts';
import type { Unit } from './unit.ts';

export class Failover {
  readonly #port: Port;
  readonly #options: LinkOptions;
  readonly #book: AddressBook;
  readonly #links: Links;
  readonly #sessions: SessionKeeper;
  readonly #ledger: Ledger;
  readonly #identity: Identity;
  readonly #outbox: Outbox;
  readonly #giveUps: GiveUps;

  constructor(parts: Parts, giveUps: GiveUps) {
    this.#port = parts.port;
    this.#options = parts.options;
    this.#book = parts.book;
    this.#links = parts.links;
    this.#sessions = parts.sessions;
    this.#ledger = parts.ledger;
    this.#identity = parts.identity;
    this.#outbox = parts.outbox;
    this.#giveUps = giveUps;
  }

  hangUp(at: number, lost: Connection, reason: string, rejection: Rejection | null = null): void {
    this.#port.hangUp(lost.id, lost.isLoaded);
    this.onGone(at, lost, reason, rejection);
  }

  onGone(
    at: number,
    connection: Connection,
    reason: string,
    rejection: Rejection | null,
    systemCode?: string,
  ): void {
    this.#ledger.note(connection.address, reason);
    const isListed = this.#links.isListed(connection);
    const { open, pinned } = this.#links.gone(at, connection);
    for (const unit of open) this.inDoubt(at, unit, 'CONNECTION_LOST');
    for (const unit of pinned) {
      const message = `${connection.address} could not be asked (${reason}). Check that this member runs, and that this is its address.`;
      this.#outbox.fail(unit, 'CONNECTION_LOST', unit.doubt ? '' : message, systemCode);
    }

    if (rejection?.code === 'WRONG_CLUSTER') this.#identity.hasMetOtherCluster = true;
    if (rejection !== null && isListed) this.#book.rejected(connection.address, rejection);
    const verdict = this.#book.verdict();
    if (verdict !== null) this.#giveUps.failAll(verdict);
  }

  onDead(at: number, connection: Connection): void {
    this.hangUp(at, connection, connection.meter.onDead(at, this.#options.timeouts.silence));
  }

  /**
   * Handles a member that has stopped responding. Large requests to a distant member may still be
   * in transit, and resending them would compete for the link. So they are resent only when the
   * connection ends, or when another member reports a new leader.
   */
  onSilent(at: number, connection: Connection): void {
    this.#ledger.noteSilence(connection.address);
    this.#links.silent(at, connection);
    const mayCopy = !connection.isLoaded || connection.meter.isLocal;
    if (mayCopy || this.#links.hasNewLeader(connection)) this.#bypass(at, connection);
    else this.#links.steer(at);
  }

  onLeaderNamed(at: number): void {
    for (const connection of this.#links.all) {
      const isHeld = connection.isSilent && connection.isLoaded;
      if (isHeld && this.#links.hasNewLeader(connection)) this.#bypass(at, connection);
    }
  }

  /** Sends requests that can be repeated to another member as well; the first answer counts. */
  #bypass(at: number, connection: Connection): void {
    for (const unit of connection.open.values()) {
      const isHere = unit.connection === connection && unit.address === null;
      if (!isHere || unit.isWatching || !unit.isRepeatable) continue;
      unit.connection = null;
      unit.doubt = true;
      this.again(at, unit);
    }
  }

  /**
   * Ends the watches as a closed connection would, so that they are restarted at another member.
   */
  endWatches(connection: Connection): void {
    for (const { isWatching, calls } of connection.open.values()) {
      if (isWatching) this.#giveUps.giveUp(calls[0]!, 'WATCH_LOST');
    }
  }

  /** Ends the watches that need a leader, so that they are restarted at another member. */
  onLeaderless(at: number, connection: Connection): void {
    for (const { isWatching, calls } of connection.open.values()) {
      const [call] = calls;
      if (!isWatching || call?.ask.type !== 'watch' || call.ask.needsLeader !== true) continue;
      this.#giveUps.giveUp(call, 'WATCH_LOST');
      connection.unfitUntil = at + this.#options.timeouts.silence;
      this.#links.silent(at, connection);
    }
  }

  /**
   * Switches to another member if this one responds but does not answer OpenSession, since every
   * write needs a session. A late reply is still accepted.
   */
  onNoSession(at: number, opening: Unit): void {
    const { connection } = opening;
    if (connection === null) return;
    this.#ledger.note(connection.address, 'the request to open a session was not answered');
    this.#outbox.abandon(opening);
    this.#links.leave(at, connection, opening, '');
  }

  /**
   * Closes connections that are still uploading an abandoned request, which would delay new calls.
   */
  stopUploads(at: number): void {
    this.#giveUps.hasGivenUp = false;
    for (const connection of this.#links.all) {
      const isUploading = (this.#port.unconfirmed?.(connection.id) ?? 0) > LARGE_BYTES;
      if (isUploading && ![...connection.open.values()].some((unit) => unit.isWanted))
        this.hangUp(
          at,
          connection,
          'a large request timed out or was aborted before it had arrived',
        );
    }
  }

  /**
   * Queues a unit for another submission. The client's own requests are instead repeated when they
   * are next due.
   */
  again(at: number, unit: Unit): void {
    if (unit.kind === 'open session') this.#sessions.notOpened(unit);
    else if (unit.kind === 'keep alive') this.#sessions.keptAlive(at, unit, false);
    else if (unit.calls.length > 0) this.#outbox.enqueue(at, unit);
  }

  /**
   * Handles a submission that may have had an effect. It is repeated only if members can recognise
   * the repetition.
   */
  inDoubt(at: number, unit: Unit, code: LocalCode): void {
    unit.doubt = true;
    if (unit.isWatching) this.#outbox.fail(unit, 'WATCH_LOST', '');
    // A watch that has not begun ends with its connection, and has missed nothing.
    else if (unit.calls.length === 0 || unit.isRepeatable || unit.kind === 'watch')
      this.again(at, unit);
    else this.#outbox.fail(unit, code, '');
  }
}
