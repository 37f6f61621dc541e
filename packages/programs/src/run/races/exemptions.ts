/** Applies `races.allow` and `races.ignore`, and finds their entries that match nothing. */
import type { RacesOptions } from '../../define.ts';
import type { IsAllowed } from './judge.ts';
import { type Race, raceName } from './trial.ts';

export const CAUSES = ['crash', 'no answer', 'server error', 'both succeed'];

/** A pattern also matches the columns and fields of what it names. `star` is what `*` matches. */
function matches(pattern: string, path: string, star = '.*'): boolean {
  const parts = pattern.split('*').map((part) => RegExp.escape(part));
  return new RegExp(`^${parts.join(star)}($|[.[])`, 's').test(path);
}

/**
 * Applies the entries of the form `NAME: SUBJECT` to a race. Data that may differ for a step may
 * also differ in the pairs with that step. A `*` is literal here, as in the pattern of a key.
 */
export function allowedBy(entries: readonly string[], race: Pick<Race, 'steps'>): IsAllowed {
  const names = [raceName(race), ...race.steps.map(({ name }) => name)];
  const ofCauses = names[1] === names[2] ? names : [names[0]];
  return (subject) =>
    (CAUSES.includes(subject) ? ofCauses : names).some((name) =>
      entries.some(
        (entry) =>
          entry.startsWith(`${name}: `) && matches(entry.slice(name!.length + 2), subject, '\\*'),
      ),
    );
}

export class Exemptions {
  readonly allow: readonly string[];
  readonly #ignore: readonly string[];
  /** Remembers for each path that has changed whether it is ignored. */
  readonly #paths = new Map<string, boolean>();

  constructor({ allow = [], ignore = [] }: RacesOptions) {
    this.allow = allow;
    this.#ignore = ignore;
  }

  readonly isIgnored = (path: string): boolean => {
    const isIgnored = this.#paths.get(path) ?? this.#ignore.some((one) => matches(one, path));
    this.#paths.set(path, isIgnored);
    return isIgnored;
  };

  /** `names` holds the names of all steps and pairs. */
  unusedEntries(names: readonly string[]): string[] {
    const paths = [...this.#paths.keys()];
    return [
      ...this.allow
        .filter((entry) => !names.some((name) => entry === name || entry.startsWith(`${name}: `)))
        .map((entry) => `races.allow names "${entry}", which is not a step of the client`),
      ...this.#ignore
        .filter((entry) => !paths.some((path) => matches(entry, path)))
        .map((entry) => `races.ignore names "${entry}", which matches nothing that was compared`),
    ];
  }
}
