/** Maps the list with at most `limit` calls in flight. The results keep the order of the list. */
export async function mapConcurrently<T, R>(
  list: readonly T[],
  limit: number,
  each: (one: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < list.length) {
      const at = next++;
      results[at] = await each(list[at] as T);
    }
  };
  await Promise.all(Array.from({ length: limit }, worker));
  return results;
}
