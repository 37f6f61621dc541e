/**
 * Tells whether code belongs to a simulated run. That also holds for the callbacks of the promises
 * that the run has made, which Node calls after the run has ended.
 */
import { type Bag, builtinModule } from './host-objects.ts';

/** What the guards need from the run. `called` names the function for the user. */
export interface SealedRun {
  /** Returns the error to throw. */
  refuse(called: string): Error;
  now(called: string): number | undefined;
  random(called: string): number | undefined;
  /** The directories of the classes that own one, with their real paths. */
  readonly directories: ReadonlyMap<string, string>;
}

interface Shared {
  readonly storage: {
    getStore(): SealedRun | undefined;
    run<T>(run: SealedRun | undefined, action: () => T): T;
  };
  readonly guards: WeakSet<object>;
}

const KEY = Symbol.for('seedraft.seal');
let found: Shared | null | undefined;

/**
 * Jest loads the simulator anew for each test file, while Node's modules and their guards stay. So
 * all copies in a thread share this. Null on a host without Node's modules.
 */
export function shared(): Shared | null {
  if (found !== undefined) return found;
  const hooks = builtinModule('node:async_hooks') as (Bag & Record<symbol, Shared>) | undefined;
  if (hooks !== undefined) {
    const Storage = hooks.AsyncLocalStorage as new () => Shared['storage'];
    hooks[KEY] ??= { storage: new Storage(), guards: new WeakSet() };
  }
  found = hooks?.[KEY] ?? null;
  return found;
}

export const sealedRun = (): SealedRun | undefined => found?.storage.getStore();

/** Without a run, `action` reaches the real host. */
export function sealedIn<T>(run: SealedRun | undefined, action: () => T): T {
  return sealedRun() === run || !shared() ? action() : found!.storage.run(run, action);
}
