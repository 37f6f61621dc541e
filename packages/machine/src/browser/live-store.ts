/** A store holds the latest result of a live query for all components that use that query. */

import { fromJson, toJson } from '../values/json.ts';
import { parseJsonText } from '../values/parse-json.ts';
import { CLOSED, RequestError, USER_CHANGED } from './errors.ts';
import { type Members, sleep } from './members.ts';

/** The state of a live query: it is loading, has a result, or has failed. */
export type Live<Result> =
  | { readonly isLoading: true; readonly data: undefined; readonly error: undefined }
  | { readonly isLoading: false; readonly data: Result; readonly error: undefined }
  | { readonly isLoading: false; readonly data: undefined; readonly error: Error };

export const LOADING: Live<never> = { isLoading: true, data: undefined, error: undefined };

/** A method of `client.live`, with the properties that its public type leaves out. */
export interface LiveMethod {
  (input: unknown, options: { readonly signal: AbortSignal }): AsyncIterable<unknown>;
  readonly operation: string;
  readonly members: Members;
}

/** A failed query is retried with exponential backoff between these bounds, in ms. */
const FIRST_RETRY = 1000;
const LAST_RETRY = 8000;
/** The retries that commands cause are at least this many ms apart. */
const THROTTLE = 500;

class LiveStore {
  state: Live<unknown> = LOADING;
  readonly listeners = new Set<() => void>();
  readonly #method: LiveMethod;
  readonly #input: unknown;
  #controller = new AbortController();
  /** A command of this client aborts this, since it may have created what the query lacked. */
  #wait = new AbortController();

  constructor(method: LiveMethod, input: unknown) {
    this.#method = method;
    this.#input = input;
    method.members.onUserChange.add(this.#restart);
    method.members.onAnswer.add(this.#wake);
    this.#restart();
  }

  stop(): void {
    this.#method.members.onUserChange.delete(this.#restart);
    this.#method.members.onAnswer.delete(this.#wake);
    this.#controller.abort();
    this.#wake();
  }

  readonly #wake = (): void => this.#wait.abort();

  readonly #restart = (): void => {
    this.#controller.abort();
    this.#wake();
    this.#controller = new AbortController();
    this.#set(LOADING, this.#controller.signal);
    void this.#follow(this.#controller.signal);
  };

  #set(state: Live<unknown>, signal: AbortSignal): void {
    if (signal.aborted) return;
    this.state = state;
    for (const listener of [...this.listeners]) listener();
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { members, operation } = this.#method;
    let [pause, wokenAt] = [0, -Infinity];
    // The queries that this update unmounts end first, so that they do not count against the limit.
    await Promise.resolve();
    while (!signal.aborted) {
      this.#wait = new AbortController();
      const woken = this.#wait.signal;
      try {
        // A retry starts with a plain query, since a new live query may reopen the shared stream.
        if (pause > 0) await members.query(operation, this.#input, { signal });
        for await (const data of this.#method(this.#input, { signal })) {
          this.#set({ isLoading: false, data, error: undefined }, signal);
          pause = 0;
        }
        throw new RequestError('ABORTED', CLOSED, 'not applied');
      } catch (error) {
        // A component shows the data of whoever uses the page.
        if ((error as RequestError).code === USER_CHANGED && !signal.aborted)
          return this.#restart();
        this.#set({ isLoading: false, data: undefined, error: error as Error }, signal);
      }
      if (members.isClosed) return;
      pause ||= FIRST_RETRY;
      await sleep(pause, woken);
      if (woken.aborted) {
        await sleep(Math.max(0, wokenAt + THROTTLE - performance.now()), signal);
        wokenAt = performance.now();
      } else pause = Math.min(2 * pause, LAST_RETRY);
    }
  }
}

const storesByMethod = new WeakMap<LiveMethod, Map<string, LiveStore>>();

/** Returns the key of an input's store, or the reason why the input cannot be sent. */
export function inputKey(input: unknown): { readonly key?: string; readonly problem?: string } {
  try {
    return { key: JSON.stringify(toJson(input)) };
  } catch (error) {
    return { problem: error instanceof Error ? error.message : String(error) };
  }
}

export const invalidInput = (problem: string): Live<never> => ({
  isLoading: false,
  data: undefined,
  error: new RequestError('INVALID_INPUT', problem, 'not applied'),
});

export const readLive = (method: LiveMethod, key: string): Live<unknown> =>
  storesByMethod.get(method)?.get(key)?.state ?? LOADING;

/** Subscribes to the query until the returned function is called. */
export function subscribeLive(method: LiveMethod, key: string, listener: () => void): () => void {
  const stores = storesByMethod.get(method) ?? new Map<string, LiveStore>();
  const store = stores.get(key) ?? new LiveStore(method, fromJson(parseJsonText(key), 'input'));
  storesByMethod.set(method, stores.set(key, store));
  store.listeners.add(listener);
  return () => {
    store.listeners.delete(listener);
    // Cleanup is deferred, so that a component mounted in the same update can reuse the result.
    queueMicrotask(() => {
      if (store.listeners.size > 0 || stores.get(key) !== store) return;
      stores.delete(key);
      store.stop();
    });
  };
}
