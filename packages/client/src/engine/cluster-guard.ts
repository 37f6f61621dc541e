/**
 * Keeps the client with its own cluster. `Identity` judges the status of each connection's member,
 * and this file acts on the finding: it trusts the connection, leaves it, or ends the client.
 */

import type { Identity } from '../../../basics/src/index.ts';
import { describeTooOld, isTooOld, type MemberStatus } from '../../../wire/src/index.ts';
import type { AddressBook } from './address-book.ts';
import type { Connection } from './connection.ts';
import type { Failover } from './failover.ts';
import type { GiveUps } from './give-ups.ts';
import type { Ledger } from './ledger.ts';
import type { Links } from './links.ts';
import type { Outbox } from './outbox.ts';
import type { Parts } from './parts.ts';
import { OTHER_CLUSTER, type Rejection, ROLLED_BACK } from './rejection.ts';
import type { SessionKeeper } from './session-keeper.ts';
import type { Unit } from './unit.ts';

const STRANGER = 'it belongs to another cluster of the same name';
const LACKS_ENTRIES = 'it lacks entries that were committed';

export class ClusterGuard {
  readonly #book: AddressBook;
  readonly #links: Links;
  readonly #sessions: SessionKeeper;
  readonly #ledger: Ledger;
  readonly #identity: Identity;
  readonly #outbox: Outbox;
  readonly #giveUps: GiveUps;
  readonly #failover: Failover;
  /** Whether the client has proved a rollback. All calls fail from then on. */
  isRolledBack = false;

  constructor(parts: Parts, giveUps: GiveUps, failover: Failover) {
    this.#book = parts.book;
    this.#links = parts.links;
    this.#sessions = parts.sessions;
    this.#ledger = parts.ledger;
    this.#identity = parts.identity;
    this.#outbox = parts.outbox;
    this.#giveUps = giveUps;
    this.#failover = failover;
  }

  onStatus(at: number, connection: Connection, probe: Unit, status: unknown): void {
    const { address, isTrusted: wasTrusted } = connection;
    if (isIdentified(status)) this.#judge(at, connection, probe, status);
    else connection.standing = 'own';
    if (!connection.isTrusted) return;

    this.#learn(status);
    if (!wasTrusted) {
      this.#links.admit(at, connection);
      this.#failover.onLeaderNamed(at);
    }
    if (connection.standing !== 'behind') return;
    // Ask the leader too: its status can show that the entries which this member lacks still exist.
    for (const other of this.#links.all) {
      if (other.isTrusted && other.standing === 'own' && other.leader === other.member)
        this.#outbox.identify(at, other);
    }
    if (connection === this.#links.current) {
      this.#ledger.note(address, LACKS_ENTRIES);
      this.#links.leave(at, connection, probe, connection.leaderAddress);
    }
  }

  #judge(at: number, connection: Connection, probe: Unit, status: MemberStatus): void {
    const { address } = connection;
    // Such a member would take a visitor's call for the server's own.
    if (typeof status.version === 'string' && isTooOld(status.version)) {
      const reason = describeTooOld(`the member at ${address}`, status.version);
      this.#avoid(at, connection, probe, reason, { code: 'VERSION', reason });
      return;
    }

    const finding = this.#identity.judge(at, probe.sentAt, connection, status);
    // A stranger counts only if the search for the leader has led to it.
    const isReplaced =
      finding === 'stranger' ? connection === this.#links.current : finding !== 'own';
    if (isReplaced && this.#identity.mayStartAfresh(status)) this.#startAfresh(at, status);
    else if (finding === 'stranger') this.#onStranger(at, connection, probe, status);
    else if (finding === 'suspect') this.#onSuspect(at, connection);
    else if (finding === 'rolled back') this.#onRolledBack();
    else {
      connection.standing = finding;
      connection.mayBeBalanced = !isOwnAddress(address, status);
    }
  }

  #onStranger(at: number, connection: Connection, probe: Unit, status: MemberStatus): void {
    const rejection = this.#identity.isOfOtherCluster(status) ? OTHER_CLUSTER : null;
    this.#avoid(at, connection, probe, STRANGER, rejection);
  }

  /** From now on, this member gets only the requests that name its address. */
  #avoid(
    at: number,
    connection: Connection,
    probe: Unit,
    reason: string,
    rejection: Rejection | null,
  ): void {
    this.#ledger.note(connection.address, reason);
    this.#distrust(at, connection, 'stranger');
    if (connection !== this.#links.current) return;
    // Close the connection if it is idle. The address may lead to a different host next time, and
    // that host may belong to the client's cluster.
    if (connection.state === 'ready' && connection.isIdle)
      this.#failover.hangUp(at, connection, reason, rejection);
    else this.#links.leave(at, connection, probe, '');
  }

  /**
   * Handles a member whose leader has long lacked committed entries. The client goes on once some
   * leader has them. That may be a rolled-back log that has grown, so the sessions end.
   */
  #onSuspect(at: number, connection: Connection): void {
    this.#failover.hangUp(at, connection, LACKS_ENTRIES);
    this.#forgetLog();
  }

  #onRolledBack(): void {
    this.isRolledBack = true;
    this.#sessions.retire();
    // The calls fail first, while their units still show which of them were sent.
    this.#giveUps.failAll(ROLLED_BACK);
    this.#links.dismissAll();
  }

  /**
   * Stops trusting a connection. It is closed if it has open requests that were meant for the
   * client's cluster, because their answers must be ignored.
   */
  #distrust(at: number, connection: Connection, standing: 'unknown' | 'stranger'): void {
    connection.standing = standing;
    const units = [...connection.open.values()];
    if (units.some(({ kind, address }) => kind !== 'probe' && address === null))
      this.#failover.hangUp(
        at,
        connection,
        'the member at this address may belong to another cluster, or have a rolled-back log',
      );
  }

  /** Takes this member's cluster and log for the client's own (see `Identity.mayStartAfresh`). */
  #startAfresh(at: number, status: MemberStatus): void {
    for (const connection of this.#links.all) {
      if (connection.state !== 'ready') continue;
      this.#distrust(at, connection, 'unknown');
      if (connection.state === 'ready') this.#outbox.identify(at, connection);
    }
    this.#identity.startAfresh(status);
    this.#forgetLog();
  }

  /** Ends the sessions and the live queries' watches, since both refer to indexes of the log. */
  #forgetLog(): void {
    this.#sessions.retire();
    for (const call of [...this.#ledger.calls]) {
      const { ask, unit } = call;
      if (unit?.session) this.#sessions.expired(unit.session);
      // End the watches of live queries, even those that have not started yet. Otherwise a live
      // query would wait for the new log to reach an index that came from the old log.
      if (ask.type === 'watch' && ask.needsLeader === true)
        this.#giveUps.giveUp(call, 'WATCH_LOST');
    }
  }

  #learn(value: unknown): void {
    const status = value as Partial<MemberStatus> | null;
    const members = status?.configuration?.members;
    if (!Array.isArray(members) || members.length === 0) return;
    this.#book.learn(members.map((member) => String(member?.clientAddress ?? '')));
  }
}

/** Whether this member, and no other, tells clients to use this address. */
function isOwnAddress(address: string, { id, configuration }: MemberStatus): boolean {
  const owners = configuration.members.filter(({ clientAddress }) => clientAddress === address);
  return owners.length === 1 && owners[0]!.id === id;
}

/** Whether a status has the fields that identify the cluster. All released versions send them. */
function isIdentified(value: unknown): value is MemberStatus {
  const status = value as Partial<MemberStatus> | null;
  const members = status?.configuration?.members;
  return (
    typeof status?.incarnation === 'string' && Array.isArray(members) && members.every(Boolean)
  );
}
