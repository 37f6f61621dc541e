/**
 * A search may take a credential as the input of a call. Files that must give back the same call
 * have `<secret:NAME>` in the credential's place.
 */
import { learnedCredentials } from './learn.ts';
import { jsonEscaped } from './spellings.ts';

const PLACEHOLDER = /<secret:([^<>]+)>/g;

/** A variable may hold several credentials, which are then `NAME`, `NAME#2` and so on. */
function credentialsByLabel(): Map<string, string> {
  const labelled = new Map<string, string>();
  const counts = new Map<string, number>();
  for (const [value, name] of new Map(learnedCredentials().map((one) => [one.value, one.name]))) {
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    labelled.set(count === 1 ? name : `${name}#${count}`, jsonEscaped(value));
  }
  return labelled;
}

export function withPlaceholders(text: string): string {
  return [...credentialsByLabel()]
    .sort(([, one], [, other]) => other.length - one.length)
    .reduce((all, [label, value]) => all.replaceAll(value, `<secret:${label}>`), text);
}

/** Puts the credentials back into JSON. Throws what `missing` returns for a name without a value. */
export function withCredentials(json: string, missing: (name: string) => Error): string {
  return json.replace(PLACEHOLDER, (_, label: string) => {
    const value = credentialsByLabel().get(label);
    if (value === undefined) throw missing(label.replace(/#\d+$/, ''));
    return value;
  });
}
