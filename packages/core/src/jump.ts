/** Continues the log at a much later index and term, from a snapshot of the member's own state. */
import type { SnapshotMetadata } from './message.ts';
import { broadcastBeat, flushAppends } from './replication.ts';
import { becomeFollower } from './role.ts';
import { installSnapshot } from './snapshot.ts';
import type { RaftState } from './state.ts';

export function handleJump(raft: RaftState, snapshot: SnapshotMetadata): void {
  // Already done: a leader that jumped earlier has sent its snapshot.
  if (snapshot.lastIncludedIndex <= raft.commitIndex) return;

  const wasLeader = raft.role === 'leader';
  const isAlone = raft.peers.length === 0;
  if (wasLeader) {
    // Followers that learn of the commit jump by themselves, and need no snapshot.
    broadcastBeat(raft, 'heartbeat');
    flushAppends(raft);
  }

  const term = Math.max(raft.currentTerm, snapshot.lastIncludedTerm);
  becomeFollower(raft, term, 0, 'the log jumps ahead');
  raft.incoming = null;
  installSnapshot(raft, snapshot);
  if (wasLeader) raft.electionDeadline = raft.now + (isAlone ? 0 : raft.config.heartbeatInterval);
}
