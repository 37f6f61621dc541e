/**
 * Reads the request bodies of one port, and limits their total size. Above the limit, the oldest
 * unfinished uploads are refused, so that stalled clients cannot lock others out.
 */
import type { IncomingMessage } from 'node:http';
import { ByteQueue } from './byte-queue.ts';
import { UnfinishedRequest } from './unfinished-request.ts';

/** The base timeout of a request. Each byte of its body extends it. */
export const REQUEST_TIMEOUT_MS = 30_000;
const MAX_ALL_BYTES = 64 << 20;
/** Bodies up to this size are never refused. The connection limit bounds their total size. */
const SMALL_BYTES = 16 << 10;

export type Body = Buffer | 'too large' | 'too slow' | 'aborted' | 'no room';

export class HttpBodies {
  readonly #maxBytes: number;
  /** The sizes of the large bodies, until their requests are answered. */
  readonly #sizes = new Map<IncomingMessage, number>();
  /** For each large body that is still arriving, the function that ends its read, oldest first. */
  readonly #unfinished = new Set<(body: Body) => void>();
  #total = 0;

  /** `maxBytes` is the limit for one body. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** A returned body counts towards the total until `release` is called. */
  read(request: IncomingMessage): Promise<Body> {
    if (request.destroyed) return Promise.resolve('aborted');
    return new Promise((resolve) => {
      const received = new ByteQueue();
      const pace = new UnfinishedRequest(REQUEST_TIMEOUT_MS);
      let timer: NodeJS.Timeout | undefined;
      const checkPace = (): void => {
        const left = pace.received(0);
        if (left > 0) timer = setTimeout(checkPace, Math.ceil(left));
        else end('too slow');
      };
      const end = (body: Body): void => {
        clearTimeout(timer);
        request.off('data', onData).off('end', onEnd).off('close', onClose);
        this.#unfinished.delete(end);
        if (typeof body === 'string') this.release(request);
        resolve(body);
      };
      const onData = (part: Buffer): void => {
        received.append(part);
        pace.received(part.length);
        if (received.length > this.#maxBytes) end('too large');
        else if (received.length > SMALL_BYTES) {
          this.#unfinished.add(end);
          this.#count(request, received.length);
        }
      };
      const onEnd = (): void => end(received.view);
      const onClose = (): void => end('aborted');
      if (!request.complete) checkPace();
      request.on('data', onData).on('end', onEnd).on('close', onClose);
    });
  }

  release(request: IncomingMessage): void {
    this.#total -= this.#sizes.get(request) ?? 0;
    this.#sizes.delete(request);
  }

  #count(request: IncomingMessage, size: number): void {
    this.#total += size - (this.#sizes.get(request) ?? 0);
    this.#sizes.set(request, size);
    for (const end of this.#unfinished) {
      if (this.#total <= Math.max(MAX_ALL_BYTES, this.#maxBytes)) return;
      end('no room');
    }
  }
}
