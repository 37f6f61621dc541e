/**
 * Looks a name up in the `exports` or `imports` of a package.json, by the rules of Node. The package
 * resolve.exports is not used: it chooses other patterns than Node (its issues 29 and 41), and gives
 * up at a nested condition that has no target (35).
 */

/** Null if the map excludes the name, and undefined if no condition applies. */
type Targets = readonly string[] | null | undefined;

/** Returns the map of subpaths for `exports`, which may be short for its entry `.`. */
export function subpathMap(exports: unknown): unknown {
  const isMap = typeof exports === 'object' && Object.keys(exports ?? {})[0]?.startsWith('.');
  return isMap ? exports : { '.': exports };
}

/** Returns the target of a name, and then its fallbacks. The list is empty if there is none. */
export function findTargets(map: unknown, name: string, conditions: readonly string[]): string[] {
  const entries = Object(map) as Readonly<Record<string, unknown>>;
  if (Object.hasOwn(entries, name)) return [...(select(entries[name], conditions) ?? [])];

  // The longest text before the star wins, and then the longest text after it.
  const [best] = Object.keys(entries)
    .filter((key) => starText(key, name) !== '')
    .sort((one, other) => other.indexOf('*') - one.indexOf('*') || other.length - one.length);
  if (best === undefined) return [];
  const targets = select(entries[best], conditions) ?? [];
  return targets.map((target) => target.split('*').join(starText(best, name)));
}

/** Returns the part of a name that the star of a pattern stands for, or '' if they do not match. */
function starText(pattern: string, name: string): string {
  const [before = '', after, ...more] = pattern.split('*');
  if (after === undefined || more.length > 0) return '';
  const isMatch = name.startsWith(before) && name.endsWith(after);
  return isMatch ? name.slice(before.length, name.length - after.length) : '';
}

function select(value: unknown, conditions: readonly string[]): Targets {
  if (typeof value === 'string') return [value];
  if (typeof value !== 'object' || value === null) return null;
  if (Array.isArray(value)) {
    const all = value.map((one) => select(one, conditions));
    const targets = all.flatMap((one) => one ?? []);
    if (targets.length > 0) return targets;
    return all.length === 0 || all.includes(null) ? null : undefined;
  }
  for (const [condition, inner] of Object.entries(value)) {
    const targets = conditions.includes(condition) ? select(inner, conditions) : undefined;
    if (targets !== undefined) return targets;
  }
  return undefined;
}
