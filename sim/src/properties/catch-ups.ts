/**
 * Counts the different snapshots that a leader sends one follower (S25.catch-up). A leader that
 * keeps its log on disk needs to send only one. If each snapshot is outdated before it arrives, no
 * data is ever repeated, and still the follower never catches up.
 */

import {
  type AppendEntriesReply,
  entrySize,
  type InstallSnapshot,
  type MemberId,
} from '../../../packages/core/src/index.ts';
import { BOUNDS } from '../violations/bounds.ts';
import { msg, ref } from '../violations/text.ts';
import { violated } from '../violations/violation.ts';
import type { Ledger } from './ledger.ts';
import type { CoreStep } from './rule.ts';

/** A leader need not keep a snapshot for a follower that stores none of it for this long. */
const STUCK_TIMEOUTS = 5;

interface CatchUp {
  readonly term: number;
  readonly snapshots: Set<string>;
  /** When the follower last answered, on the leader's clock. */
  heardAt: number;
  /** How much of its snapshot the follower has stored, and when that last changed. */
  offset: number;
  movedAt: number;
}

export class CatchUps {
  readonly #ledger: Ledger;
  readonly #byFollower: (CatchUp | undefined)[] = [];

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  forget(follower: MemberId): void {
    this.#byFollower[follower] = undefined;
  }

  /** The count begins again once the follower has all committed entries. */
  onAnswer(step: CoreStep, { from, success, matchIndex }: AppendEntriesReply): void {
    const catchUp = this.#current(step, from);
    if (catchUp === undefined) return;
    const { at } = step.message;
    const follower = step.raft.status().followers.find(({ id }) => id === from);
    const offset = follower?.state === 'snapshot' ? follower.snapshotOffset : -1;
    if (offset === -1 || offset !== catchUp.offset) catchUp.movedAt = at;
    catchUp.offset = offset;
    catchUp.heardAt = at;
    const isStuck = at - catchUp.movedAt > STUCK_TIMEOUTS * this.#ledger.config.electionTimeoutMax;
    if (isStuck || (success && matchIndex >= step.raft.commitIndex)) this.forget(from);
  }

  onFirstChunk(step: CoreStep, { to, term, snapshot }: InstallSnapshot): void {
    if (snapshot.size === 0) return;
    const heardAt = step.message.at;
    const first = { term, snapshots: new Set<string>(), heardAt, offset: -1, movedAt: heardAt };
    const catchUp = this.#current(step, to) ?? first;
    this.#byFollower[to] = catchUp;
    const { size } = catchUp.snapshots.add(snapshot.id);
    if (size <= BOUNDS.workFactor || step.member.diskFaults !== 'none' || !this.#fitsOnDisk())
      return;
    throw violated(
      'S25.catch-up',
      msg`${step.shadow} has begun to send ${ref.member(to)} ${size} different snapshots in a row, although it could have kept the log entries after the first snapshot, and sent those`,
    );
  }

  /** A leader need not keep entries for a follower that was silent. */
  #current({ term, message }: CoreStep, follower: MemberId): CatchUp | undefined {
    const catchUp = this.#byFollower[follower];
    if (catchUp?.term !== term) return undefined;
    return message.at - catchUp.heardAt < this.#ledger.config.electionTimeoutMax
      ? catchUp
      : undefined;
  }

  #fitsOnDisk(): boolean {
    const { canonical, world } = this.#ledger;
    const bytes = canonical.reduce((sum, one) => sum + (one ? entrySize(one.entry) : 0), 0);
    return bytes <= world.plan.snapshot.storedBytes;
  }
}
