/**
 * The requests that wait for a turn. While the log is being written, single commands wait for that
 * write, behind which their own would queue anyway (group commit). They then share one step, one
 * message and one fsync on every member. Requests keep their order.
 */
import type { AskedRequest } from 'seedraft/replica';

/** In ms. Followers can commit without this member, so its slow disk must not hold commands up. */
const MAX_DELAY = 10;
/** A larger group would save little, and leave the member idle during the write. */
const FULL_GROUP = 32;

const NONE: readonly AskedRequest[] = [];

export class RequestQueue {
  /** The local time at which waiting commands stop waiting, or Infinity. */
  dueAt = Infinity;
  #requests: AskedRequest[] = [];

  add(asked: AskedRequest): void {
    this.#requests.push(asked);
  }

  /** Returns all requests or none. `writingSince` is when the oldest unfinished write began. */
  take(now: number, writingSince = -Infinity): readonly AskedRequest[] {
    const requests = this.#requests;
    if (requests.length === 0) return NONE;
    this.dueAt = writingSince + MAX_DELAY;
    if (now < this.dueAt && requests.length < FULL_GROUP && requests.every(isCommand)) return NONE;
    this.dueAt = Infinity;
    this.#requests = [];
    return requests;
  }
}

const isCommand = ({ request }: AskedRequest): boolean => request.type === 'Command';
