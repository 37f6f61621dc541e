/**
 * Tracks the origin of the running code: the user function that started it, directly or through
 * promises, timers and sockets. AsyncLocalStorage is not enough, because it does not report when a
 * callback begins, and the sampling thread needs that to name a callback that never returns.
 */
import { createHook, executionAsyncResource } from 'node:async_hooks';
import { describeCode } from '../../../../node/src/index.ts';
import type { UserCode } from '../../../../replica/src/index.ts';

/**
 * The origin of anything that the machine's file starts at load time, such as a connection pool.
 */
export const TOP_LEVEL = { kind: 'file', name: '' } as const;

export type Origin = Omit<UserCode, 'kind'> & { readonly kind: UserCode['kind'] | 'file' };

export const describeOrigin = ({ kind, name }: Origin): string =>
  kind === 'file' ? "Code that the machine's file started while loading" : describeCode(kind, name);

export interface OriginObserver {
  /** The origin is undefined while the member's own code runs, or while the thread is idle. */
  onSwitch(origin: Origin | undefined): void;
  /** This is called whenever the member's own code gets to run. */
  onProgress(): void;
}

export class Origins {
  observer: OriginObserver | null = null;
  #current: Origin | undefined;
  #lastEnded: Origin | undefined;
  /** The stack of enclosing origins, since callbacks can be nested. */
  readonly #outer: (Origin | undefined)[] = [];
  readonly #byResource = new WeakMap<object, Origin>();
  readonly #hook = createHook({
    init: (_id, _type, _trigger, resource) => {
      if (this.#current !== undefined) this.#byResource.set(resource, this.#current);
    },
    before: () => {
      this.#outer.push(this.#current);
      this.#switchTo(this.#byResource.get(executionAsyncResource()));
      if (this.#current === undefined) this.observer?.onProgress();
    },
    after: () => {
      this.#lastEnded = this.#current;
      this.#switchTo(this.#outer.pop());
    },
  });

  /** Without `followsCallbacks`, only the code that `around` calls directly has an origin. */
  constructor({ followsCallbacks = true } = {}) {
    if (followsCallbacks) this.#hook.enable();
  }

  get current(): Origin | undefined {
    return this.#current;
  }

  /**
   * Returns the origin of an uncaught exception. Node reports an exception from `queueMicrotask`
   * only after the callback has ended, so the last origin is the fallback.
   */
  ofException(): Origin | undefined {
    return this.#current ?? (this.#outer.length === 0 ? this.#lastEnded : undefined);
  }

  ofPromise(promise: object): Origin | undefined {
    return this.#byResource.get(promise);
  }

  readonly around = <T>(origin: Origin, run: () => T): T => {
    const outer = this.#current;
    this.observer?.onProgress();
    this.#switchTo(origin);
    try {
      return run();
    } finally {
      this.#switchTo(outer);
    }
  };

  /** Declares that the member's own code runs from here on. */
  readonly leave = (): void => {
    this.#lastEnded = undefined;
    this.#switchTo(undefined);
    this.observer?.onProgress();
  };

  stop(): void {
    this.#hook.disable();
  }

  #switchTo(origin: Origin | undefined): void {
    if (origin === this.#current) return;
    this.#current = origin;
    this.observer?.onSwitch(origin);
  }
}
