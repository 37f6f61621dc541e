/**
 * Gives each thread of a program its own globals in the one real global object. A replaced global
 * is an accessor that asks the running thread, and has its real value while none runs. So bare
 * names, `eval` and generated code all see what `globalThis` has.
 */
import { compileFunction } from 'node:vm';
import { running } from '../../kernel/context.ts';

const real = globalThis as unknown as Record<PropertyKey, unknown>;

/** The names that have an accessor. */
const redirected = new Set<PropertyKey>();
/** Names that only programs define. Their accessors are removed after the run. */
const added = new Set<string>();
/** The globals that a program has created by assigning to an undeclared variable. */
const assigned = new Set<string>();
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

/** The enumerable globals at the start of the run. Any further one comes from an assignment. */
let listed: ReadonlySet<string> = new Set();
/** The original descriptor and value of each real global that programs use without a shim. */
const pure = new Map<string, readonly [PropertyDescriptor, unknown]>();
let isPureIntact = (): boolean => true;

/**
 * Records the real globals before a run, so that `adoptAssignedGlobals` can detect changes. `names`
 * are the built-in globals that all simulated threads share.
 */
export function watchAssignments(names: readonly string[]): void {
  listed = new Set(Object.keys(real));
  const known = names.filter((name) => name in real);
  if (pure.size > 0 && known.every((name) => Object.is(real[name], pure.get(name)?.[1]))) return;
  for (const name of known) {
    const value = real[name];
    pure.set(name, [Object.getOwnPropertyDescriptor(real, name)!, value]);
  }

  // Generate the check as code: it runs after every event, and V8 reads a global by its literal
  // name many times faster than by a computed key.
  const writable = known.filter((name) => pure.get(name)![0].configurable);
  const comparisons = writable.map((name, at) => `${name} === values[${at}]`).join(' && ');
  const source = `return () => { try { return ${comparisons}; } catch { return false; } };`;
  const values = writable.map((name) => real[name]);
  isPureIntact = compileFunction(source, ['values'])(values) as () => boolean;
}

/**
 * Keeps one simulated thread's assignments to globals from leaking to the others. A statement such
 * as `x = 1` writes to the real global object, unless `redirectGlobal` was called for `x`. This
 * finds such writes, undoes them, and stores the values in `globals`, the thread's own globals.
 * Call it for the thread that has just run, before any other code runs.
 */
export function adoptAssignedGlobals(globals: Record<PropertyKey, unknown>): void {
  for (const name of Object.keys(real)) {
    if (listed.has(name) || pure.has(name) || (redirected.has(name) && !added.has(name))) continue;
    const value = real[name];
    // A variable that `vm.runInThisContext` declares cannot be removed.
    if (!Reflect.deleteProperty(real, name)) continue;
    added.add(name);
    assigned.add(name);
    redirectGlobal(name);
    globals[name] = value;
  }

  // If the program has deleted a global, restore its accessor, which other threads still need.
  for (const name of added) {
    if (name in real) continue;
    delete globals[name];
    redirectGlobal(name);
  }

  if (isPureIntact()) return;
  for (const [name, [descriptor, original]] of pure) {
    const value = real[name];
    if (redirected.has(name) || Object.is(value, original)) continue;
    // Restore the value as well as the descriptor, since some of Node's globals are accessors.
    Object.defineProperty(real, name, descriptor);
    real[name] = original;
    redirectForRun(name);
    globals[name] = value;
  }
}

/**
 * Called before a simulated thread runs, with its `globals`. Of the globals that were created by
 * assigning to an undeclared variable, it exposes this thread's and removes the others, so that
 * reading one of those throws a ReferenceError.
 */
export function showAssignedGlobals(globals: Record<PropertyKey, unknown>): void {
  for (const name of assigned) {
    if (name in globals) redirectForRun(name);
    else if (added.delete(name)) {
      redirected.delete(name);
      delete real[name];
    }
  }
}

/** Removes the accessors that the programs of a run have caused. */
export function forgetAddedGlobals(): void {
  for (const name of added) delete real[name];
  for (const [name, original] of replaced) Object.defineProperty(real, name, original);
  for (const name of [...added, ...replaced.keys()]) redirected.delete(name);
  added.clear();
  assigned.clear();
  replaced.clear();
}

/**
 * Returns `globalThis` for a thread with these globals. `hidden` is a key that it does not list.
 */
export function globalThisOf(globals: Record<PropertyKey, unknown>, hidden: symbol): object {
  // On the real global object, symbols hold state of Node's own `fetch`, and the simulator's zod
  // keeps its settings.
  const isShared = (key: PropertyKey): boolean =>
    key === Symbol.toStringTag ||
    (typeof key === 'string' && !added.has(key) && key in real && !key.startsWith('__zod_'));

  const redirect = (key: PropertyKey): void => {
    // This thread may just have assigned the real global, so move that value to the thread first.
    if (!redirected.has(key) && key in real) adoptAssignedGlobals(globals);
    redirectForRun(key);
  };

  return new Proxy(globals, {
    has: (_, key) => key in globals || isShared(key),
    get: (_, key) => (key in globals || !isShared(key) ? globals[key] : real[key]),
    set: (_, key, value) => {
      redirect(key);
      return Reflect.set(globals, key, value);
    },
    defineProperty: (_, key, descriptor) => {
      redirect(key);
      // The attributes that the descriptor omits stay as they are.
      if (key in globals) Reflect.get(globals, key);
      return Reflect.defineProperty(globals, key, descriptor);
    },
    deleteProperty: (_, key) => {
      if (isShared(key)) redirect(key);
      if (!Reflect.deleteProperty(globals, key)) return false;
      if (!isShared(key)) return true;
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
