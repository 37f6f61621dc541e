/** Runs `each` over the list, `lanes` at a time; the results in the order of the list. */
export async function inLanes<T, R>(
  list: readonly T[],
  lanes: number,
  each: (one: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < list.length) {
      const at = next++;
      results[at] = await each(list[at] as T);
    }
  };
  await Promise.all(Array.from({ length: lanes }, lane));
  return results;
}
