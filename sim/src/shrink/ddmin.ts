/**
 * Delta debugging (Zeller and Hildebrandt, 2002): finds a small sublist that still fails. It
 * removes chunks, from halves down to single items, until no single item can go. The result is
 * 1-minimal, unless `fails` returns false because its budget is spent.
 */

/** `items` must fail. `fails` is called only with sublists. */
export function ddmin<T>(
  items: readonly T[],
  fails: (kept: readonly T[]) => boolean,
): readonly T[] {
  if (items.length === 0 || fails([])) return [];
  let kept = items;
  let chunk = Math.ceil(kept.length / 2);
  for (;;) {
    const before = kept.length;
    // Start at the end, since later items depend on earlier ones, and seldom the reverse.
    for (let end = kept.length; end > 0; end -= chunk) {
      const start = Math.max(0, end - chunk);
      const without = [...kept.slice(0, start), ...kept.slice(end)];
      if (without.length > 0 && fails(without)) kept = without;
    }
    if (chunk > 1) chunk = Math.ceil(chunk / 2);
    else if (kept.length === before) return kept;
  }
}
