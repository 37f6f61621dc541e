/** Replaces methods of the built-in objects that programs and the simulator share. */
import { runningThread, type ThreadHost } from '../thread-host.ts';

type Callable = (this: unknown, ...args: unknown[]) => unknown;

/** `real` calls the original on the same object. */
export type Method<T> = (
  host: ThreadHost,
  self: T,
  args: unknown[],
  real: (...args: unknown[]) => unknown,
) => unknown;

/** Replaces a method, and keeps its name, length and attributes. */
export function wrapMethod(
  owner: object,
  name: string,
  wrap: (original: Callable) => Callable,
): void {
  const descriptor = Object.getOwnPropertyDescriptor(owner, name);
  if (descriptor === undefined) return;
  const original = descriptor.value as Callable;
  const value = Object.defineProperties(wrap(original), {
    name: { value: original.name },
    length: { value: original.length },
  });
  Object.defineProperty(owner, name, { value });
}

/** Replaces a method, own or inherited, while a program runs. */
export function replaceInPrograms<T>(object: object, name: string, method: Method<T>): void {
  let owner = object;
  while (!Object.hasOwn(owner, name)) owner = Object.getPrototypeOf(owner) as object;
  wrapMethod(
    owner,
    name,
    (original) =>
      function (...args) {
        const host = runningThread();
        const real = (...given: unknown[]): unknown => Reflect.apply(original, this, given);
        return host === null ? real(...args) : method(host, this as T, args, real);
      },
  );
}
