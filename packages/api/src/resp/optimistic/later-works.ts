/**
 * Scripts that wait for the same keys would each need a round of consensus. So several of them share
 * one transaction, the *commit* (commit.ts). A *work* is one client's script or group of commands
 * (work.ts), and a *run* is one attempt to execute it on the keys that have been read so far.
 *
 * This class runs the works that follow the first one of a commit, at the same cluster time. It stops
 * at a work that needs a commit of its own: one that lists keys, keeps needing further keys, or
 * exceeds a limit. It also stops when the runs have blocked the member for a while.
 */
import { asFailure, type Reply } from '../codec/reply.ts';
import type { Commit, Run } from './commit.ts';
import type { MemberReads } from './member-reads.ts';
import { TransactionState } from './state.ts';
import type { Work } from './work.ts';

/** No further work begins once the runs of a commit have taken this many ms. */
const MAX_MS = 30;
/** A work gets this many runs to find its keys. */
const MAX_RUNS = 3;
/** The most keys that are read at a time. */
const MAX_KEYS = 1000;
/** For each work that the commit has, the keys of this many more are read ahead. */
const READ_AHEAD = 7;

export class LaterWorks {
  readonly #reads: MemberReads;
  readonly #time: number;
  #msLeft: number;

  constructor(reads: MemberReads, first: Run) {
    this.#reads = reads;
    this.#time = first.state.time;
    this.#msLeft = MAX_MS - first.duration;
  }

  /** `mayUse` tells whether the keys with these ids are free. */
  async addTo(
    commit: Commit,
    works: readonly Work[],
    mayUse: (ids: readonly string[]) => boolean,
  ): Promise<void> {
    let readUntil = 0;
    for (const [at, work] of works.entries()) {
      if (commit.isFull || this.#msLeft <= 0) return;
      if (at === readUntil) {
        readUntil += READ_AHEAD * (at + 1);
        const keys = works.slice(at, readUntil).flatMap((next) => next.keys);
        // If their values are too large together, each work reads its own.
        await this.#reads.readKeys(keys.slice(0, MAX_KEYS)).catch(asFailure);
      }
      // A work that throws does so again in its own turn, to its own client.
      const run = await this.#run(work).catch(() => null);
      if (run === null || !mayUse(run.state.keyIds) || !commit.add(run)) return;
    }
  }

  async #run(work: Work): Promise<Run | null> {
    const timeReplies: Reply[] = [];
    let { keys } = work;
    for (let runs = 0; runs < MAX_RUNS && keys.length <= MAX_KEYS && this.#msLeft > 0; runs += 1) {
      await this.#reads.readKeys(keys);
      const began = performance.now();
      const isLate = (): boolean => performance.now() >= began + MAX_MS;
      const options = { time: this.#time, timeReplies, mayGuess: true, isLate };
      const state = new TransactionState(this.#reads, work.keys, options);
      const reply = work.run(state);
      const duration = performance.now() - began;
      this.#msLeft -= duration;

      const { missing } = state;
      // A listing would lack the keys that the earlier works have written.
      if (state.namespaceReads.guards().length > 0) return null;
      if (state.isTimeAsked && !this.#reads.isRefreshed) return null;
      if (missing === null) return reply === undefined ? null : { state, reply, duration };
      if (missing.queries.length > 0) return null;
      keys = missing.keys;
    }
    return null;
  }
}
