/**
 * Tracks whose code is running. All machines share one JavaScript realm, so globals such as
 * `process` and `Date` look up the running thread.
 */
import { AsyncResource } from 'node:async_hooks';

/** A thread of a program, as far as the globals need it. */
export interface Scope {
  /** False once the thread has ended. Its remaining code must have no effect. */
  readonly isAlive: boolean;
  /** The thread's own globals. */
  readonly globals: Record<PropertyKey, unknown>;
  /** Puts the thread's settings of built-in objects in place, such as `Error.stackTraceLimit`. */
  resume(): void;
  suspend(): void;
  /** Returns the thread's version of a built-in module. */
  builtin(name: string): unknown;
  /** Reports that the program has met a limit of the simulator. */
  limit(message: string): void;
}

/** `scope` stays set after a callback returns, since its promises continue. */
export const running: { scope: Scope | null } = { scope: null };

export function switchTo(scope: Scope | null): void {
  if (running.scope === scope) return;
  running.scope?.suspend();
  running.scope = scope;
  scope?.resume();
}

/** Runs code of the simulator with the real globals. */
export function outside<T>(run: () => T): T {
  const { scope } = running;
  switchTo(null);
  try {
    return run();
  } finally {
    switchTo(scope);
  }
}

/** Thrown to leave the code of a program that has ended, such as by `process.exit`. */
export class Exit extends Error {}

/**
 * The thread and the async context in which a callback was set up. The kernel calls a program
 * through one, so that `AsyncLocalStorage` keeps its store.
 */
export class Context extends AsyncResource {
  readonly #scope: Scope | null;

  /** `type` is the name that async hooks see, such as `TCPWRAP`. */
  constructor(type: string, scope = running.scope) {
    super(type, { requireManualDestroy: true });
    this.#scope = scope;
  }

  /** Does nothing if the thread has ended. */
  run(callback: () => void, self?: unknown): void {
    const scope = this.#scope;
    if (scope !== null) {
      if (!scope.isAlive) return;
      switchTo(scope);
    }
    this.runInAsyncScope(callback, self);
  }
}
