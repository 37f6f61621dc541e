/**
 * Brings cluster time up to date for a query that reads it. Only entries advance it, so in an idle
 * cluster it stands still. The leader's estimate would not do: the next leader's may be lower, and
 * the timers that are due by then have not run.
 */
import type { Tables } from '../evaluation/tables.ts';
import { proposeTick } from '../evaluation/tick.ts';
import type { Member } from '../member.ts';
import type { OpenRead } from './reads.ts';

/** How old the time of a query may be, in ms. It bounds the entries that reads cause. */
const MAX_AGE = 100;

export class QueryTime {
  readonly #member: Member;
  readonly #tables: Tables | null;
  /** The id of the proposed tick, and the reads that wait for it. */
  #id = 0;
  #waiting: OpenRead[] = [];

  constructor(member: Member, tables: Tables | null) {
    this.#tables = tables;
    this.#member = member;
  }

  /** Returns true if the read must wait for a tick, and be served again. */
  defers(read: OpenRead): boolean {
    const member = this.#member;
    const { state, now: at } = member;
    const time = state.time.stamp(at);
    if (read.mode === 'stale' || read.hasTicked) return false;
    if (time - state.time.now <= MAX_AGE && !this.#tables?.isDateOld(MAX_AGE)) return false;
    if (!member.isLeader && !member.config.forwardProposals) return false;

    read.hasTicked = true;
    if (this.#waiting.push(read) > 1) return true;
    this.#id = proposeTick(member, at);
    return true;
  }

  /** Ends a proposal. Returns the reads that waited for it, or null if it was another. */
  ended(id: number): readonly OpenRead[] | null {
    return id === this.#id ? this.#waiting.splice(0) : null;
  }
}
