/** Fails calls that will get no answer, and words the reason of a timeout. */

import type { Identity } from '../../../basics/src/index.ts';
import type { Call, LocalCode } from './call.ts';
import type { Ledger } from './ledger.ts';
import type { Links } from './links.ts';
import type { Outbox } from './outbox.ts';
import type { Parts } from './parts.ts';
import type { Port } from './port.ts';
import { OTHER_CLUSTER, type Rejection } from './rejection.ts';

export class GiveUps {
  readonly #port: Port;
  readonly #links: Links;
  readonly #ledger: Ledger;
  readonly #identity: Identity;
  readonly #outbox: Outbox;
  /** Whether a call has timed out or been aborted since the last tick. */
  hasGivenUp = false;

  constructor(parts: Parts) {
    this.#port = parts.port;
    this.#links = parts.links;
    this.#ledger = parts.ledger;
    this.#identity = parts.identity;
    this.#outbox = parts.outbox;
  }

  /** Fails a call now. Its requests in flight are left to end by themselves. */
  giveUp(call: Call, code: LocalCode | 'WATCH_LOST', reason = ''): void {
    if (!call.open) return;
    this.hasGivenUp = true;
    this.#ledger.fail(call, code, reason);
    const { unit } = call;
    const connection = unit?.connection ?? null;
    if (call.ask.type !== 'watch' || connection === null) return;
    const requestId = connection.idOf(unit!);
    this.#port.send(connection.id, { type: 'cancel', requestId });
  }

  failAll({ code, reason }: Rejection): void {
    for (const call of this.#ledger.calls) this.#ledger.fail(call, code, reason);
    this.#outbox.sweep();
  }

  /**
   * Fails a call that has timed out. If only another cluster has answered, or a slow link has
   * delayed the call, the error says so.
   */
  onTimeout(at: number, call: Call): void {
    if (this.#reachesOnlyOtherCluster() && (call.unit?.address ?? null) === null) {
      this.giveUp(call, 'WRONG_CLUSTER', this.#ledger.withLastErrors(OTHER_CLUSTER.reason));
      return;
    }
    const connection = call.unit?.connection ?? this.#links.current;
    const unconfirmed = connection === null ? 0 : (this.#port.unconfirmed?.(connection.id) ?? 0);
    const slowness = connection?.meter.slowness(at, unconfirmed) ?? null;
    const reason =
      slowness === null
        ? ''
        : `No answer came in time, and the link to ${connection!.address} ${slowness}. Allow more time with the option \`timeout\`, or use smaller values.`;
    this.giveUp(call, 'TIMEOUT', reason);
  }

  #reachesOnlyOtherCluster(): boolean {
    if (!this.#identity.hasMetOtherCluster) return false;
    return ![...this.#links.all].some(({ isTrusted, isSilent }) => isTrusted && !isSilent);
  }
}
