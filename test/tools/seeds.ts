/**
 * Seeds for a test that expects a failure or a rare case. Any change of timing gives a seed another
 * run, so such a test tries its own seeds first, and then a bounded range.
 */

type Pinned = string | number | readonly (string | number)[];

const FURTHER_SEEDS = 40;

/** Returns the pinned seeds, and then the other seeds from 1 to `upTo`. */
export function seedsToTry(pinned: Pinned, upTo: number = FURTHER_SEEDS): string[] {
  const range = Array.from({ length: upTo }, (_, n) => n + 1);
  return [...new Set([pinned, range].flat().map(String))];
}

/** A test whose pinned seeds have gone stale still passes, but searches again in every run. */
export function noteSeed(what: string, pinned: Pinned, found: string | number): void {
  if ([pinned].flat().map(String).includes(String(found))) return;
  console.info(`Stale seed ${pinned}: pin ${found} instead, for ${what}`);
}

/**
 * Returns what `attempt` gives for the first seed that reaches `what`. For any other seed it must
 * return false, null or undefined. An error ends the search, so a real failure is never retried.
 */
export function withSomeSeed<T>(
  what: string,
  pinned: Pinned,
  attempt: (seed: string) => T | false | null | undefined,
  upTo: number = FURTHER_SEEDS,
): T {
  for (const seed of seedsToTry(pinned, upTo)) {
    const found = attempt(seed);
    if (found === false || found === null || found === undefined) continue;
    noteSeed(what, pinned, seed);
    return found;
  }
  throw new Error(
    `Neither seed ${pinned} nor the seeds 1 to ${upTo} reach this case: ${what}. Change the scenario so that it does.`,
  );
}
