/** The guards of a real member, on a simulated one. A run fails if one of them stops its member. */
import type {
  ReplayLog,
  ReplayRecord,
  ReplicaOptions,
  StateMachine,
  Verdict,
  VerdictStore,
} from '../../../packages/replica/src/index.ts';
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
  const isMisled = plan.faults.some(({ fault }) => fault === 'wrong-state');
  return plan.workload.kind === 'own' || hasVersions(plan) || isMisled;
}

/** `member` holds what a real one has in files. */
export function guardsOf(
  machine: StateMachine,
  member: { readonly replayRecords: ReplayRecord[]; verdicts: readonly Verdict[] },
): Pick<ReplicaOptions, 'comparesStates' | 'replayLog' | 'verdicts'> {
  const verdicts: VerdictStore = {
    kept: member.verdicts,
    keep(current) {
      member.verdicts = current;
      return true;
    },
  };
  if (machine.isKeyValueStore) return { comparesStates: true, verdicts };
  const records = member.replayRecords;
  const replayLog: ReplayLog = { take: () => records, add: (record) => void records.push(record) };
  return { comparesStates: true, replayLog, verdicts };
}
