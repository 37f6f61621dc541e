/**
 * Suggests the name that somebody probably meant, and refuses unknown options with it. Web pages
 * load this too, so it imports nothing.
 */

/** A shorter word is a part of too many names. */
const MIN_PART_LENGTH = 4;

/** The least number of insertions, deletions and replacements that turn one word into the other. */
function distance(one: string, other: string): number {
  let row = [...Array(other.length + 1).keys()];
  for (let at = 0; at < one.length; at += 1) {
    const next = [at + 1];
    for (let n = 0; n < other.length; n += 1)
      next.push(Math.min(next[n]! + 1, row[n + 1]! + 1, row[n]! + Number(one[at] !== other[n])));
    row = next;
  }
  return row[other.length]!;
}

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

/** Has a key for each option of `Options`, so the compiler notices one that is missing. */
export type OptionNames<Options> = { readonly [Name in keyof Options]-?: true };

/**
 * Names the first option that is not a key of `known`, or returns null. An option that is null or
 * undefined is not looked at. `suggest` returns the sentence with a near name, or ''.
 */
export function describeUnknownOption(
  options: object,
  known: object,
  prefix = '',
  suggest = didYouMean,
): string | null {
  for (const name of Object.keys(options)) {
    if (Object.hasOwn(known, name) || (options as Record<string, unknown>)[name] == null) continue;
    const names = Object.keys(known);
    const hint =
      suggest(name, names) ||
      (names.length ? ` Use one of ${names.join(', ')}, or leave it out.` : ' Give no options.');
    return `${prefix}${name} is not an option.${hint}`;
  }
  return null;
}

/** Throws TypeError unless `options` is absent, or an object with only the options in `known`, whose `timeout` is a number. */
export function assertOptions(options: unknown, known: object, prefix = ''): void {
  if (options == null) return;
  // A signal has no keys of its own, so it would pass for empty options.
  const problem =
    typeof options !== 'object' || 'aborted' in options
      ? `${prefix.slice(0, -1) || 'options'} must be an object.`
      : describeUnknownOption(options, known, prefix);
  if (problem) throw new TypeError(problem);
  const { timeout } = options as { readonly timeout?: unknown };
  if (Number.isNaN(Number(timeout ?? 0)))
    throw new TypeError(`timeout: give milliseconds, such as 60000, not ${timeout}`);
}
