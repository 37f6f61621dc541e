/**
 * The requests that wait for a turn. While the log is being written, single commands wait for that
 * write, behind which their own would queue anyway (group commit). They then share one step, one
 * message and one fsync on every member.
 *
 * No other request waits, and the requests of one connection keep their order. So a query passes
 * the commands of other connections, but releases all waiting commands if one is from its own.
 * A request with a caller's token gets here only after that token was checked (callers.ts).
 */
import type { AskedRequest } from '../../../replica/src/index.ts';

/** In ms. Followers can commit without this member, so its slow disk must not hold commands up. */
const MAX_DELAY = 10;
/** A larger group would save little, and leave the member idle during the write. */
const FULL_GROUP = 32;

const NONE: readonly AskedRequest[] = [];

export class RequestQueue {
  /** The local time at which waiting commands stop waiting, or Infinity. */
  dueAt = Infinity;
  #requests: AskedRequest[] = [];
  readonly #connectionsWithCommands = new Set<object>();
  #commands = 0;
  #mayWait = true;

  add(asked: AskedRequest, connection: object): void {
    this.#requests.push(asked);
    if (isCommand(asked)) {
      this.#connectionsWithCommands.add(connection);
      this.#commands += 1;
    } else if (!isQuery(asked) || this.#connectionsWithCommands.has(connection)) {
      this.#mayWait = false;
    }
  }

  /** Removes the requests that may go. `writingSince` is when the oldest unfinished write began. */
  take(now: number, writingSince = -Infinity): readonly AskedRequest[] {
    const requests = this.#requests;
    if (requests.length === 0) return NONE;
    this.dueAt = writingSince + MAX_DELAY;
    if (now < this.dueAt && this.#mayWait && this.#commands > 0 && this.#commands < FULL_GROUP) {
      this.#requests = requests.filter(isCommand);
      return requests.filter(isQuery);
    }
    this.dueAt = Infinity;
    this.#requests = [];
    this.#connectionsWithCommands.clear();
    this.#commands = 0;
    this.#mayWait = true;
    return requests;
  }
}

const isCommand = ({ request }: AskedRequest): boolean => request.type === 'Command';
const isQuery = ({ request }: AskedRequest): boolean => request.type === 'Query';
