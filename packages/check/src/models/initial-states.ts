/** Initial states by key. */
import { canonical } from '../canonical.ts';
import type { Model } from '../history.ts';

/**
 * Returns a function from a key's canonical text to its initial state: the member of `initial` if
 * that is an object, otherwise `initial` itself.
 */
export function initialStateLookup(initial: unknown): (key: string) => unknown {
  if (typeof initial !== 'object' || initial === null || Array.isArray(initial))
    return () => initial;
  // Keys may be numbers, but property names are always strings, so both forms are stored.
  const members = Object.entries(initial).flatMap(([name, value]) => [
    [name, value] as const,
    [canonical(name), value] as const,
  ]);
  const byKey = new Map(members);
  return (key) => byKey.get(key) ?? null;
}

/**
 * Builds a model with an initial state per partition. Partitions that `initial` does not name keep
 * the model's default.
 */
export function beginningBy<S>(
  make: (initial?: unknown) => Model<S>,
  initial: Readonly<Record<string, unknown>>,
): Model<S> {
  const initialOf = initialStateLookup(initial);
  return {
    ...make(),
    initial: (partition = null) =>
      make((partition === null ? null : initialOf(partition)) ?? undefined).initial(partition),
  };
}
