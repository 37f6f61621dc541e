/**
 * Gives each thread of a program its own globals in the one real global object. A replaced global
 * is an accessor that asks the running thread, and has its real value while none runs. So bare
 * names, `eval` and generated code all see what `globalThis` has.
 */
import { running } from '../../kernel/context.ts';

const real = globalThis as unknown as Record<PropertyKey, unknown>;

/** The names that have an accessor. */
const redirected = new Set<PropertyKey>();
/** Names that only programs define. Their accessors are removed after the run. */
const added = new Set<string>();
/** The original descriptors of Node's globals that a program of this run has replaced. */
const replaced = new Map<string, PropertyDescriptor>();

export function redirectGlobal(name: string): void {
  const original = Object.getOwnPropertyDescriptor(real, name);
  let value: unknown = original?.value;
  let load = original?.get;

  const accessor: PropertyDescriptor = {
    enumerable: original?.enumerable ?? false,
    configurable: true,
    get: () => {
      const globals = running.scope?.globals;
      if (globals !== undefined && name in globals) return globals[name];
      if (load !== undefined) {
        value = load.call(real);
        load = undefined;
        // Node's accessors replace themselves.
        Object.defineProperty(real, name, accessor);
      }
      return value;
    },
    set: (given: unknown) => {
      if (running.scope !== null) running.scope.globals[name] = given;
      else [value, load] = [given, undefined];
    },
  };
  Object.defineProperty(real, name, accessor);
  redirected.add(name);
}

/** Lets a bare name reach what a program puts on its `globalThis`. */
function redirectForRun(name: PropertyKey): void {
  if (typeof name !== 'string' || redirected.has(name)) return;
  const original = Object.getOwnPropertyDescriptor(real, name);
  if (original?.configurable === false) return;
  if (original === undefined) added.add(name);
  else replaced.set(name, original);
  redirectGlobal(name);
}

/** Removes the accessors that the programs of a run have caused. */
export function forgetAddedGlobals(): void {
  for (const name of added) delete real[name];
  for (const [name, original] of replaced) Object.defineProperty(real, name, original);
  for (const name of [...added, ...replaced.keys()]) redirected.delete(name);
  added.clear();
  replaced.clear();
}

/**
 * Returns `globalThis` for a thread with these globals. `hidden` is a key that it does not list.
 */
export function globalThisOf(globals: Record<PropertyKey, unknown>, hidden: symbol): object {
  // Symbols on the real global object hold state of Node's own `fetch`.
  const isShared = (key: PropertyKey): boolean =>
    key === Symbol.toStringTag || (typeof key === 'string' && !added.has(key) && key in real);

  return new Proxy(globals, {
    has: (_, key) => key in globals || isShared(key),
    get: (_, key) => (key in globals || !isShared(key) ? globals[key] : real[key]),
    set: (_, key, value) => {
      redirectForRun(key);
      return Reflect.set(globals, key, value);
    },
    defineProperty: (_, key, descriptor) => {
      redirectForRun(key);
      // The attributes that the descriptor omits stay as they are.
      if (key in globals) Reflect.get(globals, key);
      return Reflect.defineProperty(globals, key, descriptor);
    },
    deleteProperty: (_, key) => {
      if (!Reflect.deleteProperty(globals, key)) return false;
      if (!isShared(key)) return true;
      redirectForRun(key);
      return Reflect.defineProperty(globals, key, { writable: true, configurable: true });
    },
    getPrototypeOf: () => Object.getPrototypeOf(real) as object,
    ownKeys: () => {
      const own = Reflect.ownKeys(globals).filter((key) => key !== hidden);
      return [...new Set([...Reflect.ownKeys(real).filter(isShared), ...own])];
    },
    getOwnPropertyDescriptor: (_, key) => {
      const own = Object.getOwnPropertyDescriptor(globals, key);
      const shared = isShared(key) ? Object.getOwnPropertyDescriptor(real, key) : undefined;
      if (own !== undefined || shared === undefined) return own;
      const { enumerable = false } = shared;
      const value = key in globals ? globals[key] : real[key];
      return { value, enumerable, writable: true, configurable: true };
    },
  });
}
