/** Requests from the program that runs this member. Each is resolved, even if the member stops. */

import type { AskedRequest, ClientReply } from 'seedraft/replica';
import type { Asker, ReplicaDriver } from '../driver/driver.ts';

const NOT_READY: ClientReply = { type: 'Refused', code: 'NOT_READY', leader: 0 };
const UNKNOWN: ClientReply = { type: 'Unknown', index: 0, term: 0 };

interface OpenRequest {
  /** The reply if the member stops first. */
  readonly fallback: ClientReply;
  readonly resolve: (reply: ClientReply) => void;
}

export class LocalRequests implements Asker {
  readonly #driver: ReplicaDriver;
  readonly #open = new Map<number, OpenRequest>();
  #lastTag = 0;
  #isClosed = false;

  constructor(driver: ReplicaDriver) {
    this.#driver = driver;
  }

  send(request: AskedRequest['request']): Promise<ClientReply> {
    if (this.#isClosed) return Promise.resolve(NOT_READY);
    const tag = ++this.#lastTag;
    const fallback = request.type === 'Query' ? NOT_READY : UNKNOWN;
    return new Promise((resolve) => {
      this.#open.set(tag, { fallback, resolve });
      this.#driver.request(request, this, tag);
    });
  }

  answered(tag: number, reply: ClientReply): void {
    this.#open.get(tag)?.resolve(reply);
    this.#open.delete(tag);
  }

  /** Resolves the open requests, and refuses further ones. */
  close(): void {
    this.#isClosed = true;
    for (const { fallback, resolve } of this.#open.values()) resolve(fallback);
    this.#open.clear();
  }
}
