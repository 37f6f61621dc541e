/** Lets the commands of a client go one at a time, so that no retry overtakes a later command. */
import { isPage } from './users.ts';

/** A token function that takes longer, in ms, may be waiting for a command of its own. */
const TOKEN_STALL = 1000;
/** Such a function gives that command its token without a request, and so within these ms. */
const LOCAL_TOKEN = 100;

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
  /** The tokens that commands are waiting for, oldest first. */
  readonly #awaited = new Map<Promise<string>, { readonly name: string; askAgain(): void }>();

  constructor(isOrdered: boolean | undefined) {
    this.#isOrdered = isOrdered;
  }

  /** Asks for the token of the command `name`, and notes the wait for it. */
  awaitToken(name: string, ask: () => Promise<string>): Promise<string> {
    const first = ask();
    if (this.#isOrdered === false) return first;
    const [asked, askAgain] = deferred();
    const second = asked.then(ask).then(
      (again) => again || first,
      () => first,
    );
    const token = Promise.race([first, second]);
    const forget = (): boolean => this.#awaited.delete(token);
    this.#awaited.set(token, { name, askAgain });
    token.then(forget, forget);
    return token;
  }

  /** Appends a command, or returns null if commands are not ordered. */
  enter(name: string, token: Promise<string>, askToken: () => Promise<string>): Place | null {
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
      turn:
        previous &&
        new Promise((start) => {
          void this.#turnAfter(previous, token, askToken).then(start);
          this.#breakDeadlock(name, token, start);
        }),
      leave: () => {
        if (--this.#length === 0) this.#last = null;
        leave();
      },
    };
  }

  /**
   * A command that the token function calls after an `await` looks like any other, and waits behind
   * those that need its result. If it has a token, they ask for theirs again, which keeps the
   * order. Otherwise it goes first, since they must not be sent without their user.
   */
  #breakDeadlock(name: string, token: Promise<string>, start: () => void): void {
    const [oldest] = this.#awaited;
    if (oldest === undefined || oldest[1].name === name) return;
    const isStalled = (): boolean => this.#awaited.has(oldest[0]);
    const began = performance.now();
    const watch = (own: string): void => {
      if (!isStalled() || (own === '' && performance.now() - began > LOCAL_TOKEN)) return;
      setTimeout(() => {
        if (!isStalled()) return;
        if (own === '') start();
        else for (const { askAgain } of this.#awaited.values()) askAgain();
      }, TOKEN_STALL);
    };
    token.then(watch, () => {});
  }

  async #turnAfter(
    previous: Queued,
    token: Promise<string>,
    askToken: () => Promise<string>,
  ): Promise<void> {
    const isServer =
      this.#isOrdered === undefined &&
      !isPage() &&
      (await Promise.race([
        previous.ended,
        isOtherUser(previous, token, askToken).catch(() => false),
      ]));
    if (isServer) this.#isOrdered = false;
    else await previous.ended;
  }
}

/**
 * A renewed token replaces the old one for all calls. If both commands get their own again at
 * the same moment, the function depends on the request, as with AsyncLocalStorage on a server.
 */
async function isOtherUser(
  previous: Queued,
  token: Promise<string>,
  askToken: () => Promise<string>,
): Promise<boolean> {
  const [earlier, own] = await Promise.all([previous.token, token]);
  if (earlier === own || earlier === '' || own === '') return false;
  const [ownAgain, earlierAgain] = await Promise.all([askToken(), previous.tokenAgain()]);
  return ownAgain === own && earlierAgain === earlier;
}

function deferred(): readonly [Promise<void>, () => void] {
  let resolve!: () => void;
  const promise = new Promise<void>((given) => {
    resolve = given;
  });
  return [promise, resolve];
}
