/** Requests from the program that runs this member. Each is resolved, even if the member stops. */

import type { AskedRequest, ClientReply } from '../../../replica/src/index.ts';
import type { Requests } from '../driver/callers.ts';
import type { Asker } from '../driver/driver.ts';

const UNKNOWN: ClientReply = { type: 'Unknown', index: 0, term: 0 };

interface OpenRequest {
  readonly isQuery: boolean;
  readonly resolve: (reply: ClientReply) => void;
}

export class LocalRequests implements Asker {
  readonly #driver: Requests;
  readonly #open = new Map<number, OpenRequest>();
  #lastTag = 0;
  /** Set once the member has stopped. */
  #refusal: ClientReply | null = null;

  constructor(driver: Requests) {
    this.#driver = driver;
  }

  send(request: AskedRequest['request']): Promise<ClientReply> {
    if (this.#refusal !== null) return Promise.resolve(this.#refusal);
    const tag = ++this.#lastTag;
    return new Promise((resolve) => {
      this.#open.set(tag, { isQuery: request.type === 'Query', resolve });
      this.#driver.request(request, this, tag);
    });
  }

  answered(tag: number, reply: ClientReply): void {
    this.#open.get(tag)?.resolve(reply);
    this.#open.delete(tag);
  }

  /** Resolves the open requests, and refuses further ones. */
  close(reason = 'This member has stopped.'): void {
    const refusal: ClientReply = { type: 'Refused', code: 'NOT_READY', leader: 0, reason };
    this.#refusal = refusal;
    for (const { isQuery, resolve } of this.#open.values()) resolve(isQuery ? refusal : UNKNOWN);
    this.#open.clear();
  }
}
