/**
 * Returns an object with the methods of `target` that passes each call to `pass`, which decides
 * when to make it.
 */
export function relay<T extends object>(target: T, pass: (call: () => void) => void): T {
  const get = (_: T, name: string | symbol) => {
    const method = target[name as keyof T] as ((...given: unknown[]) => void) | undefined;
    if (method === undefined) return undefined;
    return (...given: unknown[]): void => pass(() => method.apply(target, given));
  };
  return new Proxy(target, { get });
}
