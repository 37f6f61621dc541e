/**
 * Remembers a member's lease promises across restarts with different settings. An empty file
 * `promised-<ms>` in the data directory says how long this member may have promised its leader not
 * to vote for others. The name holds all the information, so the file is never incomplete.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import type { RaftConfig } from '../../../core/src/index.ts';
import type { RecoveredMember } from '../../../replica/src/index.ts';
import { DurableFiles } from '../../../store/src/level/index.ts';
import type { Cancel, HostClock } from '../runtime/clock.ts';

const NAME = /^promised-(\d+)$/;

export class LeasePromise {
  /** The given configuration, without leases if the promise could not be recorded. */
  readonly raft: RaftConfig;
  /** The longest promise of earlier starts in ms, or undefined if there is no record. */
  readonly #earlier: number | undefined;
  readonly #directory: string;
  readonly #files = new DurableFiles();
  #cancel: Cancel = () => {};

  /** Reads the promises of earlier starts, and records this start's before any message is sent. */
  constructor(directory: string, raft: RaftConfig, clock: HostClock) {
    this.#directory = directory;
    const own = raft.leaseReads ? raft.electionTimeoutMin : 0;
    try {
      const known = promisesIn(directory);
      if (own > 0 && !known.includes(own)) this.#record(own);
      this.raft = raft;
      this.#earlier = known.length === 0 ? undefined : Math.max(...known);
      const others = known.filter((ms) => ms !== own);
      // Old promises bind this member for the longest of them from now on.
      if (others.length > 0) {
        this.#cancel = clock.after(Math.max(...others), () => this.#forget(others));
      }
    } catch {
      this.raft = { ...raft, leaseReads: false };
      this.#earlier = raft.electionTimeoutMax;
    }
  }

  recall(recovered: RecoveredMember): RecoveredMember {
    if (this.#earlier === undefined) return recovered;
    return { ...recovered, core: { ...recovered.core, promised: this.#earlier } };
  }

  /** Cancels the removal of old files, which the next start takes care of. */
  stop(): void {
    this.#cancel();
  }

  #record(ms: number): void {
    this.#files.write(this.#fileOf(ms), new Uint8Array(0));
    this.#files.syncDirectory(this.#directory);
  }

  /** A file that is not deleted only makes the next start wait longer than necessary. */
  #forget(promises: readonly number[]): void {
    try {
      for (const ms of promises) this.#files.remove(this.#fileOf(ms));
    } catch {}
  }

  #fileOf(ms: number): string {
    return path.join(this.#directory, `promised-${ms}`);
  }
}

function promisesIn(directory: string): number[] {
  return readdirSync(directory).flatMap((name) => NAME.exec(name)?.slice(1).map(Number) ?? []);
}
