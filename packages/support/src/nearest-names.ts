/**
 * Suggests names that the user may have meant: those that share the most letter pairs with the
 * given one, or contain it. Unlike the edit distance that scenario files use for typos, this also
 * matches a part of a long name, such as `entries` for `everyEntries`.
 */

const MAX_SUGGESTIONS = 5;
/** Less similar suggestions would confuse more than help. */
const MIN_SIMILARITY = 0.5;

function pairsOf(text: string): Set<string> {
  const letters = text.toLowerCase();
  const pairs = new Set<string>();
  for (let at = 0; at + 1 < letters.length; at += 1) pairs.add(letters.slice(at, at + 2));
  return pairs;
}

/** Dice's coefficient of the letter pairs: 1 for equal texts, 0 if they share none. */
function similarity(left: string, right: string): number {
  const [a, b] = [pairsOf(left), pairsOf(right)];
  if (a.size + b.size === 0) return 0;
  let shared = 0;
  for (const pair of a) if (b.has(pair)) shared += 1;
  return (2 * shared) / (a.size + b.size);
}

const lastPart = (name: string): string => name.slice(name.lastIndexOf('/') + 1);

/** At most five names, the most similar first; empty if none is similar. */
export function nearestNames(written: string, known: readonly string[]): string[] {
  const word = lastPart(written);
  const rated = known
    .map((name) => ({
      name,
      rate: Math.max(
        similarity(written, name),
        similarity(word, lastPart(name)),
        word !== '' && name.includes(word) ? MIN_SIMILARITY : 0,
      ),
    }))
    .filter(({ rate }) => rate >= MIN_SIMILARITY)
    .sort((a, b) => b.rate - a.rate);
  return rated.slice(0, MAX_SUGGESTIONS).map(({ name }) => name);
}

export function didYouMean(written: string, known: readonly string[]): string {
  const [nearest] = nearestNames(written, known);
  return nearest === undefined ? '' : ` Did you mean ${nearest}?`;
}
