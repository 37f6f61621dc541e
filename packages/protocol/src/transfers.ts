/**
 * Tracks the slow transfers of one member or client. Network buffers hide a transfer's progress
 * from its sender, so the receiver reports it in pings. Members also tell their clients about such
 * progress, so that a call which waits for a transfer does not time out.
 */

/** What is known about the slow frames on one connection. */
export interface Transferring {
  /** The member at the other end, or '' for a client. */
  readonly other: string;
  /** Whether a slow frame is arriving here. */
  readonly isReceiving: boolean;
  /** Whether a slow frame is moving in either direction. */
  readonly isBusy: boolean;
  /** Sends a ping to the other end if the busy state has changed. */
  report(): void;
}

export class Transfers {
  readonly #clients = new Set<Transferring>();
  /** The connections to other members that currently carry a slow transfer. */
  readonly #busy = new Set<Transferring>();

  /** Whether a slow frame is moving to or from any member. */
  get isBusy(): boolean {
    return this.#busy.size > 0;
  }

  isReceivingFrom(member: string): boolean {
    return [...this.#busy].some((one) => one.other === member && one.isReceiving);
  }

  /** Notes that a connection has opened or changed. */
  update(connection: Transferring): void {
    if (connection.other === '') this.#clients.add(connection);
    else this.#setBusy(connection, connection.isBusy);
    connection.report();
  }

  forget(connection: Transferring): void {
    this.#clients.delete(connection);
    this.#setBusy(connection, false);
  }

  #setBusy(connection: Transferring, isBusy: boolean): void {
    const wasBusy = this.isBusy;
    if (isBusy) this.#busy.add(connection);
    else this.#busy.delete(connection);
    if (this.isBusy !== wasBusy) for (const client of this.#clients) client.report();
  }
}
