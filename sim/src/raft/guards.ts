/** The guards of a real member, on a simulated one. A run fails if one of them stops its member. */
import type { ReplayLog, ReplayRecord, ReplicaOptions, StateMachine } from '#replica';
import type { Plan } from '../plan/plan.ts';
import { hasVersions } from '../plan/settings.ts';

/** No fault of a disk excuses these. */
export const GUARD_CODES: readonly string[] = [
  'STATE_DIVERGED',
  'REPLAY_DIFFERS',
  'ENTRY_UNREADABLE',
];

/**
 * Members compare their states only if they know each other's versions. Guards send messages, so
 * sampled checks have them too: a run that fails must have the same events with every check.
 */
export function hasGuards(plan: Plan): boolean {
  return plan.workload.kind === 'own' || hasVersions(plan);
}

/** `records` are those on the member's disk. */
export function guardsOf(
  machine: StateMachine,
  records: ReplayRecord[],
): Pick<ReplicaOptions, 'comparesStates' | 'replayLog'> {
  if (machine.isKeyValueStore) return { comparesStates: true };
  const replayLog: ReplayLog = { take: () => records, add: (record) => void records.push(record) };
  return { comparesStates: true, replayLog };
}
