/** The voters of a member at one moment, and their quorums. */
import { UserMistake } from '../../engine/stop-reason.ts';
import { shown } from '../../values/show.ts';
import type { LogVoters } from './description.ts';

type Counts = (name: string) => boolean;

export class Voters {
  /** One list of names, or several in a joint configuration. */
  readonly #groups: readonly (readonly string[])[];
  readonly #quorum: number | undefined;

  constructor(given: LogVoters, members: readonly string[], quorum?: number) {
    const items = [...given];
    const isJoint = typeof items[0] === 'object' && Symbol.iterator in Object(items[0]);
    this.#groups = isJoint ? items.map((group) => [...group]) : [items as string[]];
    this.#quorum = quorum;
    for (const group of this.#groups) {
      if (group.every((name) => members.includes(name))) continue;
      throw new UserMistake(
        `logRules got the voters ${shown(group, 100)}, but they must be names of members: ${members.join(', ')}`,
      );
    }
  }

  mayCommit(counts: Counts): boolean {
    return this.#each(counts, (size) => this.#quorum ?? majorityOf(size));
  }

  /** Those who elect must include one of every quorum that can commit. */
  mayElect(counts: Counts): boolean {
    const quorum = this.#quorum;
    return this.#each(counts, (size) =>
      quorum === undefined ? majorityOf(size) : size - quorum + 1,
    );
  }

  /** Equal for the same voters in any order. */
  toString(): string {
    const groups = this.#groups.filter(({ length }) => length > 0);
    const texts = groups.map((group) => `{${group.toSorted().join(', ')}}`);
    return texts.sort().join(' and ') || '{}';
  }

  #each(counts: Counts, needed: (size: number) => number): boolean {
    return this.#groups.every(
      (group) => group.length === 0 || group.filter(counts).length >= needed(group.length),
    );
  }
}

const majorityOf = (size: number): number => Math.floor(size / 2) + 1;
