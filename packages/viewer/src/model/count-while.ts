/** Counts the leading items of a sorted list that satisfy `isWithin`, by binary search. */
export function countWhile<T>(items: readonly T[], isWithin: (item: T) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isWithin(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
