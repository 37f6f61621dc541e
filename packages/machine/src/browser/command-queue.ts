/** Lets the commands of a client go one at a time, so that no retry overtakes a later command. */

interface Queued {
  /** This settles when the command and all earlier ones have ended. */
  readonly ended: Promise<void>;
  readonly token: Promise<string>;
  /** Calls the token function again, in the asynchronous context of this command. */
  tokenAgain(): Promise<string>;
}

export interface Place {
  /** This resolves when the command may be sent. It is null if the queue was empty. */
  readonly turn: Promise<void> | null;
  leave(): void;
}

export class CommandQueue {
  /** When a queued command was last answered, by `performance.now()`. */
  answeredAt = -Infinity;
  /** Undefined means that commands are ordered until the client proves to have several users. */
  #isOrdered: boolean | undefined;
  #last: Queued | null = null;
  #length = 0;

  constructor(isOrdered: boolean | undefined) {
    this.#isOrdered = isOrdered;
  }

  /** Appends a command, or returns null if commands are not ordered. */
  enter(token: Promise<string>, askToken: () => Promise<string>): Place | null {
    if (this.#isOrdered === false) return null;
    const previous = this.#last;
    const [left, leave] = deferred();
    const [asked, ask] = deferred();
    // The callback runs in the context in which it was registered, whoever resolves the promise.
    const again = asked.then(askToken);
    this.#length += 1;
    this.#last = {
      ended: previous?.ended.then(() => left) ?? left,
      token,
      tokenAgain() {
        ask();
        return again;
      },
    };
    return {
      turn: previous && this.#turnAfter(previous, token),
      leave: () => {
        if (--this.#length === 0) this.#last = null;
        leave();
      },
    };
  }

  async #turnAfter(previous: Queued, token: Promise<string>): Promise<void> {
    const isServer =
      this.#isOrdered === undefined &&
      (await Promise.race([previous.ended, isOtherUser(previous, token).catch(() => false)]));
    if (isServer) this.#isOrdered = false;
    else await previous.ended;
  }
}

/**
 * A renewed token replaces the old one for all calls. If the previous command still gets its own,
 * the function depends on the request, as with AsyncLocalStorage on a server.
 */
async function isOtherUser(previous: Queued, token: Promise<string>): Promise<boolean> {
  const [earlier, own] = await Promise.all([previous.token, token]);
  if (earlier === own || earlier === '' || own === '') return false;
  return (await previous.tokenAgain()) === earlier;
}

function deferred(): readonly [Promise<void>, () => void] {
  let resolve!: () => void;
  const promise = new Promise<void>((given) => {
    resolve = given;
  });
  return [promise, resolve];
}
