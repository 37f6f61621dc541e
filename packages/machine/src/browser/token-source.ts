/**
 * Calls the application's `token` function. It also detects two cases in which commands must not
 * simply wait for each other in the client's queue: the function serves several users at once, or
 * it calls a command itself, for example to renew the token.
 */
import { haveSameClaims } from './users.ts';

/** A token function that takes longer, in ms, may be waiting for a command of its own. */
const TOKEN_STALL = 1000;
/** Such a function gives that command its token without a request, and so within these ms. */
const LOCAL_TOKEN = 100;

type Token = string | undefined;

/** `token` is read at each use, since it may be a getter. */
interface Options {
  readonly token?: Token | (() => Token | Promise<Token>);
}

/** A deferred call of the token function: `ask()` makes the call, and `token` is its result. */
type LaterToken = readonly [token: Promise<string>, ask: () => void];

interface Asked {
  readonly token: Promise<string>;
  readonly again: LaterToken;
}

export class TokenSource {
  /** True while the token function runs synchronously, up to its return or its first `await`. */
  isRunning = false;
  readonly #options: Options;
  /** The tokens that queued commands are waiting for, oldest first. */
  readonly #awaited = new Map<Promise<string>, { readonly name: string; askAgain(): void }>();
  /** The token of the command that has last entered the queue. */
  #last: Asked | undefined;
  /** The token that the function has returned last for the current user, or ''. */
  #latest = '';

  constructor(options: Options) {
    this.#options = options;
  }

  /** Returns the token, which is empty if there is none. The signal ends the wait for it. */
  async current(signal?: AbortSignal): Promise<string> {
    const given = this.#call();
    const token =
      typeof given === 'string' ? given : await unlessAborted(Promise.resolve(given), signal);
    this.#latest = token || this.#latest;
    return token || '';
  }

  userChanged(): void {
    this.#latest = '';
  }

  #call(): string | Promise<Token> {
    const source = this.#options.token;
    if (typeof source !== 'function') return source || '';
    const { isRunning } = this;
    this.isRunning = true;
    try {
      return source() || '';
    } finally {
      this.isRunning = isRunning;
    }
  }

  /**
   * Returns the token for the queued command `name`, as `current` does. It also records that the
   * command is waiting, so that `watchForDeadlock` can see it.
   */
  forQueued(name: string, signal: AbortSignal): Promise<string> {
    let before = this.#latest;
    // A later call of the function may return the token of a later user.
    const isOwn = (one: string): boolean => one === before || haveSameClaims(one, before);
    const first = this.current(signal);
    // No token shows yet who the user is. If the first call is busy renewing, a second one does.
    if (this.#latest === '' && this.#awaited.size === 0)
      this.current(signal).then(
        (meanwhile) => (before = meanwhile),
        () => {},
      );
    const [again, askAgain] = this.#later(signal);
    const second = again.then(
      (token) => (token && isOwn(token) ? token : first),
      () => first,
    );
    const token = Promise.race([first, second]);
    const forget = (): boolean => this.#awaited.delete(token);
    this.#awaited.set(token, { name, askAgain });
    token.then(forget, forget);
    return token;
  }

  /**
   * Breaks a possible deadlock. If the token function calls a command after an `await`, the client
   * cannot tell where that command came from, and queues it behind the commands that are waiting
   * for the token function.
   *
   * So this watches the new command `name`. If it gets its `token` and the earlier commands still
   * lack theirs TOKEN_STALL ms later, they call the token function again, which keeps the order. If
   * its token is empty, theirs would be too, and they would be sent as a visitor's. In that case
   * `onDeadlock` is called instead, to let the new command go first.
   */
  watchForDeadlock(name: string, token: Promise<string>, onDeadlock: () => void): void {
    const [oldest] = this.#awaited;
    if (oldest === undefined || oldest[1].name === name) return;
    const isStalled = (): boolean => this.#awaited.has(oldest[0]);
    const began = performance.now();
    const watch = (own: string): void => {
      if (!isStalled() || (own === '' && performance.now() - began > LOCAL_TOKEN)) return;
      setTimeout(() => {
        if (!isStalled()) return;
        if (own === '') onDeadlock();
        else for (const { askAgain } of this.#awaited.values()) askAgain();
      }, TOKEN_STALL);
    };
    token.then(watch, () => {});
  }

  /**
   * Remembers the token of a command that enters the queue. If `onOtherUser` is given, it is called
   * once the command before this one has proved to be of another user.
   */
  watchForOtherUser(token: Promise<string>, signal: AbortSignal, onOtherUser?: () => void): void {
    if (onOtherUser && this.#last)
      this.#areTwoUsers(this.#last, token, signal).then(
        (areTwo) => areTwo && onOtherUser(),
        () => {},
      );
    this.#last = { token, again: this.#later(signal) };
  }

  /**
   * A renewed token replaces the old one for all calls. If both commands get their own again at the
   * same moment, the function depends on the request, as with AsyncLocalStorage on a server.
   */
  async #areTwoUsers(
    previous: Asked,
    token: Promise<string>,
    signal: AbortSignal,
  ): Promise<boolean> {
    const [earlier, own] = await Promise.all([previous.token, token]);
    if (earlier === own || earlier === '' || own === '') return false;
    const [again, ask] = previous.again;
    ask();
    const [ownAgain, earlierAgain] = await Promise.all([this.current(signal), again]);
    return ownAgain === own && earlierAgain === earlier;
  }

  /**
   * Prepares a later call of the token function. That call sees the AsyncLocalStorage context that
   * is current now, since a `then` callback keeps the context in which it was registered.
   */
  #later(signal: AbortSignal): LaterToken {
    let ask!: () => void;
    const asked = new Promise<void>((resolve) => {
      ask = resolve;
    });
    return [asked.then(() => this.current(signal)), ask];
  }
}

function unlessAborted<T>(promise: Promise<T>, signal?: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal?.reason);
    if (signal?.aborted) abort();
    signal?.addEventListener('abort', abort);
    void promise.then(resolve, reject).then(() => signal?.removeEventListener('abort', abort));
  });
}
