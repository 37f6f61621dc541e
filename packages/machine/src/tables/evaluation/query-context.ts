/**
 * Reading the time or the caller of a query has consequences, so both are getters. All queries
 * share these functions, since V8 takes microseconds to make an object with getters of its own.
 */
import type { HandlerContext } from '../../types.ts';

export interface Context extends HandlerContext {
  onCallerRead?(): void;
}

/** The getters find this also through a proxy, or through an object that inherits from theirs. */
const GIVEN = Symbol('context');

interface Holder {
  readonly [GIVEN]: {
    readonly context: Context;
    readonly decodeCaller?: () => unknown;
    caller?: unknown;
  };
}

const TIME = {
  enumerable: true,
  configurable: true,
  get(this: Holder): number {
    return this[GIVEN].context.time;
  },
};

const CALLER = {
  ...TIME,
  get(this: Holder): unknown {
    const given = this[GIVEN];
    given.context.onCallerRead?.();
    given.caller ??= given.decodeCaller?.();
    return given.caller;
  },
};

export function withTime<T extends object>(
  object: T,
  given: Holder[typeof GIVEN],
): T & HandlerContext {
  Object.defineProperty(object, GIVEN, { value: given });
  return Object.defineProperty(object, 'time', TIME) as T & HandlerContext;
}

export const queryContext = (context: Context, decodeCaller: () => unknown): HandlerContext =>
  Object.defineProperty(withTime({}, { context, decodeCaller }), 'caller', CALLER);
