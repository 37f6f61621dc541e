/**
 * Well-known protocols in which published bugs can be switched on. Each bug comes with a schedule
 * (an explicit list of steps) that triggers it.
 */
import { abd, abdWithLostDisk } from './abd.ts';
import { fastPaxos } from './fast-paxos.ts';
import { kafka } from './kafka.ts';
import { raft, raftWithChanges } from './raft.ts';
import { twoPhaseCommit } from './two-phase-commit.ts';
import { zab } from './zab.ts';

export const FAMOUS = [
  raft,
  raftWithChanges,
  abd,
  abdWithLostDisk,
  zab,
  kafka,
  fastPaxos,
  twoPhaseCommit,
];
