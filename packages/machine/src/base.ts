/** `defineBase`: gives handlers in other files their types, and lets them share guards. */
import { isPromise } from '../../codec/src/index.ts';
import type { Access } from './access.ts';
import type { Effects, TimerContext } from './effect-spec.ts';
import { Rejection } from './rejection.ts';
import { isAsync } from './spec-checks.ts';
import type { RowTimer, Timer } from './timer-spec.ts';
import type { CallerOptions, CommandContext, Handler, OutputOf, QueryContext } from './types.ts';

/** A command or query that was made by a base. */
export interface DefinedHandler<State, S, Context, Returned, Who, IsInternal> {
  readonly input: S;
  readonly access: Who;
  readonly internal: IsInternal;
  readonly run: (state: State, input: OutputOf<S>, context: Context) => Returned;
}

type Merged<Context, Added> = Omit<Context, keyof Added> & Added;

/** Makes a command or a query. One without input may be given as its `run` function alone. */
export type HandlerFactory<State, Context, Added, Refused> = <
  Returned,
  S = undefined,
  Who extends Access | undefined = undefined,
  IsInternal extends boolean = false,
>(
  handler:
    | (Pick<Handler<State, NoInfer<S>>, 'examples' | 'neverGrows'> & {
        readonly input?: S;
        readonly access?: Who;
        readonly internal?: IsInternal;
        readonly run: (
          state: State,
          input: OutputOf<S>,
          context: Merged<Context, Added>,
        ) => Returned;
      })
    | ((state: State, input: undefined, context: Merged<Context, Added>) => Returned),
) => NoInfer<DefinedHandler<State, S, Context, Returned | Refused, Who, IsInternal>>;

/** Makes handlers whose guards add `Added` to their context, or reject with `Refused`. */
export interface Guarded<State, Caller, EffectSchemas, Added = unknown, Refused = never> {
  readonly command: HandlerFactory<State, CommandContext<Caller, EffectSchemas>, Added, Refused>;
  readonly query: HandlerFactory<State, QueryContext<Caller>, Added, Refused>;
  /**
   * Returns factories whose handlers first run `check`, in the same transaction. `check` returns a
   * rejection, true, or an object whose properties are added to the handler's context.
   */
  readonly guard: <Checked extends object | true>(
    check: (state: State, context: Merged<QueryContext<Caller>, Added>) => Checked,
  ) => Guarded<
    State,
    Caller,
    EffectSchemas,
    true extends Checked
      ? Added
      : Omit<Added, keyof Exclude<Checked, Rejection>> & Exclude<Checked, Rejection>,
    Refused | Extract<Checked, Rejection>
  >;
}

type AnyTimer<State, EffectSchemas> =
  Timer<State, TimerContext<EffectSchemas>> | RowTimer<State, TimerContext<EffectSchemas>>;

/** What `defineBase` returns. Spread it into the argument of `defineMachine`. */
export interface Base<State, Caller, EffectSchemas> extends Guarded<State, Caller, EffectSchemas> {
  readonly state: () => State;
  readonly caller?: CallerOptions<Caller>;
  /** The commands are not known yet, so `defineMachine` checks `onResult` when it runs. */
  readonly effects?: Effects<EffectSchemas, never>;
  readonly timer: (timer: AnyTimer<State, EffectSchemas>) => AnyTimer<State, EffectSchemas>;
}

/**
 * Declares the parts of a definition from which its handlers take their types, so that they can be
 * written in other files.
 *
 * @example
 * ```ts
 * const app = defineBase({ state: () => ({ notes: table<string, string>() }), caller });
 * const loggedIn = app.guard((_, { caller }) => (caller ? { caller } : reject('LOG_IN')));
 * const erase = loggedIn.command(({ notes }, _, { caller }) => notes.delete(caller.id));
 * export default defineMachine({ ...app, commands: { erase } });
 * ```
 */
export function defineBase<
  State extends object,
  EffectSchemas = unknown,
  Caller extends { readonly id: string | number } = never,
>(parts: {
  readonly state: () => State;
  readonly caller?: CallerOptions<Caller>;
  readonly effects?: Effects<EffectSchemas, string>;
}): Base<State, Caller, EffectSchemas> {
  const base = { ...parts };
  const methods = { ...factories([]), timer: (timer: unknown): unknown => timer };
  // The methods are not enumerable, so a spread copies only the parts of the definition.
  for (const [name, value] of Object.entries(methods)) Object.defineProperty(base, name, { value });
  return base as never;
}

type Check = (state: object, context: object) => unknown;
type Run = (state: object, input: unknown, context: object) => unknown;

function factories(checks: readonly Check[]): object {
  const create = (given: Run | { readonly run: Run }): object => {
    const handler = typeof given === 'function' ? { run: given } : given;
    // A malformed handler is left for `defineMachine`, whose error can give the handler's name.
    if (typeof handler?.run !== 'function' || isAsync(handler.run)) return handler;
    return { ...handler, run: checks.reduceRight(withGuard, handler.run) };
  };
  const guard = (check: Check): object => {
    if (typeof check === 'function' && !isAsync(check)) return factories([...checks, check]);
    throw new TypeError(
      "a guard must be a synchronous function: guard((state, { caller }) => (caller ? { caller } : reject('LOG_IN')))",
    );
  };
  return { command: create, query: create, guard };
}

function withGuard(run: Run, check: Check): Run {
  return (state, input, context) => {
    const added = check(state, context);
    if (added === true) return run(state, input, context);
    // A promise is passed on, so that the machine reports it as it does for a handler.
    if (added instanceof Rejection || isPromise(added)) return added;
    // A guard that returns false, an error or an empty list must not let the call through.
    if (Object.prototype.toString.call(added) !== '[object Object]')
      throw new TypeError(
        "a guard must return reject('CODE'), true, or a plain object for the context",
      );
    return run(state, input, merged(context, added as object));
  };
}

/** A spread would read `time`, and a live query that has read it runs again every second. */
function merged(context: object, added: object): object {
  const both: Record<PropertyKey, unknown> = {};
  for (const key of [...Reflect.ownKeys(context), ...Reflect.ownKeys(added)]) {
    const property = Object.getOwnPropertyDescriptor(
      Object.hasOwn(added, key) ? added : context,
      key,
    )!;
    // An assignment is several times quicker.
    if (property.writable && property.enumerable && key !== '__proto__') both[key] = property.value;
    else Object.defineProperty(both, key, property);
  }
  return both;
}
