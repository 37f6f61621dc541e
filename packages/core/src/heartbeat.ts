/**
 * A leader's heartbeats (section 5.2), and CheckQuorum (dissertation 6.2): a leader that has not
 * heard from a majority for an election timeout steps down, so that stickiness does not keep its
 * term alive.
 */

import { checkOverload } from './overload.ts';
import { considerPreferredLeader } from './preference.ts';
import { beginRound, confirmRounds } from './read.ts';
import { broadcastBeat } from './replication.ts';
import { becomeFollower } from './role.ts';
import type { RaftState } from './state.ts';
import { quorumOf } from './tracker.ts';
import { offerWhileUnfit, onLastingOverload } from './transfer.ts';

/**
 * F2 RS.L.1: heartbeats during idle periods prevent election timeouts. First checks whether this
 * leader still has a quorum, and whether its links are overloaded.
 */
export function onHeartbeatTimeout(raft: RaftState): void {
  if (raft.config.checkQuorum && hasLostQuorum(raft)) {
    becomeFollower(raft, raft.currentTerm, 0, 'a majority fell silent');
    return;
  }
  if (checkOverload(raft)) onLastingOverload(raft);
  if (raft.role !== 'leader') return;
  raft.heartbeatDeadline = raft.now + raft.config.heartbeatInterval;
  beginRound(raft);
  broadcastBeat(raft, 'heartbeat');
  confirmRounds(raft);
  if (raft.isStateFit) considerPreferredLeader(raft);
  else offerWhileUnfit(raft);
}

function hasLostQuorum(raft: RaftState): boolean {
  return quorumOf(raft, 'lastContact') <= raft.now - raft.config.electionTimeoutMax;
}
