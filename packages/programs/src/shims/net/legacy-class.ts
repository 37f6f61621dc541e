/**
 * Node's network classes are plain functions: programs call them without `new`, and on objects of
 * their own. Each thread has its own, so that a patched prototype stays on its machine.
 */

export interface LegacyClass<T> {
  new (...args: unknown[]): T;
  (...args: unknown[]): T;
  prototype: T;
}

interface Parts<T> {
  readonly base: { readonly prototype: object };
  /** Objects whose own properties the prototype gets. */
  readonly methods?: readonly object[];
  init(self: T, args: unknown[]): void;
}

export function legacyClass<T extends object>(name: string, parts: Parts<T>): LegacyClass<T> {
  const { base, methods = [], init } = parts;
  // Stack traces and `inspect` show the name that a function is created with.
  const { [name]: created } = {
    [name]: function (this: unknown, ...args: unknown[]): T {
      const self = (this instanceof Class ? this : Object.create(Class.prototype)) as T;
      init(self, args);
      return self;
    },
  };
  const Class = Object.setPrototypeOf(created, base) as LegacyClass<T>;
  Object.setPrototypeOf(Class.prototype, base.prototype);

  for (const source of methods) {
    const descriptors = Object.getOwnPropertyDescriptors(source);
    Reflect.deleteProperty(descriptors, 'constructor');
    Object.defineProperties(Class.prototype, descriptors);
  }
  return Class;
}

/** Runs a constructor of Node on an object that does not inherit from it. */
export function initAs(Real: { readonly prototype: object }, self: object, args: unknown[]): void {
  const own = Object.getPrototypeOf(self) as object;
  Object.setPrototypeOf(self, Real.prototype);
  try {
    Reflect.apply(Real as () => void, self, args);
  } finally {
    Object.setPrototypeOf(self, own);
  }
}
