/**
 * Demands that members catch up while clients write (L9), also if a snapshot takes longer to write,
 * send or load than the leader takes to make the next one.
 */

import type { Raft } from '../../../../packages/core/src/index.ts';
import type { Phase } from '../../engine/system.ts';
import type { Micros } from '../../time/clock.ts';
import { msg } from '../../violations/text.ts';
import { LivenessImpossible } from '../liveness-core.ts';
import type { SimMember } from '../member.ts';
import type { HealthyCluster } from './cluster.ts';
import type { Load } from './load.ts';

export const OBSTACLES = [
  'heavy load',
  'slow link',
  'slow link',
  'slow disk',
  'slow leader',
] as const;

/** The entries of any drill take fewer bytes than this. */
const ENOUGH_STORED = 500_000;
/** How long a snapshot takes on a slow link, if it has enough chunks, in election timeouts. */
const SLOW_TRANSFER = 12;
/**
 * A slow disk completes this many operations in the shortest election timeout, which is enough for
 * a leader to keep its role.
 */
const SLOW_OPERATIONS = 16;

export function* catchUp(
  cluster: HealthyCluster,
  load: Load,
  members: readonly SimMember[],
  obstacle?: (typeof OBSTACLES)[number],
): Phase<void> {
  const { world, faults } = cluster;
  const { storedBytes } = world.plan.snapshot;
  const keepsLog = storedBytes >= ENOUGH_STORED;
  const committed = (): number =>
    Math.max(...cluster.members.map((one) => one.raft?.commitIndex ?? 0));
  const isSlow = obstacle !== undefined && obstacle !== 'heavy load';
  let isOver = false;
  load.set(obstacle === 'heavy load' && keepsLog ? 'heavy' : 'light');

  const leader = faults.leader();
  if (leader !== null && keepsLog && cluster.hasSlack) {
    if (obstacle === 'slow link') delayChunks(cluster, leader.id, members[0]!.id, () => isOver);
    else if (load.hasCapacity && obstacle === 'slow disk') slowDown(cluster, members[0]!);
    else if (load.hasCapacity && obstacle === 'slow leader')
      slowDown(cluster, world.member(leader.id));
  }

  // A member has caught up once it needs less than an election timeout for what is committed
  // (dissertation 4.2.1). Merely reaching an old index would leave it behind for ever.
  for (const member of members) {
    let target = committed();
    let since = world.now;
    const startedAt = world.now;
    const timerRuns = keepsLog ? 0 : cluster.timerRuns();
    let firstIndex = 0;
    /** When the leader last compacted entries that the member lacked. */
    let overtakenAt = startedAt;

    const hasCaughtUp = (): boolean => {
      const { replica } = member;
      if (replica === null) return false;
      const { raft, appliedIndex } = replica;

      const peer = faults.leader()?.raft;
      if (!peer) return false;
      const needsSnapshot = raft.log.lastIndex + 1 < peer.log.firstIndex;
      if (!keepsLog) {
        // Without a log on disk, each compaction can restart the catch-up. The load begins with a
        // write, so it must pause until the leader knows that the snapshot has arrived.
        const isFollowing = keepsEntriesFor(peer, member);
        if (needsSnapshot) load.set('none');
        else if (isFollowing) load.set('light');
        if (needsSnapshot && peer.log.firstIndex > firstIndex) overtakenAt = world.now;
        firstIndex = peer.log.firstIndex;
        if (!isFollowing) return false;
      }
      if (appliedIndex < target || raft.repairUntil > 0) return false;
      if (world.now - since < cluster.longestTimeout && (keepsLog || !needsSnapshot)) return true;
      target = committed();
      since = world.now;
      return false;
    };
    cluster.checks.L9 += 1;
    const failing = msg`has not brought ${member} up to date under load`;
    try {
      yield* cluster.demand('L9', failing, hasCaughtUp, isSlow ? 3 * cluster.bound : 0);
    } catch (thrown) {
      // The drill can pause its own load, but not the user's timers.
      const isStillOvertaken = overtakenAt > (startedAt + world.now) / 2;
      if (!isStillOvertaken || cluster.timerRuns() === timerRuns) throw thrown;
      throw new LivenessImpossible(
        `the drill cannot bring ${member.name} up to date: timers keep writing, and the leader stores too little of its log. Set cluster.snapshot.storedBytes to ${ENOUGH_STORED} or more`,
      );
    }
  }
  isOver = true;
  cluster.heal();
  load.set('light');
}

/** A compaction spares the entries that a follower lacks only after its probe has succeeded. */
function keepsEntriesFor(leader: Raft, member: SimMember): boolean {
  return leader
    .status()
    .followers.every(({ id, state }) => id !== member.id || state === 'replicate');
}

/** Holds each window of chunks for less than an election timeout. Heartbeats pass. */
function delayChunks(
  cluster: HealthyCluster,
  from: number,
  to: number,
  isOver: () => boolean,
  known = 0,
): void {
  const { world, faults, longestTimeout, shortestTimeout } = cluster;
  const { snapshotChunkBytes, maxInflightBytes, maxInflightMessages } = world.plan.raft;
  const window = Math.min(maxInflightBytes, maxInflightMessages * snapshotChunkBytes);
  // A state on disk has a snapshot with bytes only now and then.
  const bytes = Math.max(known, world.member(from).raft?.snapshot?.size ?? 0);
  const windows = 1 + bytes / Math.max(window, snapshotChunkBytes);
  const wait: Micros = Math.ceil(
    Math.min(0.9 * shortestTimeout, (SLOW_TRANSFER * longestTimeout) / windows),
  );
  const release = faults.clog(from, to, ['InstallSnapshot']);
  faults.after(wait, () => {
    // Healing has released the link already.
    if (isOver()) return;
    release();
    faults.after(1, () => isOver() || delayChunks(cluster, from, to, isOver, bytes));
  });
}

function slowDown({ shortestTimeout }: HealthyCluster, { disk }: SimMember): void {
  const latency = Math.floor(shortestTimeout / SLOW_OPERATIONS);
  disk!.heal!(latency);
  disk!.inject({ kind: 'slow', factor: latency });
}
