/**
 * Facts about the past that the rules need and that no member's state contains: the leader of each
 * term, and the entries that were committed first, with their terms. They are part of a state's
 * identity, since they may decide whether a later step breaks a rule. So they are dropped as soon
 * as no future step can need them (see `settle`), which makes no difference to the result.
 */
import type { MemberId, Term } from '../../../packages/core/src/index.ts';
import { type Hashes, hashesOf } from './hash.ts';
import type { LogNode, Logs } from './logs.ts';
import { type Renaming, rename } from './renaming.ts';

export interface History {
  readonly number: number;
  /** The leader of each term, or 0 if there was none or it no longer matters. */
  readonly leaders: readonly MemberId[];
  /** The longest committed log. */
  readonly committed: LogNode;
  /**
   * By index: the term of the leader that committed it first, or 0 if that is before every future
   * election.
   */
  readonly commitTerms: readonly Term[];
  readonly hashes: Hashes;
  /** Cached results of `settle`, by its term. */
  readonly settled: (History | undefined)[];
}

export class Histories {
  readonly all: History[] = [];
  readonly first: History;
  readonly #renamings: readonly Renaming[];
  readonly #known = new Map<string, History>();

  constructor(renamings: readonly Renaming[], logs: Logs) {
    this.#renamings = renamings;
    this.first = this.#of([], logs.empty, []);
  }

  lead(history: History, term: Term, leader: MemberId): History {
    const leaders = history.leaders.slice();
    while (leaders.length <= term) leaders.push(0);
    leaders[term] = leader;
    return this.#of(leaders, history.committed, history.commitTerms);
  }

  commit(history: History, committed: LogNode, term: Term): History {
    const commitTerms = history.commitTerms.slice();
    while (commitTerms.length <= committed.index) commitTerms.push(term);
    commitTerms[0] = 0;
    return this.#of(history.leaders, committed, commitTerms);
  }

  /**
   * Drops facts about terms before `term`, in which all elections are over: no leader can conflict
   * with theirs, and every future leader must have the entries that they committed.
   */
  settle(history: History, term: Term): History {
    const known = history.settled[term];
    if (known !== undefined) return known;
    const leaders = history.leaders.map((leader, led) => (led < term ? 0 : leader));
    while (leaders.at(-1) === 0) leaders.pop();
    const commitTerms = history.commitTerms.map((at) => (at < term ? 0 : at));
    const settled = this.#of(leaders, history.committed, commitTerms);
    history.settled[term] = settled;
    return settled;
  }

  #of(leaders: readonly MemberId[], committed: LogNode, commitTerms: readonly Term[]): History {
    const key = `${leaders.join()} ${committed.number} ${commitTerms.join()}`;
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    const hashes = hashesOf(this.#renamings.length, 5, (position) => [
      ...leaders.map((id) => rename(this.#renamings[position]!, id)),
      -1,
      committed.hashes[2 * position]!,
      committed.hashes[2 * position + 1]!,
      ...commitTerms,
    ]);
    const number = this.all.length;
    const history: History = { number, leaders, committed, commitTerms, hashes, settled: [] };
    this.all.push(history);
    this.#known.set(key, history);
    return history;
  }
}
