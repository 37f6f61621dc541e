/**
 * Lists the temporary states that a member can see by itself (contract/temporary-states.ts). It
 * leaves out those that may last, and those that another problem reports: a bootstrap, an
 * election, a full disk, stalled commits, a wrong state and the archive.
 */
import { memberOf } from '../../core/src/index.ts';
import type { Components } from './components.ts';
import type { HeldState } from './contract/temporary-states.ts';
import { RETAIN_ELECTION_TIMEOUTS } from './snapshots/sender.ts';

/** `slowTransferAt` is the last time that a part of a large message arrived. */
export function* heldStates(components: Components, slowTransferAt: number): Generator<HeldState> {
  const { member, snapshots, tasks, lag, clients, tables } = components;
  const { id, raft, state } = member;
  const { disk } = state;
  if (tasks.writes.dueAt < Infinity || disk?.isRefused || state.isWrong) return;

  const bytes = snapshots.progress;
  if (snapshots.taker.isTaking)
    yield { name: 'taking a snapshot', member: id, progress: `${snapshots.base?.id} ${bytes}` };
  if (snapshots.loader.reading !== null)
    yield { name: 'loading a snapshot', member: id, progress: bytes };
  if (snapshots.isReady) {
    // A scan of very many rows holds up everything else, but it does make progress.
    const scanned = disk?.rows.scanProgress ?? 0;
    if (state.index < raft.deliveredIndex)
      yield { name: 'unapplied entries', member: id, progress: `${state.index} ${scanned}` };
    if (disk?.isOverdue(member.now))
      yield { name: 'unsaved rows', member: id, progress: `${disk.batches} ${scanned}` };
    const { oldestRead, oldestCapture } = clients.queries;
    if (oldestRead < Infinity)
      yield { name: 'waiting read', member: id, progress: `${oldestRead} ${scanned}` };
    if (oldestCapture < Infinity)
      yield { name: 'backup', member: id, progress: `${oldestCapture} ${scanned}` };
  }

  // A follower that is behind may be waiting for a snapshot, which only its leader can tell.
  const { repairUntil, commitIndex, leader } = raft;
  const hasAll = commitIndex >= Math.max(repairUntil, lag.leaderCommitIndex);
  if (member.isLeader) yield* statesOfLeader(components, slowTransferAt);
  else if (repairUntil > 0 && hasAll && leader !== 0) yield { name: 'repair', member: id };

  // This comes last, since it reads rows, and throws if they are damaged.
  const migrated = tables?.migrationProgress ?? null;
  if (migrated !== null) yield { name: 'migration', member: id, progress: migrated };
}

function* statesOfLeader(
  { member, snapshots }: Components,
  slowTransferAt: number,
): Generator<HeldState> {
  const { raft, config } = member;
  const { configuration, commitIndex } = raft;
  const isSettled = commitIndex >= raft.configurationIndex;
  if (isSettled && configuration.outgoing !== null && configuration.autoLeave)
    yield { name: 'joint configuration', member: member.id };

  // A follower that cannot store its entries answers only now and then.
  const patience = RETAIN_ELECTION_TIMEOUTS * config.electionTimeoutMax;
  const mayPromote = config.autoPromote && isSettled && configuration.outgoing === null;
  for (const { id, state, silentFor, matchIndex, lastIndex } of raft.status().followers) {
    const entry = memberOf(configuration, id);
    if (entry === undefined || silentFor >= patience) continue;
    const isBehind = matchIndex < commitIndex;
    if (state === 'snapshot') {
      const progress = snapshots.sender.progressOf(id);
      if (progress !== null)
        yield { name: 'sending a snapshot', member: id, progress: `${progress} ${slowTransferAt}` };
    } else if (entry.role === 'learner') {
      // A learner that is behind may be loading a snapshot, or be too slow for the load.
      if (mayPromote && !entry.demoted && !isBehind) yield { name: 'promotion', member: id };
    } else if (isBehind && lastIndex < raft.log.lastIndex)
      yield { name: 'catch-up', member: id, progress: `${lastIndex} ${slowTransferAt}` };
  }
}
