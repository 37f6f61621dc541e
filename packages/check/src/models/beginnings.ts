/** Initial states by key. */
import { canonical } from '../canonical.ts';
import type { Model } from '../history.ts';

/**
 * By the canonical text of a key, what it begins as: `initial` itself, or its member if it is an
 * object.
 */
export function beginningOf(initial: unknown): (key: string) => unknown {
  if (typeof initial !== 'object' || initial === null || Array.isArray(initial))
    return () => initial;
  // A number is a key, too, but the name of a member is always text.
  const members = Object.entries(initial).flatMap(([name, value]) => [
    [name, value] as const,
    [canonical(name), value] as const,
  ]);
  const byKey = new Map(members);
  return (key) => byKey.get(key) ?? null;
}

/**
 * A model whose partitions begin differently: those that `initial` does not name begin as usual.
 */
export function beginningBy<S>(
  make: (initial?: unknown) => Model<S>,
  initial: Readonly<Record<string, unknown>>,
): Model<S> {
  const beginning = beginningOf(initial);
  return {
    ...make(),
    initial: (partition = null) =>
      make((partition === null ? null : beginning(partition)) ?? undefined).initial(partition),
  };
}
