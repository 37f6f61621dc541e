import { KNOB_CLASSES, type KnobClass } from '../faults/index.ts';
import type { Plan } from '../plan/plan.ts';
import { CALM_DISK, CALM_NETWORK } from './defaults.ts';

/**
 * The enabled settings classes of a plan, whether from the scenario or the seed. The check for
 * missing faults counts them for each run.
 */
export function knobClassesOf(plan: Plan): KnobClass[] {
  const { network, raft, workload, disk } = plan;
  const same = (left: unknown, right: unknown): boolean =>
    JSON.stringify(left) === JSON.stringify(right);
  const on: Readonly<Record<KnobClass, boolean>> = {
    latency: !same(network.latency, CALM_NETWORK.latency),
    asymmetry: network.asymmetry !== 1_000_000,
    drop: network.drop > 0,
    duplicate: network.duplicate > 0,
    reorder: network.reorder > 0,
    corrupt: network.corrupt > 0,
    truncate: network.truncate > 0,
    capacity: network.capacity <= 64,
    'clock-offset': plan.members.some(({ clock }) => clock.offset !== 0),
    'clock-skew': plan.members.some(({ clock }) => clock.drift !== 0),
    'disk-latency': !same(disk.fsync, CALM_DISK.fsync),
    'tiny-batch': raft.maxAppendEntries <= 5,
    'tiny-window': raft.maxInflightMessages <= 3,
    'tiny-snapshot-threshold': plan.snapshot.everyEntries <= 50,
    'tiny-entries': raft.snapshotChunkBytes <= 4_096,
    'tight-timeouts': raft.electionTimeoutMin <= 2 * raft.heartbeatInterval,
    'no-pre-vote': !raft.preVote,
    'no-check-quorum': !raft.checkQuorum,
    lease: raft.leaseReads,
    'duplicate-submit': workload.duplicates > 0,
    sessionless: workload.sessionless > 0,
    learners: plan.members.some(({ learner }) => learner),
    turns: plan.turn > 0,
    'mixed-settings': (plan.mixed?.length ?? 0) > 1,
    unbound: plan.unbound === true,
    'state-on-disk': plan.state !== undefined,
  };
  return KNOB_CLASSES.filter((knob) => on[knob]);
}
