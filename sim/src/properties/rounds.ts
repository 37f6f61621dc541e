/**
 * Tracks the heartbeat rounds of each leader, and the reads that wait for one. A read without a
 * lease needs a quorum's answers to a round that began after the read arrived. Older answers do not
 * prove that no other member led by then.
 */
import type { MemberId, Term } from '../../../packages/core/src/index.ts';
import type { Holds } from './quorum.ts';

/** The id of a leader's own read, or `member:id` for one that a follower has passed on. */
export type ReadKey = number | string;

/** One leader in one term. */
interface Leadership {
  readonly term: Term;
  /** The latest round, and the step in which it began. */
  round: number;
  began: number;
  /** The step in which it was first seen to lead. */
  readonly first: number;
  /** By member: the highest round that it answered. */
  readonly answered: number[];
  /** By read: the first round that can confirm it. */
  readonly reads: Map<ReadKey, number>;
  /** Reads without an answer, with the number of their copies. */
  readonly open: Map<ReadKey, number>;
  /** The open reads that arrived after the first commit of the term, oldest first. */
  readonly ready: Set<ReadKey>;
  /** True once it has sent TimeoutNow, which overrides all promises. */
  hasHandedOver: boolean;
}

export class Rounds {
  readonly #leaderships: (Leadership | undefined)[] = [];
  #step = 0;

  endStep(): void {
    this.#step += 1;
  }

  sent(leader: MemberId, term: Term, round: number): void {
    const leadership = this.#leadership(leader, term);
    if (round <= leadership.round) return;
    leadership.round = round;
    leadership.began = this.#step;
  }

  /** Records an answer. Returns false if the member had answered this round before. */
  answered(leader: MemberId, term: Term, by: MemberId, round: number): boolean {
    const { answered } = this.#leadership(leader, term);
    if (round <= (answered[by] ?? 0)) return false;
    answered[by] = round;
    return true;
  }

  handedOver(leader: MemberId, term: Term): void {
    this.#leadership(leader, term).hasHandedOver = true;
  }

  hasHandedOver(leader: MemberId, term: Term): boolean {
    return this.#leadership(leader, term).hasHandedOver;
  }

  /** Whether a round other than the first began in this step, while no read waits. */
  beginsIdly(leader: MemberId, term: Term): boolean {
    const { began, first, open } = this.#leadership(leader, term);
    return began === this.#step && first !== began && open.size === 0;
  }

  /** Whether the only read that waits has begun no round in this step. */
  waitsIdly(leader: MemberId, term: Term, read: ReadKey): boolean {
    const { began, open, ready } = this.#leadership(leader, term);
    return began !== this.#step && open.size === 1 && open.get(read) === 1 && ready.has(read);
  }

  /** The oldest read that waits for nothing but a round. */
  oldest(leader: MemberId, term: Term): ReadKey | undefined {
    return this.#leadership(leader, term).ready.values().next().value;
  }

  ended(leader: MemberId, term: Term, read: ReadKey): void {
    const { open, ready } = this.#leadership(leader, term);
    const copies = open.get(read) ?? 0;
    if (copies > 1) open.set(read, copies - 1);
    else open.delete(read);
    ready.delete(read);
  }

  /**
   * Records a read, after the messages of its step, since it may have begun a round. A repeated
   * request counts from its first copy.
   */
  asked(leader: MemberId, term: Term, read: ReadKey, hasCommitted: boolean): void {
    const { round, began, reads, open, ready } = this.#leadership(leader, term);
    open.set(read, (open.get(read) ?? 0) + 1);
    if (reads.has(read)) return;
    reads.set(read, began === this.#step ? round : round + 1);
    if (hasCommitted) ready.add(read);
  }

  /**
   * Returns a test for the members that confirmed the leader since the read arrived, or null for an
   * unknown read.
   */
  confirming(leader: MemberId, term: Term, read: ReadKey): Holds | null {
    const { answered, reads } = this.#leadership(leader, term);
    const first = reads.get(read);
    if (first === undefined) return null;
    return (id) => id === leader || (answered[id] ?? 0) >= first;
  }

  #leadership(leader: MemberId, term: Term): Leadership {
    const known = this.#leaderships[leader];
    if (known?.term === term) return known;
    const leadership: Leadership = {
      term,
      round: 0,
      began: -1,
      first: this.#step,
      answered: [],
      hasHandedOver: false,
      reads: new Map(),
      open: new Map(),
      ready: new Set(),
    };
    this.#leaderships[leader] = leadership;
    return leadership;
  }
}
