/**
 * The `time` and `caller` of a query are getters, because the member must know whether the result
 * depends on them. All queries share the same getter functions, since V8 takes microseconds to
 * create an object with getters of its own.
 */
import type { HandlerContext } from '../../types.ts';

export interface Context extends HandlerContext {
  onCallerRead?(): void;
}

/** Unlike a private field, a symbol also works through a proxy or an inheriting object. */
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
