/** Suggests the name that somebody probably meant. */
import { distance } from 'fastest-levenshtein';

/** A shorter word is a part of too many names. */
const MIN_PART_LENGTH = 4;

/**
 * Returns the known name that is nearest by edit distance, if it is near enough, or else the first
 * one that contains the word, as `everyEntries` does `entries`.
 */
export function nearest(written: string, known: readonly string[]): string | null {
  const word = written.toLowerCase();
  let best: string | null = null;
  let least = Math.max(1, Math.floor(word.length / 3)) + 1;
  for (const name of known) {
    // People leave out the folder of a scenario.
    const forms = [name, name.replace(/.*\//, '')];
    const edits = Math.min(...forms.map((form) => distance(word, form.toLowerCase())));
    if (edits < least) [best, least] = [name, edits];
  }
  if (best !== null || word.length < MIN_PART_LENGTH) return best;
  return known.find((name) => name.toLowerCase().includes(word)) ?? null;
}

/** Returns a sentence to append to an error's message, or '' if no name is near. */
export function didYouMean(written: string, known: readonly string[]): string {
  const name = nearest(written, known);
  return name === null ? '' : ` Did you mean ${name}?`;
}
