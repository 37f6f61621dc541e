import { isCalledByUser } from './callers.ts';
import { type SealedRun, sealedIn, sealedRun, shared } from './context.ts';
import type { Bag, HostFunction } from './host-objects.ts';

export interface Call {
  readonly run: SealedRun;
  readonly name: string;
  readonly self: unknown;
  readonly given: readonly unknown[];
}

export type IsAllowed = (call: Call) => boolean;

/**
 * Replaces a function or class for good. A call that users' code makes in a run throws, unless it
 * is allowed. `onResult` sees the result of every call, also outside of runs.
 */
export function guard(
  holder: Bag,
  name: string,
  called: string,
  isAllowed: IsAllowed = () => false,
  onResult?: (result: unknown, self: unknown) => void,
): void {
  const { guards } = shared()!;
  const original = holder[name];
  if (typeof original !== 'function' || guards.has(original)) return;

  function guarded<T>(trap: object, self: unknown, given: unknown[], act: () => T): T {
    let run = sealedRun();
    if (
      run !== undefined &&
      !sealedIn(undefined, () => isAllowed({ run: run!, name, self, given }))
    ) {
      if (isCalledByUser(trap)) throw run.refuse(called);
      run = undefined;
    }
    const result = sealedIn(run, act);
    onResult?.(result, self);
    return result;
  }

  const traps: Required<Pick<ProxyHandler<HostFunction>, 'apply' | 'construct'>> = {
    apply: (target, self, given) =>
      guarded(traps.apply, self, given, () => Reflect.apply(target, self, given)),
    construct: (target, given, subclass) =>
      guarded(traps.construct, undefined, given, () => Reflect.construct(target, given, subclass)),
  };
  const proxy = new Proxy(original as HostFunction, traps);
  guards.add(proxy);
  Reflect.set(holder, name, proxy);
}
