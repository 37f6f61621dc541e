/**
 * A search may take a credential as the input of a call. Files that must give back the same call
 * have `<secret:NAME>` in the credential's place.
 */
import { learnedCredentials } from './learn.ts';
import { jsonEscaped } from './spellings.ts';

const PLACEHOLDER = /<secret:([^<>]+)>/g;

export function withPlaceholders(text: string): string {
  return learnedCredentials()
    .sort((a, b) => b.value.length - a.value.length)
    .reduce((all, { name, value }) => all.replaceAll(jsonEscaped(value), `<secret:${name}>`), text);
}

/** Puts the credentials back into JSON. Throws what `missing` returns for a name without a value. */
export function withCredentials(json: string, missing: (name: string) => Error): string {
  return json.replace(PLACEHOLDER, (_, name: string) => {
    const credential = learnedCredentials().find((one) => one.name === name);
    if (credential === undefined) throw missing(name);
    return jsonEscaped(credential.value);
  });
}
