/**
 * Checks that a member serves no watches while it lags in applying committed entries. Such a watch
 * is stale, but has neither a gap nor a wrong event, so no other rule would notice.
 */

import type { AppendEntries, Index, Message, Term } from '../../../../packages/core/src/index.ts';
import type { MemberConnections } from '../../clients/connection.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';

/** Checks one member from its start until it stops. All times are in ms on that member's clock. */
export class WatchAge {
  readonly #member: SimMember;
  /**
   * The commit indexes that the leader has reported but this member has not applied, oldest first.
   */
  #commits: { readonly index: Index; readonly at: number }[] = [];
  #term: Term = 0;
  #heardAt = 0;

  constructor(member: SimMember) {
    this.#member = member;
  }

  onStep(message: Message): void {
    // Start measuring the member's lag afresh, since a large entry may take any time to arrive.
    if (message.type === 'Arriving') this.#commits = [];
    else if (message.type === 'Receive' && message.rpc.type === 'AppendEntries')
      this.#onAppend(message.at, message.rpc);
  }

  #onAppend(at: number, { term, leaderCommit }: AppendEntries): void {
    const { raft, settings } = this.#member;
    if (term !== raft!.currentTerm) return;
    // A member that was paused or cut off gets the time to catch up.
    if (at - this.#heardAt > settings.electionTimeoutMax) this.#commits = [];
    if (term !== this.#term)
      this.#commits = this.#commits.filter(({ index }) => index <= leaderCommit);
    this.#term = term;
    this.#heardAt = at;
    if (leaderCommit > (this.#commits.at(-1)?.index ?? 0))
      this.#commits.push({ index: leaderCommit, at });
  }

  check(connections: MemberConnections): void {
    const commits = this.#commits;
    const member = this.#member;
    while (commits.length > 0 && commits[0]!.index <= member.replica!.appliedIndex) commits.shift();
    if (commits.length === 0 || member.raft!.currentTerm !== this.#term) return;

    const { index, at } = commits[0]!;
    const age = this.#heardAt - at;
    if (age <= BOUNDS.watchTimeouts * member.settings.electionTimeoutMax) return;
    if (!connections.hasWatches()) return;
    throw violated(
      'S23.watch-age',
      msg`${member} serves a watch, but has not applied index ${ref.index(index)}, which it has known for ${age} ms to be committed`,
    );
  }
}
