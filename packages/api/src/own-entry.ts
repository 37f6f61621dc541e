/**
 * Looks up a name from a client in a table, and ignores inherited properties such as `toString` and
 * `__proto__`.
 */
export function ownEntry<T>(table: Readonly<Record<string, T>>, name: string): T | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}
