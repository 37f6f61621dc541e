/** A connection of the simulator itself to a real server. It uses no network, and no time. */
import { Unread } from './sessions/session.ts';

export class Console {
  readonly replies = new Unread();
  isClosed = false;
  /** The server gets the bytes in an event of its own. */
  readonly send: (bytes: Uint8Array) => void;

  constructor(send: Console['send']) {
    this.send = send;
  }
}
