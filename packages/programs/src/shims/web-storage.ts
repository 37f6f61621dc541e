/** `Storage` and `sessionStorage`, whose items last as long as their thread. */
import { codedError } from '../kernel/errors.ts';

export function webStorageOf(): { readonly Storage: object; readonly sessionStorage: object } {
  function Storage(): never {
    throw codedError(TypeError, 'ERR_ILLEGAL_CONSTRUCTOR', 'Illegal constructor');
  }
  const prototype = Storage.prototype as object;
  const items = new Map<string, string>();
  const methods = {
    clear: (): void => items.clear(),
    getItem: (key: unknown): string | null => items.get(String(key)) ?? null,
    key: (at: number): string | null => [...items.keys()][at] ?? null,
    removeItem: (key: unknown): void => void items.delete(String(key)),
    setItem: (key: unknown, value: unknown): void => void items.set(String(key), String(value)),
  };
  Object.defineProperty(Object.assign(prototype, methods), 'length', { get: () => items.size });

  // Each item is also a property, unless the prototype has that name.
  const isItem = (key: string | symbol): key is string =>
    items.has(key as string) && !(key in prototype);
  const sessionStorage = new Proxy(Object.create(prototype) as object, {
    get: (target, key) => (isItem(key) ? items.get(key) : Reflect.get(target, key)),
    has: (target, key) => isItem(key) || key in target,
    set: (_, key, value) => Boolean(items.set(String(key), String(value))),
    deleteProperty: (_, key) => items.delete(String(key)) || true,
    ownKeys: () => [...items.keys()],
    getOwnPropertyDescriptor: (_, key) =>
      isItem(key)
        ? { value: items.get(key), writable: true, enumerable: true, configurable: true }
        : undefined,
  });
  return { Storage, sessionStorage };
}
