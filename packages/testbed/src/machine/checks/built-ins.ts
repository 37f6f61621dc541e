/**
 * Detects prototype pollution. With the name `__proto__`, `(users[name] ??= {}).age = 3` gives
 * every object of the process an age. That would break the simulator, so it is undone immediately.
 */
import { stepOf } from '../../../../../sim/src/index.ts';
import { INHERITED } from '../inputs/pools.ts';

export class BuiltInChanged extends Error {
  /** The changed property, such as `Object.prototype.age`. */
  readonly path: string;

  constructor(path: string) {
    super(`${path} was changed`);
    this.path = path;
  }
}

type Bag = Record<string, unknown>;

const PROTOTYPE = Object.prototype as Bag;

/**
 * Remembers the built-in objects that inherited keys can reach. The baseline is taken at
 * construction, when any polyfills have already run.
 */
export class BuiltIns {
  readonly #methods = INHERITED.filter((key) => key !== '__proto__').map((key) => ({
    key,
    method: PROTOTYPE[key] as Bag,
    parent: Object.getPrototypeOf(PROTOTYPE[key]) as object,
  }));
  readonly #reached = [
    { path: 'Object.prototype', object: PROTOTYPE },
    ...this.#methods.map(({ key, method }) => ({
      path: key === 'constructor' ? 'Object' : `Object.prototype.${key}`,
      object: method,
    })),
  ].map((one) => ({ ...one, keys: new Set(Object.keys(one.object)) }));
  /** These properties are compared by value, since `for in` misses them even when overwritten. */
  readonly #functions = this.#reached.slice(0, 2).flatMap(({ path, object }) =>
    Object.entries(Object.getOwnPropertyDescriptors(object))
      .filter(([, { writable }]) => writable)
      .map(([key, { value }]) => ({
        path: `${path}.${key}`,
        object,
        key,
        value: value as unknown,
      })),
  );

  /** Undoes what was changed, and then throws BuiltInChanged. It runs after every handler. */
  restore(): void {
    let changed: string | null = null;
    for (const { path, object, key, value } of this.#functions) {
      if (object[key] === value) continue;
      Reflect.defineProperty(object, key, { value, writable: true, configurable: true });
      changed ??= path;
    }
    for (const { path, object, keys } of this.#reached) {
      // Unlike Object.keys, for-in allocates no list of the keys.
      for (const key in object) {
        if (keys.has(key) || !Object.hasOwn(object, key)) continue;
        delete object[key];
        changed ??= path + stepOf(key);
      }
    }
    for (const { key, method, parent } of this.#methods) {
      if (Object.getPrototypeOf(method) !== parent) {
        Object.setPrototypeOf(method, parent);
        changed ??= `the prototype of Object.prototype.${key}`;
      }
    }
    if (changed !== null) throw new BuiltInChanged(changed);
  }
}
